package cluster

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// A client that is blocked at either end of a broken link is served at once, whichever node takes the push.
func TestBlockedClientsAreServedAcrossABrokenLink(t *testing.T) {
	for far := 1; far <= 2; far++ {
		inBubble(t, func(t *testing.T, w *world) {
			n1, n2, n3 := w.three()
			m := coordinatorFirst(t, "jobs", n1, n2, n3)
			early := meanwhile(m[far].client(), "BLPOP", "jobs", 0)
			w.breakLink(m[0], m[far], false)
			do(t, m[0].client(), "RPUSH", "jobs", "first")
			wantPrefix(t, early(), "[jobs first]")
			for _, waiter := range m {
				for _, pusher := range m {
					reply, pushed := meanwhile(waiter.client(), "BLPOP", "jobs", 0), time.Now()
					do(t, pusher.client(), "RPUSH", "jobs", "job")
					wantPrefix(t, reply(), "[jobs job]")
					if time.Since(pushed) > 50*time.Millisecond {
						t.Errorf("a push at %s reached %s after %v", pusher.name, waiter.name, time.Since(pushed))
					}
				}
			}
		})
	}
}

// moveAll has workers move the jobs from one list to another in a different slot while event runs. It checks that no
// call fails and that each job is moved once.
func moveAll(t *testing.T, at []*machine, event func()) {
	const jobs = 300
	c := at[0].client()
	for i := range jobs {
		do(t, c, "LPUSH", "waiting", i)
	}
	var workers sync.WaitGroup
	var moved sync.Map
	for i := range 3 * len(at) {
		worker := at[i%len(at)].client()
		workers.Go(func() {
			for ; ; time.Sleep(50 * time.Millisecond) {
				job, err := worker.LMove(background, "waiting", "active", "RIGHT", "LEFT").Result()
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
	want(t, c, jobs, "LLEN", "active")
	for _, m := range at {
		if got := infoField(t, m.client(), "everything", "transactions_without_locks"); got != "0" {
			t.Errorf("%s ran %s moves without locks", m.name, got)
		}
	}
}

func TestLocksCrossABrokenLinkAndItsHealing(t *testing.T) {
	for far := 1; far <= 2; far++ {
		t.Run(fmt.Sprint(far), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three()
				m := coordinatorFirst(t, "waiting", n1, n2, n3)
				w.breakLink(m[0], m[far], false)
				moveAll(t, m, func() {
					time.Sleep(500 * time.Millisecond)
					w.net.HealAll()
				})
			})
		})
	}
}

func TestLocksAreHandedOverInACleanRestart(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		m := coordinatorFirst(t, "waiting", n1, n2, n3)
		moveAll(t, m[1:], func() {
			for range 2 {
				time.Sleep(300 * time.Millisecond)
				m[0].stop()
				time.Sleep(200 * time.Millisecond)
				m[0].up()
			}
		})
	})
}
