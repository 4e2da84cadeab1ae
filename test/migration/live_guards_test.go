package migration

import (
	"fmt"
	"sync"
	"testing"
	"time"
)

func TestFrozenIsRefusedWhileAClientWrites(t *testing.T) {
	for _, p := range []program{redis88, valkey} {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			source, target := startRedis(t, p), startCluster(t, 1)
			l := startLiveImport(t, "redis://"+source.Addr, target)
			l.catchUp(source.client(0), 0)
			var writer sync.WaitGroup
			stop := make(chan struct{})
			writer.Go(func() {
				for i := 0; ; i++ {
					select {
					case <-stop:
						return
					case <-time.After(20 * time.Millisecond):
						source.client(0).Set(t.Context(), fmt.Sprint("new:", i), 1, 0)
					}
				}
			})
			out := runShoal(t, 1, "import", "--finish", "--frozen", "--state", l.state)
			close(stop)
			writer.Wait()
			requireText(t, out, "a client still writes to the source")

			// What expires is no write.
			for i := range 40 {
				name := fmt.Sprint("hash:", i)
				source.do(0, "SET", fmt.Sprint("session:", i), 1, "PX", 100+50*i)
				source.do(0, "HSETEX", name, "PX", 100+50*i, "FIELDS", 1, "f", 1)
			}
			l.finishRepairing("--frozen")
		})
	}
}
