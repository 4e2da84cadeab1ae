package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/engine"
	"shoal/internal/node"
	"shoal/ring"
)

func oneConnection(o *redis.Options) { o.PoolSize = 1 }

// setMany writes keys of all partitions, and returns the check that a node has them.
func setMany(t *testing.T, c *redis.Client, prefix string) (check func(*machine)) {
	t.Helper()
	for i := range 40 {
		want(t, c, "OK", "SET", fmt.Sprint(prefix, i), i)
	}
	return func(m *machine) {
		t.Helper()
		c := m.client()
		for i := range 40 {
			want(t, c, i, "GET", fmt.Sprint(prefix, i))
		}
	}
}

// wantPromptly is want for a reply that must not wait for a periodic fsync or sync.
func wantPromptly(t *testing.T, c *redis.Client, answer string, args ...any) {
	t.Helper()
	began := time.Now()
	want(t, c, answer, args...)
	if time.Since(began) > 100*time.Millisecond {
		t.Errorf("%v took %v", args, time.Since(began))
	}
}

func TestEveryCopyThatWaitAOFCountsSurvivesAPowerFailure(t *testing.T) {
	for _, d := range []engine.Durability{engine.No, engine.EverySec, engine.One, engine.Always} {
		t.Run(d.String(), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three(durability(d))
				c := n1.client(oneConnection)
				write(clients(n2, n3), "other", func() { // a steady load must not starve it
					time.Sleep(50 * time.Millisecond)
					setMany(t, c, "k")
					wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
				})
				setMany(t, c, "later")
				want(t, c, 1, "EVAL", "return redis.call('incr', 'counter')", 0)
				keys := do(t, c, "DBSIZE").(int64)
				wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
				powerCut(0, n1, n2, n3)
				for _, m := range []*machine{n1, n2, n3} {
					w.net.Isolate(m.ip) // so that it has only what was on its own disk
					if err := m.start(); err != nil {
						t.Fatal(err)
					}
					wantStored(t, m, keys)
				}
			})
		})
	}
}

// wantStored checks that a node's own replicas hold so many keys.
func wantStored(t *testing.T, m *machine, keys int64) {
	t.Helper()
	m.w.eventually(5*time.Second, m.name+" has the keys", func() string {
		if got := m.status().OwnKeys; got != keys {
			return fmt.Sprintf("it has %d of %d", got, keys)
		}
		return ""
	})
}

func TestWaitAOFOnANodeThatOwnsNoCopy(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(durability(engine.No), func(o *node.Options) { o.N, o.R, o.W = 1, 1, 1 })
		c := n1.client(oneConnection)
		check := setMany(t, c, "k")
		wantPromptly(t, c, "[1 0]", "WAITAOF", 1, 0, 0)
		powerCut(0, n1, n2, n3)
		w.restartAll()
		check(n1)
	})
}

func TestWaitAOFCoversAFlush(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(durability(engine.No))
		c := n1.client(oneConnection)
		setMany(t, c, "k")
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
		want(t, c, "OK", "FLUSHALL")
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
		powerCut(0, n1, n2, n3)
		w.restartAll()
		want(t, n2.client(), 0, "DBSIZE")
	})
}

func TestWaitAOFCountsOnlyOwnersThatConfirm(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(durability(engine.No))
		c := n1.client(oneConnection)
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0) // without writes
		n3.stop()
		setMany(t, c, "k")
		began := time.Now()
		want(t, c, "[1 1]", "WAITAOF", 1, 2, 300)
		if time.Since(began) < 300*time.Millisecond {
			t.Error("WAITAOF returned before its timeout")
		}
		want(t, c, "OK", "MULTI")
		want(t, c, "QUEUED", "WAITAOF", 1, 2, 0)
		want(t, c, "[[1 1]]", "EXEC")
		want(t, c, "OK", "MULTI")
		want(t, c, "QUEUED", "SET", "k", 1)
		want(t, c, "QUEUED", "WAITAOF", 1, 2, 0)
		want(t, c, "[OK [0 0]]", "EXEC")
		want(t, c, "[0 0]", "EVAL", "return redis.call('waitaof', 1, 2, 0)", 0)

		returned := make(chan any)
		go func() { returned <- c.Do(background, "WAITAOF", 1, 2, 0).Val() }()
		time.Sleep(time.Second)
		if got := infoField(t, n1.client(), "clients", "blocked_clients"); got != "1" {
			t.Errorf("blocked_clients is %s", got)
		}
		n3.up()
		if got := fmt.Sprint(<-returned); got != "[1 2]" {
			t.Errorf("after the third owner returned, WAITAOF answers %s", got)
		}

		setMany(t, c, "k")
		n2.kill()
		n3.kill()
		want(t, c, "[0 0]", "WAITAOF", 1, 0, 300) // these two may have acknowledged a write that n1 lacks
	})
}

func TestWaitAOFDoesNotCountEarlierReleases(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(oneThread, func(o *node.Options) {
			if o.Name == "n3" {
				o.FeatureLevel = ring.Level2
			}
		})
		c := n1.client(oneConnection)
		setMany(t, c, "k")
		want(t, c, "[1 1]", "WAITAOF", 1, 2, 1500)
	})
}

func TestWaitAOFTellsOfWritesThatAPowerFailureMayHaveLost(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(durability(engine.No))
		c := n1.client(oneConnection)
		setMany(t, c, "k")
		powerCut(0, n2, n3)
		time.Sleep(time.Second)
		w.together(15*time.Second, n1, n2.up(), n3.up())
		n2.stop() // it forgets the power failure
		w.together(10*time.Second, n1, n2.up(), n3)
		wantError(t, c, "UNCERTAIN", "WAITAOF", 1, 2, 0)
		setMany(t, c, "k")
		wantPromptly(t, c, "[1 2]", "WAITAOF", 1, 2, 0)
	})
}

func TestWaitAOFWithAnOwnerDownAmongFiveNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		var all []*machine
		for _, name := range []string{"n1", "n2", "n3", "n4", "n5"} {
			all = append(all, w.machine(name, durability(engine.No), bootstrapping("n1", "n2", "n3", "n4", "n5")))
		}
		w.restartAll()
		all[4].stop()
		c := all[0].client(oneConnection)
		check := setMany(t, c, "k")
		wantPromptly(t, c, "[1 1]", "WAITAOF", 1, 1, 0)
		powerCut(0, all[:4]...)
		w.restartAll()
		check(all[4])
	})
}
