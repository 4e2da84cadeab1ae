package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

func TestClusterServesWithOneNodeKilled(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := []*Machine{}
		n1, n2, n3 := w.Three()
		all = append(all, n1, n2, n3)
		for i, victim := range all {
			others := append(append([]*Machine{}, all[:i]...), all[i+1:]...)
			l := LoadOn(t, others[0].Client(), others[1].Client(), w.ClusterClient(others...))
			time.Sleep(time.Second)
			victim.Kill()
			l.CountFrom(time.Now().Add(3 * time.Second))
			time.Sleep(10 * time.Second)
			l.End()
			victim.Up()
			w.Together(15*time.Second, all...)
			for _, c := range Clients(all...) {
				for key, value := range l.Last {
					Want(t, c, value, "GET", key)
				}
			}
		}
	})
}

// A frozen machine neither answers nor refuses connections.
func TestClusterServesWithOneNodeFrozen(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		l := LoadOn(t, n1.Client(), n3.Client())
		time.Sleep(time.Second)
		w.Net.Isolate(n2.IP)
		l.CountFrom(time.Now().Add(3 * time.Second))
		time.Sleep(20 * time.Second)
		l.End()
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
	})
}

// loneSurvivor kills two of three nodes and waits three seconds.
func loneSurvivor(w *World, changes ...Change) (alone *redis.Client, others []*Machine) {
	w.T.Helper()
	n1, n2, n3 := w.Three(changes...)
	for i := range 40 {
		Do(w.T, n1.Client(), "SET", fmt.Sprint("k", i), "before")
	}
	time.Sleep(2100 * time.Millisecond) // also the third copy has come by now
	n1.Kill()
	n2.Kill()
	time.Sleep(3 * time.Second)
	return n3.Client(), []*Machine{n1, n2}
}

// within100ms is how soon an answer must come when too few nodes are left.
func within100ms(t *testing.T, f func()) {
	t.Helper()
	began := time.Now()
	f()
	if took := time.Since(began); took > 100*time.Millisecond {
		t.Errorf("the answer took %v", took)
	}
}

func TestTheLastNodeRefusesWritesAndStillReads(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		alone, others := loneSurvivor(w)
		for i := range 40 {
			key := fmt.Sprint("k", i)
			within100ms(t, func() { WantError(t, alone, "NOREPLICAS ", "SET", key, "after") })
			within100ms(t, func() { WantError(t, alone, "NOREPLICAS ", "DEL", key) })
			within100ms(t, func() { WantError(t, alone, "NOREPLICAS ", "EXPIRE", key, 10) })
			within100ms(t, func() { Want(t, alone, "before", "GET", key) })
		}
		within100ms(t, func() { WantError(t, alone, "NOREPLICAS ", "VSET", "k1", "", "after") })
		within100ms(t, func() { WantError(t, alone, "NOREPLICAS ", "MSET", "k1", "after", "k2", "after") })
		within100ms(t, func() { WantError(t, alone, "NOREPLICAS ", "FLUSHALL") })
		within100ms(t, func() { Want(t, alone, 40, "DBSIZE") })
		within100ms(t, func() { Want(t, alone, "<nil>", "GET", "never written") })
		within100ms(t, func() { Versions(t, alone, "k1") })

		for _, m := range others {
			m.Up()
		}
		w.Together(15*time.Second, w.All...)
		for at, c := range Clients(w.All...) {
			Want(t, c, "before", "GET", "k0")
			Want(t, c, "OK", "SET", fmt.Sprint("k", 1+at), "after")
		}
	})
}

func TestTheLastStrictNodeRefusesReadsToo(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		alone, others := loneSurvivor(w, Strict)
		for i := range 40 {
			within100ms(t, func() { WantError(t, alone, "CLUSTERDOWN ", "GET", fmt.Sprint("k", i)) })
			within100ms(t, func() { WantError(t, alone, "NOREPLICAS ", "SET", fmt.Sprint("k", i), "after") })
		}
		within100ms(t, func() { WantError(t, alone, "CLUSTERDOWN ", "MGET", "k1", "k2") })
		for _, m := range others {
			m.Up()
		}
		w.Together(15*time.Second, w.All...)
		Want(t, alone, "before", "GET", "k0")
	})
}

// Keys are written while one node is down, and later read from that node alone, without any read repair in between.
func TestANodeThatWasDownCatchesUpByItself(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := n1.Client()
		Do(t, c, "SET", "deleted", "v")
		Do(t, c, "SET", "flushed", "v")
		time.Sleep(3 * time.Second)
		n3.Kill()
		time.Sleep(3 * time.Second)
		Do(t, c, "FLUSHALL")
		Do(t, c, "SET", "deleted", "v")
		Do(t, c, "DEL", "deleted")
		for i := range 300 {
			Do(t, c, "SET", fmt.Sprint("k", i), fmt.Sprint(i))
		}
		n3.Up()
		w.Eventually(10*time.Second, "n3 holds all keys", func() string {
			if st := n3.Status(); st.OwnKeys != 300 {
				return fmt.Sprint(st.OwnKeys, " keys")
			}
			return ""
		})
		n1.Kill()
		n2.Kill()
		time.Sleep(3 * time.Second)
		alone := n3.Client()
		for i := range 300 {
			Want(t, alone, fmt.Sprint(i), "GET", fmt.Sprint("k", i))
		}
		Want(t, alone, []any{nil, nil}, "MGET", "deleted", "flushed")
	})
}

// The duration of a network partition must not matter, although memberlist forgets dead nodes after half a minute.
func TestNetworkPartitionHealsWithinFifteenSeconds(t *testing.T) {
	for _, length := range []time.Duration{2 * time.Second, 40 * time.Second, 10 * time.Minute} {
		t.Run(length.String(), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three()
				w.Net.Isolate(n1.IP)
				time.Sleep(3 * time.Second)
				if length > 3*time.Second {
					Do(t, n2.Client(), "SET", "k", "during the cut")
				}
				time.Sleep(length)
				w.Net.HealAll()
				w.Together(15*time.Second, n1, n2, n3)
				if length > 3*time.Second {
					Want(t, n1.Client(), "during the cut", "GET", "k")
				}
			})
		})
	}
}

func TestBothSidesOfNetworkPartitionServeTheirKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		few, many := n1.Client(func(o *redis.Options) { o.Dialer = w.Dialer(n1.IP) }), n2.Client()
		Do(t, many, "SET", "k", "before")
		time.Sleep(3 * time.Second)
		w.Net.Isolate(n1.IP)
		time.Sleep(3 * time.Second)
		Do(t, many, "SET", "k", "during")
		WantError(t, few, "NOREPLICAS ", "SET", "k", "lost")
		Want(t, few, "before", "GET", "k") // sloppy: the copy that is left
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		for _, c := range []*redis.Client{few, many, n3.Client()} {
			Want(t, c, "during", "GET", "k")
			Want(t, c, 1, "SIBLINGS", "k")
		}
	})
}

// Only one direction of one link fails, which is the hardest network partition to detect.
func TestOneWayNetworkPartitionIsTreatedAsTwoWay(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.Net.Cut(n1.IP, n2.IP)
		time.Sleep(5 * time.Second)
		l := LoadOn(t, n1.Client(), n2.Client(), n3.Client())
		l.CountFrom(time.Now())
		time.Sleep(10 * time.Second)
		l.End()
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
	})
}

func TestStatusListsDownNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		id := Do(t, n2.Client(), "CLUSTER", "MYID").(string)
		n2.Kill()
		time.Sleep(3 * time.Second)
		for _, m := range []*Machine{n1, n3} {
			if st := m.Status(); st.Live != 2 || st.Members != 3 {
				t.Errorf("%s sees %d of %d", m.Name, st.Live, st.Members)
			}
			c := m.Client()
			if got := InfoField(t, c, "ring", "ring_live"); got != "2" {
				t.Errorf("ring_live is %s", got)
			}
			if s := fmt.Sprint(Do(t, c, "CLUSTER", "SLOTS")); strings.Contains(s, id) {
				t.Errorf("a dead node is listed as owner: %s", s)
			}
			for line := range strings.Lines(Do(t, c, "CLUSTER", "NODES").(string)) {
				if strings.HasPrefix(line, id) && !strings.Contains(line, "fail") {
					t.Errorf("a dead node is shown as alive: %s", line)
				}
			}
		}
	})
}
