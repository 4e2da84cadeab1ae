package membership

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// A client that is blocked at either end of a broken link is served at once, whichever node takes the push.
func TestBlockedClientsAreServedAcrossABrokenLink(t *testing.T) {
	for far := 1; far <= 2; far++ {
		InBubble(t, func(t *testing.T, w *World) {
			n1, n2, n3 := w.Three()
			m := CoordinatorFirst(t, "jobs", n1, n2, n3)
			early := Meanwhile(m[far].Client(), "BLPOP", "jobs", 0)
			breakLink(w, m[0], m[far], false)
			Do(t, m[0].Client(), "RPUSH", "jobs", "first")
			WantPrefix(t, early(), "[jobs first]")
			for _, waiter := range m {
				for _, pusher := range m {
					reply, pushed := Meanwhile(waiter.Client(), "BLPOP", "jobs", 0), time.Now()
					Do(t, pusher.Client(), "RPUSH", "jobs", "job")
					WantPrefix(t, reply(), "[jobs job]")
					if time.Since(pushed) > 50*time.Millisecond {
						t.Errorf("a push at %s reached %s after %v", pusher.Name, waiter.Name, time.Since(pushed))
					}
				}
			}
		})
	}
}

// moveAll has workers move the jobs from one list to another in a different slot while event runs. It checks that no
// call fails and that each job is moved once.
func moveAll(t *testing.T, at []*Machine, event func()) {
	const jobs = 300
	c := at[0].Client()
	for i := range jobs {
		Do(t, c, "LPUSH", "waiting", i)
	}
	var workers sync.WaitGroup
	var moved sync.Map
	for i := range 3 * len(at) {
		worker := at[i%len(at)].Client()
		workers.Go(func() {
			for ; ; time.Sleep(50 * time.Millisecond) {
				job, err := worker.LMove(Background, "waiting", "active", "RIGHT", "LEFT").Result()
				if err != nil {
					if err != redis.Nil {
						t.Error(err)
					}
					return
				}
				if _, again := moved.LoadOrStore(job, true); again {
					t.Errorf("job %s was moved twice", job)
				}
			}
		})
	}
	event()
	workers.Wait()
	Want(t, c, jobs, "LLEN", "active")
	for _, m := range at {
		if got := InfoField(t, m.Client(), "everything", "transactions_without_locks"); got != "0" {
			t.Errorf("%s ran %s moves without locks", m.Name, got)
		}
	}
}

func TestLocksCrossABrokenLinkAndItsHealing(t *testing.T) {
	for far := 1; far <= 2; far++ {
		t.Run(fmt.Sprint(far), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three()
				m := CoordinatorFirst(t, "waiting", n1, n2, n3)
				breakLink(w, m[0], m[far], false)
				moveAll(t, m, func() {
					time.Sleep(500 * time.Millisecond)
					w.Net.HealAll()
				})
			})
		})
	}
}

func TestLocksAreHandedOverInACleanRestart(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		m := CoordinatorFirst(t, "waiting", n1, n2, n3)
		moveAll(t, m[1:], func() {
			for range 2 {
				time.Sleep(300 * time.Millisecond)
				m[0].Stop()
				time.Sleep(200 * time.Millisecond)
				m[0].Up()
			}
		})
	})
}
