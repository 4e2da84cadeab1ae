package storage

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/engine"
	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
)

// wantPromptly is want for a reply that must not wait for a periodic fsync or sync.
func wantPromptly(t *testing.T, c *redis.Client, answer string, args ...any) {
	t.Helper()
	began := time.Now()
	Want(t, c, answer, args...)
	if time.Since(began) > 100*time.Millisecond {
		t.Errorf("%v took %v", args, time.Since(began))
	}
}

func TestEveryCopyThatWaitAOFCountsSurvivesAPowerFailure(t *testing.T) {
	for _, d := range []engine.Durability{engine.No, engine.EverySec, engine.One, engine.Always} {
		t.Run(d.String(), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(Durability(d))
				c := n1.Client(OneConnection)
				write(Clients(n2, n3), "other", func() { // a steady load must not starve it
					time.Sleep(50 * time.Millisecond)
					SetMany(t, c, "k")
					wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
				})
				SetMany(t, c, "later")
				Want(t, c, 1, "EVAL", "return redis.call('incr', 'counter')", 0)
				keys := Do(t, c, "DBSIZE").(int64)
				wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
				PowerCut(0, n1, n2, n3)
				for _, m := range []*Machine{n1, n2, n3} {
					w.Net.Isolate(m.IP) // so that it has only what was on its own disk
					if err := m.Start(); err != nil {
						t.Fatal(err)
					}
					wantStored(t, m, keys)
				}
			})
		})
	}
}

// wantStored checks that a node's own replicas hold so many keys.
func wantStored(t *testing.T, m *Machine, keys int64) {
	t.Helper()
	m.W.Eventually(5*time.Second, m.Name+" has the keys", func() string {
		if got := m.Status().OwnKeys; got != keys {
			return fmt.Sprintf("it has %d of %d", got, keys)
		}
		return ""
	})
}

func TestWaitAOFOnANodeThatOwnsNoCopy(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Durability(engine.No), func(o *node.Options) { o.N, o.R, o.W = 1, 1, 1 })
		c := n1.Client(OneConnection)
		check := SetMany(t, c, "k")
		wantPromptly(t, c, "[1 0]", "WAITAOF", 1, 0, 0)
		PowerCut(0, n1, n2, n3)
		w.RestartAll()
		check(n1)
	})
}

func TestWaitAOFCoversAFlush(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Durability(engine.No))
		c := n1.Client(OneConnection)
		SetMany(t, c, "k")
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
		Want(t, c, "OK", "FLUSHALL")
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
		PowerCut(0, n1, n2, n3)
		w.RestartAll()
		Want(t, n2.Client(), 0, "DBSIZE")
	})
}

func TestWaitAOFCountsOnlyOwnersThatConfirm(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Durability(engine.No))
		c := n1.Client(OneConnection)
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0) // without writes
		n3.Stop()
		SetMany(t, c, "k")
		began := time.Now()
		Want(t, c, "[1 1]", "WAITAOF", 1, 2, 300)
		if time.Since(began) < 300*time.Millisecond {
			t.Error("WAITAOF returned before its timeout")
		}
		Want(t, c, "OK", "MULTI")
		Want(t, c, "QUEUED", "WAITAOF", 1, 2, 0)
		Want(t, c, "[[1 1]]", "EXEC")
		Want(t, c, "OK", "MULTI")
		Want(t, c, "QUEUED", "SET", "k", 1)
		Want(t, c, "QUEUED", "WAITAOF", 1, 2, 0)
		Want(t, c, "[OK [0 0]]", "EXEC")
		Want(t, c, "[0 0]", "EVAL", "return redis.call('waitaof', 1, 2, 0)", 0)

		returned := make(chan any)
		go func() { returned <- c.Do(Background, "WAITAOF", 1, 2, 0).Val() }()
		time.Sleep(time.Second)
		if got := InfoField(t, n1.Client(), "clients", "blocked_clients"); got != "1" {
			t.Errorf("blocked_clients is %s", got)
		}
		n3.Up()
		if got := fmt.Sprint(<-returned); got != "[1 2]" {
			t.Errorf("after the third owner returned, WAITAOF answers %s", got)
		}

		SetMany(t, c, "k")
		n2.Kill()
		n3.Kill()
		Want(t, c, "[0 0]", "WAITAOF", 1, 0, 300) // these two may have acknowledged a write that n1 lacks
	})
}

func TestWaitAOFDoesNotCountEarlierReleases(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(OneThread, func(o *node.Options) {
			if o.Name == "n3" {
				o.FeatureLevel = ring.Level2
			}
		})
		c := n1.Client(OneConnection)
		SetMany(t, c, "k")
		Want(t, c, "[1 1]", "WAITAOF", 1, 2, 1500)
	})
}

func TestWaitAOFTellsOfWritesThatAPowerFailureMayHaveLost(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Durability(engine.No))
		c := n1.Client(OneConnection)
		SetMany(t, c, "k")
		PowerCut(0, n2, n3)
		time.Sleep(time.Second)
		w.Together(15*time.Second, n1, n2.Up(), n3.Up())
		n2.Stop() // it forgets the power failure
		w.Together(10*time.Second, n1, n2.Up(), n3)
		WantError(t, c, "UNCERTAIN", "WAITAOF", 1, 2, 0)
		SetMany(t, c, "k")
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
	})
}

func TestWaitAOFWithAnOwnerDownAmongFiveNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		var all []*Machine
		for _, name := range []string{"n1", "n2", "n3", "n4", "n5"} {
			all = append(all, w.Machine(name, Durability(engine.No), Bootstrapping("n1", "n2", "n3", "n4", "n5")))
		}
		w.RestartAll()
		all[4].Stop()
		c := all[0].Client(OneConnection)
		check := SetMany(t, c, "k")
		wantPromptly(t, c, "[1 1]", "WAITAOF", 1, 1, 0)
		PowerCut(0, all[:4]...)
		w.RestartAll()
		check(all[4])
	})
}
