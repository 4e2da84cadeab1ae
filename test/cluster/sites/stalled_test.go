package sites

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// The other connections show that the peer is up, so the link is renewed only after 15 s.
func TestHomeCommandsEndAndResumeIfOneConnectionStalls(t *testing.T) {
	const threads, workers = 4, 24
	InTwoSites(t, func(t *testing.T, x *WAN) {
		home := x.Sites["eu"][0].Client()
		var failures atomic.Int64
		for connection := range threads {
			stallBetweenSites(t, x, connection)
			var all sync.WaitGroup
			for i := range workers {
				c, prefix := x.Sites["us"][i%3].Client(NoRetries), fmt.Sprintf("%d:%d:", connection, i)
				all.Go(func() { failures.Add(takeLocksThroughAStall(t, c, home, prefix)) })
			}
			all.Wait()
		}
		// The order of the connections varies, and not all carry home commands. So a single round can miss them.
		if failures.Load() == 0 {
			t.Error("no command has used a stalled connection")
		}
	}, WithThreads(threads))
}

func stallBetweenSites(t *testing.T, x *WAN, connection int) {
	for _, far := range x.Sites["us"] {
		for _, home := range x.Sites["eu"] {
			if !x.Net.Host(far.IP).Stall(home.IP, connection) {
				t.Fatalf("%s has no connection %d to %s", far.Name, connection, home.Name)
			}
		}
	}
}

// takeLocksThroughAStall takes new locks for 25 s, and compares each reply with the home site.
func takeLocksThroughAStall(t *testing.T, c, home *redis.Client, prefix string) (failures int64) {
	stalled := time.Now()
	for i := 0; time.Since(stalled) < 25*time.Second; i++ {
		key, began := fmt.Sprint(prefix, i), time.Now()
		taken, err := c.SetNX(Background, key, 1, 0).Result()
		if d := time.Since(began); d > 7*time.Second {
			t.Errorf("%s: the reply came after %v", key, d)
		}
		if err != nil {
			failures++
		}
		held := home.Exists(Background, key).Val() == 1
		switch {
		case err != nil && time.Since(stalled) > 20*time.Second:
			t.Errorf("%s still fails after %v: %v", key, time.Since(stalled), err)
		case err != nil && strings.HasPrefix(err.Error(), "UNCERTAIN"):
		case taken != held, err == nil && !taken:
			t.Errorf("%s: the reply is %v, %v, and held at home is %v", key, taken, err, held)
		}
		time.Sleep(500 * time.Millisecond)
	}
	return failures
}
