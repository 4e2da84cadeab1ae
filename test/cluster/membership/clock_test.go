package membership

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// A clock that is wrong, or is set while the node runs, must not affect clients. Causality never depends on it,
// timeouts use monotonic time, and expiry is left to the other nodes. No command fails, even while the coordinator
// changes: no connection closes, and the bypassed owner hands over the requests that it still receives.

const (
	wrong      = 10 * time.Minute
	skewBound  = 500 * time.Millisecond
	ttlMargin  = skewBound + time.Second
	shortLived = 4 * time.Second
)

// offClock waits until the nodes report clock skew for this machine, or for none if it is nil.
func offClock(w *World, off *Machine) {
	w.T.Helper()
	w.Eventually(1200*time.Millisecond, "the nodes know whose clock is off", func() string {
		for _, m := range w.All {
			if got := m.Status().ClockOff; got != (m == off) {
				return fmt.Sprintf("%s says ClockOff %v", m.Name, got)
			}
		}
		return ""
	})
}

// jump is one of the settings of a clock in a test.
type jump struct {
	name  string
	ahead time.Duration
}

var jumps = []jump{{"ahead", wrong}, {"behind", -wrong}}

func eachJump(t *testing.T, test func(t *testing.T, w *World, ahead time.Duration)) {
	for _, j := range jumps {
		t.Run(j.name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) { test(t, w, j.ahead) })
		})
	}
}

// agree checks that every node returns the last acknowledged value, as a single version.
func agree(l *Load, nodes []*redis.Client) {
	l.T.Helper()
	for _, c := range nodes {
		for key, value := range l.Last {
			Want(l.T, c, value, "GET", key)
			Want(l.T, c, 1, "SIBLINGS", key)
		}
	}
}

func TestNodeReportsClockSkew(t *testing.T) {
	eachJump(t, func(t *testing.T, w *World, ahead time.Duration) {
		n1, n2, _ := w.Three()
		offClock(w, nil)
		for _, m := range []*Machine{n1, n2} {
			m.SetClock(ahead)
			offClock(w, m)
			if got := InfoField(t, m.Client(), "ring", "ring_clock_off"); got != "1" {
				t.Errorf("ring_clock_off is %q", got)
			}
			if got := InfoField(t, w.All[2].Client(), "ring", "ring_clock_off"); got != "0" {
				t.Errorf("ring_clock_off is %q on a node whose clock is right", got)
			}
			for _, p := range w.All[2].Status().Peers {
				if off := time.Duration(p.ClockOffsetMs) * time.Millisecond; p.Name == m.Name &&
					(off-ahead).Abs() > skewBound {
					t.Errorf("another node takes its clock for %v ahead", off)
				}
			}
			m.SetClock(0)
			offClock(w, nil)
			for _, line := range []string{
				m.Name + " level=ERROR msg=\"this machine's clock differs",
				m.Name + " level=INFO msg=\"this machine's clock agrees",
			} {
				if !strings.Contains(w.Logs.String(), line) {
					t.Errorf("not logged: %s", line)
				}
			}
		}
	})
}

// The clock is already wrong when the node starts, so the node sees no jump.
func TestANodeStartsWithAWrongClock(t *testing.T) {
	eachJump(t, func(t *testing.T, w *World, ahead time.Duration) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "v", "EX", "60")
		n1.Kill()
		n1.SetClock(ahead)
		n1.Up()
		w.Together(15*time.Second, n1, n2, n3)
		offClock(w, n1)
		nodes := Clients(n1, n2, n3)
		Everywhere(t, nodes, "v", "GET", "k")
		time.Sleep(5 * time.Second) // nothing is collected
		Everywhere(t, nodes, "v", "GET", "k")
		lives(t, nodes, 0)
		n1.SetClock(0)
		offClock(w, nil)
		Everywhere(t, nodes, "v", "GET", "k")
	})
}

func TestClockJumpUnderLoadCausesNoErrors(t *testing.T) {
	for _, how := range Variants([][]time.Duration{
		{wrong, -wrong, 0, -wrong, wrong, 0}, {450 * time.Millisecond, -450 * time.Millisecond, 0},
	}, []time.Duration{wrong, 0}, []time.Duration{-wrong, 0}) {
		t.Run(fmt.Sprint(how), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three()
				nodes := Clients(n1, n2, n3)
				for i := range 20 {
					Do(t, nodes[i%3], "SET", fmt.Sprint("gone", i), "v")
					Want(t, nodes[(i+1)%3], 1, "DEL", fmt.Sprint("gone", i))
				}
				time.Sleep(2 * time.Second)
				l := LoadOn(t, nodes[0], nodes[1], nodes[2], w.ClusterClient(n1, n2, n3))
				l.CountFrom(time.Now())
				for _, ahead := range how {
					n2.SetClock(ahead)
					time.Sleep(3 * time.Second)
				}
				time.Sleep(5 * time.Second)
				l.End()
				offClock(w, nil)
				agree(l, nodes)
				for i := range 20 {
					Everywhere(t, nodes, "<nil>", "GET", fmt.Sprint("gone", i))
				}
			})
		})
	}
}

// A node catches up on the writes that it missed while it was down, whatever its clock has shown meanwhile.
func TestRepairContinuesAfterClockJump(t *testing.T) {
	for _, how := range [][]time.Duration{{wrong}, {-wrong}, {wrong, 0}, {-wrong, 0}} {
		t.Run(fmt.Sprint(how), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three()
				for _, ahead := range how {
					n3.SetClock(ahead)
					time.Sleep(5 * time.Second)
				}
				w.Net.Isolate(n3.IP)
				time.Sleep(3 * time.Second)
				for i := range 100 {
					Do(t, n1.Client(), "SET", fmt.Sprint("k", i), "v")
				}
				Do(t, n1.Client(), "DEL", "k0")
				w.Net.HealAll()
				w.Together(15*time.Second, n1, n2, n3)
				w.Eventually(10*time.Second, "n3 holds what it missed, and the tombstone is gone", func() string {
					for _, m := range w.All {
						if st := m.Status(); st.OwnKeys != 99 || st.Tombstones != 0 {
							return fmt.Sprintf("%s has %d keys and %d tombstones", m.Name, st.OwnKeys, st.Tombstones)
						}
					}
					return ""
				})
			})
		})
	}
}

// These are the ways to give a key a TTL, each through one client. at is by the correct clock.
var ways = []func(t *testing.T, c *redis.Client, key string, at time.Time){
	func(t *testing.T, c *redis.Client, key string, at time.Time) {
		Do(t, c, "SET", key, "v", "PX", time.Until(at).Milliseconds())
	},
	func(t *testing.T, c *redis.Client, key string, at time.Time) {
		Do(t, c, "SET", key, "v", "EX", int(time.Until(at).Seconds()))
	},
	func(t *testing.T, c *redis.Client, key string, at time.Time) {
		Do(t, c, "SET", key, "v", "PXAT", at.UnixMilli())
	},
	func(t *testing.T, c *redis.Client, key string, at time.Time) {
		Do(t, c, "SET", key, "v")
		Want(t, c, 1, "EXPIREAT", key, at.Unix())
	},
	func(t *testing.T, c *redis.Client, key string, at time.Time) {
		Do(t, c, "SET", key, "v")
		Want(t, c, 1, "PEXPIRE", key, time.Until(at).Milliseconds())
	},
}

// lives sets TTLs through each node and watches the keys from every node, by the correct clock. Each key must exist
// until its deadline, report the right PTTL, and be gone afterwards.
func lives(t *testing.T, nodes []*redis.Client, from int) {
	t.Helper()
	end := map[string]time.Time{}
	for at, c := range nodes {
		for i, way := range ways {
			for k := range 6 { // of several partitions: each node is the first owner of some
				key := fmt.Sprint("ends", from, "-", at, i, k)
				way(t, c, key, time.Now().Add(shortLived))
				end[key] = time.Now().Add(shortLived)
			}
		}
	}
	for began := time.Now(); time.Since(began) < shortLived+ttlMargin+100*time.Millisecond; time.Sleep(250 *
		time.Millisecond) {
		for key, end := range end {
			for i, c := range nodes {
				left := time.Until(end)
				ms := Do(t, c, "PTTL", key).(int64)
				ttl := time.Duration(ms) * time.Millisecond
				switch {
				case left > ttlMargin && (ms < 0 || (ttl-left).Abs() > ttlMargin):
					t.Fatalf("node %d: %s has %v left, PTTL says %d", i, key, left, ms)
				case left < -ttlMargin && ms != -2:
					t.Fatalf("node %d: %s ended %v ago, PTTL says %d", i, key, -left, ms)
				}
				got := Do(t, c, "GET", key)
				if left := time.Until(end); left > ttlMargin && got != "v" || left < -ttlMargin && got != nil {
					t.Fatalf("node %d: %s has %v left, GET says %v", i, key, left, got)
				}
			}
		}
	}
}

func TestKeysExpireOnTimeDespiteClockSkew(t *testing.T) {
	eachJump(t, func(t *testing.T, w *World, ahead time.Duration) {
		n1, n2, n3 := w.Three()
		nodes := Clients(n1, n2, n3)
		for round, set := range []time.Duration{ahead, 0} {
			n1.SetClock(set) // even the first second after a jump must not use the wrong clock
			lives(t, nodes, round)
		}
		for _, m := range w.All {
			w.Eventually(10*time.Second, "what has expired is collected", func() string {
				if st := m.Status(); st.Rows != 0 {
					return fmt.Sprint(st.Rows, " rows")
				}
				return ""
			})
		}
	})
}

// A clock that is ahead must not garbage-collect a value, and one that is behind must not keep it past its expiry.
func TestKeysWithTTLSurviveClockJumps(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		nodes := Clients(n1, n2, n3)
		began := time.Now()
		for i := range 30 {
			Do(t, nodes[i%3], "SET", fmt.Sprint("k", i), "v", "EX", "60")
		}
		var wg sync.WaitGroup
		wg.Go(func() {
			for i := 0; time.Since(began) < 55*time.Second; i++ {
				n2.SetClock([]time.Duration{wrong, -wrong, 0}[i%3])
				time.Sleep(3100 * time.Millisecond)
			}
			n2.SetClock(0)
		})
		for time.Since(began) < 55*time.Second {
			for i := range 30 {
				Everywhere(t, nodes, "v", "GET", fmt.Sprint("k", i))
			}
			time.Sleep(500 * time.Millisecond)
		}
		wg.Wait()
		time.Sleep(60*time.Second + ttlMargin - time.Since(began))
		for i := range 30 {
			Everywhere(t, nodes, "<nil>", "GET", fmt.Sprint("k", i))
		}
	})
}

// No peer confirms the clock of an isolated node. The node must not collect the keys that it considers expired, or the
// others would learn that they were deleted.
func TestIsolatedNodeDoesNotGarbageCollectExpiredKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		nodes := Clients(n1, n2, n3)
		for i := range 30 {
			Do(t, nodes[i%3], "SET", fmt.Sprint("k", i), "v", "EX", "300")
		}
		time.Sleep(20 * time.Second) // durable everywhere, and every node knows
		w.Net.Isolate(n2.IP)
		time.Sleep(3 * time.Second)
		n2.SetClock(wrong)
		time.Sleep(60 * time.Second)
		if st := n2.Status(); st.Rows != 30 {
			t.Errorf("%d rows are left of 30", st.Rows)
		}
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		offClock(w, n2)
		for i := range 30 {
			Everywhere(t, nodes, "v", "GET", fmt.Sprint("k", i))
		}
		n2.SetClock(0)
		offClock(w, nil)
		for i := range 30 {
			Everywhere(t, nodes, "v", "GET", fmt.Sprint("k", i))
		}
	})
}
