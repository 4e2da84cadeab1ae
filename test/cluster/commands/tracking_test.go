package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// A moment after each write, clients' caches match the stored data, whichever nodes they and the writers use.
func TestClientSideCaching(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		writers := Clients(n1, n2, n3)
		cachers := []*Cacher{n1.Cacher(""), n2.Cacher("BCAST"), n3.Cacher("NOLOOP")}
		for i := range 300 {
			key := fmt.Sprint("key", i%10)
			Do(t, writers[i%3], "SET", key, fmt.Sprint(i))
			time.Sleep(2 * time.Millisecond)
			for k, c := range cachers {
				c.Ask("PING")
				if got := c.Get(key); got != fmt.Sprint(i) {
					t.Fatalf("client %d has %s of write %d", k+1, got, i)
				}
				before := c.Told
				c.Ask("PING")
				if c.Told != before || len(c.Kept) < min(i, 9) {
					t.Fatalf("client %d keeps %d values after write %d", k+1, len(c.Kept), i)
				}
			}
		}
		Do(t, writers[0], "FLUSHALL")
		time.Sleep(5 * time.Millisecond)
		for k, c := range cachers {
			c.Ask("PING")
			if len(c.Kept) > 0 {
				t.Errorf("client %d keeps %d values after FLUSHALL", k+1, len(c.Kept))
			}
		}
		for _, line := range []string{"MULTI", "SET own 1", "GET own", "EXEC"} {
			cachers[2].Ask(line)
		}
		cachers[2].Kept["own"] = "1"
		time.Sleep(5 * time.Millisecond)
		Do(t, writers[0], "SET", "own", "2")
		time.Sleep(5 * time.Millisecond)
		cachers[2].Ask("PING")
		if len(cachers[2].Kept) > 0 {
			t.Error("with NOLOOP, a value that was read after the client's own write is never invalidated")
		}
		Do(t, writers[0], "SET", "ends", "v", "PX", "100")
		cachers[2].Get("ends")
		time.Sleep(3 * time.Second)
		cachers[2].Ask("PING")
		if len(cachers[2].Kept) > 0 {
			t.Error("a value is kept that has expired")
		}
	})
}

func TestTrackingThatBeginsInsideATransactionLeavesNoStaleValue(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.MakeStrong(1, n1, n2, n3)
		for db := range 2 {
			for _, x := range []struct {
				commands string
				told     int
			}{
				{"MULTI; CLIENT CACHING YES; GET k; EXEC", 1},
				{"CLIENT TRACKING OFF; MULTI; CLIENT TRACKING ON; GET k; EXEC", 1},
				{"MULTI; GET k; CLIENT CACHING YES; EXEC", 0},
			} {
				c := n1.Cacher("OPTIN")
				c.Ask(fmt.Sprint("SELECT ", db))
				for line := range strings.SplitSeq(x.commands, "; ") {
					c.Ask(line)
				}
				if c.Told > 0 {
					t.Errorf("database %d, %s: the invalidation precedes the value", db, x.commands)
				}
				Do(t, n2.Client(Database(db)), "INCR", "k")
				time.Sleep(100 * time.Millisecond)
				c.Ask("PING")
				if c.Told != x.told {
					t.Errorf("database %d, %s: %d invalidations, want %d", db, x.commands, c.Told, x.told)
				}
			}

			c := n1.Cacher("OPTIN")
			c.Ask(fmt.Sprint("SELECT ", db))
			c.Ask("MULTI")
			c.Ask("CLIENT CACHING YES")
			c.Ask(`EVAL "return redis.call('GET', 'k')" 1 {k}declared`)
			c.Kept["k"] = fmt.Sprint(c.Ask("EXEC"))
			Do(t, n2.Client(Database(db)), "INCR", "k")
			time.Sleep(100 * time.Millisecond)
			c.Ask("PING")
			if value, stale := c.Kept["k"]; stale {
				t.Errorf("database %d: the cache keeps %s for a key that a script has computed", db, value)
			}
		}
	})
}

// A node that cannot reach an owner lets its clients cache nothing, because that owner may be writing. Caching resumes
// when the network partition heals.
func TestClientSideCachingDuringNetworkPartition(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "old")
		time.Sleep(2 * time.Millisecond) // the third copy is postponed, and would be told as a change
		c := n3.Cacher("")
		c.Get("k")
		if len(c.Kept) != 1 {
			t.Fatal("nothing is kept")
		}
		w.Net.CutBoth(n1.IP, n3.IP)
		w.Eventually(5*time.Second, "nothing is kept", func() string {
			c.Ask("PING")
			if len(c.Kept) > 0 {
				return fmt.Sprint(c.Kept)
			}
			return ""
		})
		for _, value := range []string{"new", "newer"} {
			Do(t, n2.Client(), "SET", "k", value)
			if got := c.Get("k"); got != value || len(c.Kept) > 0 {
				t.Errorf("behind the cut it is %s, and %v is kept", got, c.Kept)
			}
		}
		w.Net.HealAll()
		w.Eventually(20*time.Second, "values are kept again", func() string {
			c.Get("k")
			if len(c.Kept) == 0 {
				return "none"
			}
			return ""
		})
		Do(t, n1.Client(), "SET", "k", "newest")
		time.Sleep(5 * time.Millisecond)
		c.Ask("PING")
		if c.Get("k") != "newest" {
			t.Errorf("after the cut %v is kept", c.Kept)
		}
	})
}

// A node sees no writes to a key that it does not own, so it invalidates such a key as soon as it is read.
func TestKeysOwnedByOtherNodesAreNotCached(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		small := func(o *node.Options) { o.N, o.R, o.W = 1, 1, 1 }
		n1, n2, n3 := w.Three(small)
		Do(t, n1.Client(), "SET", "k", "v")
		kept := 0
		for _, n := range []*Machine{n1, n2, n3} {
			c := n.Cacher("")
			if got := c.Get("k"); got != "v" {
				t.Error(got)
			}
			kept += len(c.Kept)
		}
		if kept != 1 {
			t.Errorf("%d nodes let it be kept", kept)
		}
	})
}
