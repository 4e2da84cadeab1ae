package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// Writers write new keys through some nodes, and read old ones, until they are stopped. Each retries a failed
// operation, as clients do. An acknowledged write must be readable at any later time.
type Writers struct {
	t     *testing.T
	mu    sync.Mutex
	at    []*redis.Client
	most  int // times that each operation is tried, each time through another node
	acked []string
	Stop  context.CancelFunc
	Wg    sync.WaitGroup
}

func StartWriters(t *testing.T, n int, at ...*Machine) *Writers {
	x := &Writers{t: t, most: 2}
	x.Through(at...)
	ctx, stop := context.WithCancel(Background)
	x.Stop = stop
	for i := range n {
		x.Wg.Add(1)
		go func() {
			defer x.Wg.Done()
			r := rand.New(rand.NewPCG(uint64(i), 1))
			for j := 0; ctx.Err() == nil; j++ {
				x.step(fmt.Sprintf("w%d-%d", i, j), r)
				time.Sleep(min(Slowdown, 4) * 20 * time.Millisecond)
			}
		}()
	}
	return x
}

func (x *Writers) Through(at ...*Machine) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.at = Clients(at...)
}

func (x *Writers) Tries(n int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.most = n
}

func (x *Writers) try(r *rand.Rand, f func(c *redis.Client) error) (err error) {
	first := r.IntN(1 << 30)
	x.mu.Lock()
	at, most := x.at, x.most // the current limit; some tries may be used up when it is lowered
	x.mu.Unlock()
	for n, away := 0, 0; ; {
		if err = f(at[(first+n+away)%len(at)]); err == nil {
			return nil
		}
		if _, answered := err.(redis.Error); !answered && away < len(at) {
			away++ // every client then goes to another node: this one may be the one that was just killed
		} else {
			n++
		}
		if n >= most {
			return err
		}
		if most > 2 {
			time.Sleep(20 * time.Millisecond)
		}
	}
}

func (x *Writers) step(key string, r *rand.Rand) {
	if err := x.try(r, func(c *redis.Client) error { return c.Set(Background, key, key, 0).Err() }); err != nil {
		x.t.Errorf("SET %s: %v", key, err)
		return
	}
	x.mu.Lock()
	x.acked = append(x.acked, key)
	old := x.acked[r.IntN(len(x.acked))]
	x.mu.Unlock()
	got := ""
	err := x.try(r, func(c *redis.Client) (err error) { got, err = c.Get(Background, old).Result(); return err })
	if err != nil || got != old {
		x.t.Errorf("GET %s answers %q, %v", old, got, err)
	}
}

// End stops the writers, and checks that every node has every acknowledged write.
func (x *Writers) End(machines ...*Machine) {
	x.t.Helper()
	x.Stop()
	x.Wg.Wait()
	for _, c := range Clients(machines...) {
		for keys := range slices.Chunk(x.acked, 200) {
			pipe := c.Pipeline()
			for _, key := range keys {
				pipe.Get(Background, key)
			}
			answers, _ := pipe.Exec(Background) // each answer has its own error
			for i, key := range keys {
				if got, err := answers[i].(*redis.StringCmd).Result(); err != nil || got != key {
					x.t.Fatalf("GET %s: %q, %v", key, got, err)
				}
			}
		}
		Want(x.t, c, len(x.acked), "DBSIZE")
	}
}
