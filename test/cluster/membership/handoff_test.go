package membership

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
)

// anyOwns reports whether one of the machines owns a key. Ownership differs from run to run.
func anyOwns(machines []*Machine, slots []redis.ClusterSlot, key string) bool {
	slot := int(ring.SlotOf([]byte(key)))
	at := slices.IndexFunc(slots, func(s redis.ClusterSlot) bool { return s.Start <= slot && slot <= s.End })
	return slices.ContainsFunc(slots[at].Nodes, func(owner redis.ClusterNode) bool {
		return slices.ContainsFunc(machines, func(m *Machine) bool { return strings.HasPrefix(owner.Addr, m.IP+":") })
	})
}

// The cluster is cut in two; both sides go on writing the keys of which they have an owner, with hinted copies where
// they have only one. Afterwards every acknowledged value is there, on every node, and no hint is left.
func TestBothSidesOfNetworkPartitionAcceptWrites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		m := w.Five()
		left, right := m[:2], m[2:]
		//lint:ignore SA1019 it is what cluster clients route by
		slots, err := m[0].Client().ClusterSlots(Background).Result()
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range left {
			for _, b := range right {
				w.Net.CutBoth(a.IP, b.IP)
			}
		}
		time.Sleep(4 * time.Second)
		acked := map[string]string{}
		for i := range 200 {
			for side, nodes := range [][]*Machine{left, right} {
				key := fmt.Sprint("side", side, "-", i)
				err := nodes[i%len(nodes)].Client().Set(Background, key, key, 0).Err()
				if owns := anyOwns(nodes, slots, key); owns != (err == nil) {
					t.Fatalf("%s: the side has an owner: %v, and the answer is %v", key, owns, err)
				} else if owns {
					acked[key] = key
				}
			}
		}
		sloppy := uint64(0)
		for _, x := range m {
			sloppy += x.Status().Coord.SloppyWrites
		}
		if sloppy == 0 {
			t.Fatal("no write needed a hint: the test shows nothing")
		}
		w.Net.HealAll()
		w.Together(15*time.Second, m...)
		w.Settled(60*time.Second, m...)
		for i, c := range Clients(m...) {
			for key, value := range acked {
				if got, err := c.Get(Background, key).Result(); err != nil || got != value {
					t.Fatalf("node %d answers %q, %v for %s", i, got, err, key)
				}
			}
		}
	})
}

// With --strict, the same side refuses writes to keys of which it has too few owners, and applies none of them.
func TestStrictRefusesWritesThatNeedHints(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		m := w.Five(Strict)
		for _, x := range m[1:] {
			x.Kill()
		}
		time.Sleep(4 * time.Second)
		c := m[0].Client()
		for i := range 50 {
			WantError(t, c, "NOREPLICAS ", "SET", fmt.Sprint("k", i), "v")
		}
		if st := m[0].Status(); st.Hints != 0 || st.Rows != 0 {
			t.Fatalf("%d hints and %d rows after refusals", st.Hints, st.Rows)
		}
	})
}

// An owner gets its hints when it returns, without any reads or writes, even if the fallback and the coordinator have
// restarted meanwhile.
func TestHintsAreReplayedWithoutTraffic(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		m := w.Five()
		for _, x := range m[2:] {
			x.Kill()
		}
		time.Sleep(4 * time.Second)
		var keys []string
		for i := range 100 {
			key := fmt.Sprint("k", i)
			if m[i%2].Client().Set(Background, key, key, 0).Err() == nil {
				keys = append(keys, key)
			}
		}
		if len(keys) < 50 || m[0].Status().Hints+m[1].Status().Hints == 0 {
			t.Fatalf("%d keys, no hints", len(keys))
		}
		for _, x := range m[:2] {
			x.Kill()
		}
		for _, x := range m {
			if err := x.Start(); err != nil {
				t.Fatal(err)
			}
		}
		for _, x := range m {
			x.Ready(10 * time.Second)
		}
		w.Together(15*time.Second, m...)
		w.Settled(60*time.Second, m...)
		for _, c := range Clients(m...) {
			for _, key := range keys {
				Want(t, c, key, "GET", key)
			}
		}
	})
}

// Deleted keys, overwritten ones and keys that expire leave nothing behind.
func TestDeletedDataIsGarbageCollected(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		nodes := Clients(n1, n2, n3)
		for i := range 300 {
			key := fmt.Sprint("k", i)
			Do(t, nodes[i%3], "SET", key, "v")
			switch i % 3 {
			case 0:
				Do(t, nodes[(i+1)%3], "DEL", key)
			case 1:
				Do(t, nodes[(i+1)%3], "PEXPIRE", key, 3000)
			}
		}
		n2.Kill()
		for i := 300; i < 330; i++ {
			Do(t, nodes[0], "SET", fmt.Sprint("k", i), "v")
			Do(t, nodes[2], "DEL", fmt.Sprint("k", i))
		}
		n2.Up()
		w.Together(15*time.Second, n1, n2, n3)
		w.Settled(60*time.Second, n1, n2, n3)
		w.Eventually(60*time.Second, "only the keys that are left have rows", func() string {
			for _, m := range w.All {
				if st := m.Status(); st.Rows != 100 {
					return fmt.Sprintf("%s keeps %d rows, and 100 keys are left", m.Name, st.Rows)
				}
			}
			return ""
		})
	})
}

// An owner that was down for longer than the log reaches back takes a full sync by itself.
func TestOwnerTooFarBehindGetsFullSync(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.LogKeepBytes = 1 })
		nodes := Clients(n1, n2, n3)
		for i := range 100 {
			Do(t, nodes[0], "SET", fmt.Sprint("k", i), "old")
		}
		w.Settled(60*time.Second, n1, n2, n3)
		n3.Kill()
		for i := range 50 {
			Do(t, nodes[0], "SET", fmt.Sprint("k", i), "new")
			Do(t, nodes[1], "DEL", fmt.Sprint("k", i+50))
		}
		for _, m := range []*Machine{n1, n2} {
			m.Life.Node.ForgetLog()
		}
		n3.Up()
		w.Together(15*time.Second, n1, n2, n3)
		w.Digests(Clients(n1, n2, n3), 50, 60*time.Second) // a replica counts as in sync until a sync finds it behind
		filled(w, 60*time.Second, n1, n2, n3)
		if n3.Status().FullSync.Finished == 0 {
			t.Fatal("no replica was filled: the test shows nothing")
		}
		n1.Kill()
		n2.Kill()
		time.Sleep(3 * time.Second)
		c := n3.Client()
		for i := range 50 {
			Want(t, c, "new", "GET", fmt.Sprint("k", i))
			Want(t, c, nil, "GET", fmt.Sprint("k", i+50))
		}
	})
}
