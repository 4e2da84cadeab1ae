package storage

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/engine"
	. "shoal/test/cluster"
)

// ackLog holds the acknowledged writes, by key.
type ackLog struct {
	mu     sync.Mutex
	values map[string]string
	open   map[string]string // sent but not acknowledged; may have been applied
}

// write writes to all clients at once until f ends, each key once, and returns what was acknowledged.
func write(nodes []*redis.Client, prefix string, f func()) *ackLog {
	b := &ackLog{values: map[string]string{}, open: map[string]string{}}
	done := make(chan struct{})
	var wg sync.WaitGroup
	for at, c := range nodes {
		for worker := range 4 {
			wg.Go(func() {
				for i := 0; ; i++ {
					select {
					case <-done:
						return
					case <-time.After(Slowdown * 20 * time.Millisecond):
					}
					key, value := fmt.Sprint(prefix, at, "-", worker, "-", i), fmt.Sprint("value ", i)
					err := c.Set(Background, key, value, 0).Err()
					b.mu.Lock()
					if err == nil {
						b.values[key] = value
					} else {
						b.open[key] = value
					}
					b.mu.Unlock()
				}
			})
		}
	}
	f()
	close(done)
	wg.Wait()
	return b
}

// kept checks that each node returns every acknowledged write.
func (b *ackLog) kept(t *testing.T, machines ...*Machine) {
	t.Helper()
	if len(b.values) < 100/Slowdown {
		t.Errorf("only %d writes were acknowledged", len(b.values))
	}
	keys := slices.Sorted(maps.Keys(b.values))
	for _, m := range machines {
		c, lost := m.Client(), 0
		for part := range slices.Chunk(keys, 100) {
			answers, err := c.MGet(Background, part...).Result()
			if err != nil {
				t.Errorf("%s: %v", m.Name, err)
				continue
			}
			for i, key := range part {
				if answers[i] != b.values[key] {
					lost++
					if lost < 4 {
						t.Errorf("%s: %s is %v; %q was acknowledged", m.Name, key, answers[i], b.values[key])
					}
				}
			}
		}
		if lost > 0 {
			t.Errorf("%s lost %d of %d", m.Name, lost, len(b.values))
		}
	}
}

// All three processes are killed under load. Their operating systems already have every acknowledged write.
func TestKillingAllNodesLosesNothing(t *testing.T) {
	for _, d := range []engine.Durability{engine.EverySec, engine.No} {
		t.Run(d.String(), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(Durability(d))
				for round := range 3 {
					b := write(Clients(n1, n2, n3), fmt.Sprint("round", round, "-"), func() {
						time.Sleep(1500 * time.Millisecond)
						for _, m := range w.All {
							m.Kill()
						}
					})
					w.RestartAll()
					b.kept(t, n1, n2, n3)
				}
			})
		})
	}
}

// Power fails everywhere at once. With always nothing that was acknowledged is lost.
func TestPowerLossLosesNothingWithFsyncAlways(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Durability(engine.Always))
		for round, percentLeft := range []int{0, 50} {
			b := write(Clients(n1, n2, n3), fmt.Sprint("round", round, "-"), func() {
				time.Sleep(1500 * time.Millisecond)
				PowerCut(percentLeft, n1, n2, n3)
			})
			w.RestartAll()
			b.kept(t, n1, n2, n3)
		}
	})
}

// With everysec, a power failure on all nodes loses at most the last second, and all nodes recover the same data.
func TestPowerLossLosesAtMostOneSecondWithFsyncEverysec(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for round, percentLeft := range []int{0, 50, 95} {
			old := write(Clients(n1, n2, n3), fmt.Sprint("old", round, "-"), func() { time.Sleep(time.Second) })
			time.Sleep(1100 * time.Millisecond)
			recent := write(Clients(n1, n2, n3), fmt.Sprint("recent", round, "-"), func() {
				time.Sleep(700 * time.Millisecond)
				PowerCut(percentLeft, n1, n2, n3)
			})
			w.RestartAll()
			old.kept(t, n1, n2, n3)
			nodes := Clients(n1, n2, n3)
			for key := range recent.values {
				Want(t, nodes[1], Do(t, nodes[0], "GET", key), "GET", key)
				Want(t, nodes[2], Do(t, nodes[0], "GET", key), "GET", key)
			}
			after := write(nodes, fmt.Sprint("after", round, "-"), func() { time.Sleep(time.Second) })
			after.kept(t, n1, n2, n3)
			for _, m := range w.All {
				if st := m.Status(); st.Coord.TwoValues+st.Sync.TwoValues != 0 {
					t.Errorf("%s: one dot has two values", m.Name)
				}
			}
		}
	})
}

// One machine loses the tail of its log. It fetches the acknowledged writes from the other two by itself.
func TestLostLogTailIsRepairedFromPeers(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for round, victim := range []*Machine{n1, n2, n3, n1} {
			b := write(Clients(n1, n2, n3), fmt.Sprint("round", round, "-"), func() {
				time.Sleep(800 * time.Millisecond)
				victim.CutPower(0)
				time.Sleep(4 * time.Second)
			})
			victim.Up()
			w.Together(15*time.Second, n1, n2, n3)
			b.kept(t, n1, n2, n3)
			w.InSync(10*time.Second, victim)
		}
	})
}

// A replica that lost its tail knows that it may be missing something: it must not answer "not found" alone.
func TestNodeThatMayHaveLostLogTailDoesNotAnswerAlone(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "v")
		PowerCut(0, n1, n2, n3)
		n3.Up()
		time.Sleep(5 * time.Second)
		WantError(t, n3.Client(), "CLUSTERDOWN ", "GET", "k")
		WantError(t, n3.Client(), "NOREPLICAS ", "SET", "k", "w")
		n1.Up()
		n2.Up()
		w.Together(15*time.Second, n1, n2, n3)
		Do(t, n3.Client(), "GET", "k")
	})
}
