package resp

import (
	"io"
	"strings"
	"testing"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/proto"
)

// watchedWait is a backend that reports when its one blocked client begins and ends its wait.
type watchedWait struct {
	Backend
	noTurns
	began, left chan struct{}
}

func (b *watchedWait) Wait(types.Wait, []wire.Op) Waiting { close(b.began); return b }
func (b *watchedWait) Leave() bool                        { close(b.left); return false }

// Otherwise the next element would be popped for the disconnected client, and be lost.
func TestDisconnectEndsBlockingCommandOfAnySize(t *testing.T) {
	for _, keys := range []int{1, proto.PipelineArgs} {
		b := &watchedWait{began: make(chan struct{}), left: make(chan struct{})}
		_, address := cmdServe(t, newCmdBackend(), func(o *Options) {
			b.Backend, o.Backend = o.Backend, b
		})
		c := cmdDial(t, address)
		io.WriteString(c.conn, "BLPOP"+strings.Repeat(" k", keys)+" 0\n")
		<-b.began
		c.conn.Close()
		select {
		case <-b.left:
		case <-time.After(5 * time.Second):
			t.Errorf("it still waits for %d keys", keys)
		}
	}
}
