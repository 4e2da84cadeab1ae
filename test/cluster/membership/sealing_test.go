package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
)

// One node restarts again and again, and coordinates writes to the same keys each time. The others never restart, so
// the horizon has to pass their actor IDs too.
func TestKeysForgetTheActorsOfOldRestarts(t *testing.T) {
	deletion := []any{"del", "{k}string", "{k}count", "{k}hash", "{k}stream", "filler"} // PageOut writes the last
	for _, removal := range [][]any{deletion, {"flushall"}} {
		InBubble(t, func(t *testing.T, w *World) {
			const restarts = 26
			n1, n2, n3 := w.Three()
			Do(t, n1.Client(), "ring", "prefer", n1.Name)
			Do(t, n1.Client(), "xgroup", "create", "{k}stream", "g", "0", "mkstream")
			written := 0
			write := func() (contextBytes int) {
				c := n1.Client()
				written++
				Do(t, c, "set", "{k}string", written)
				Do(t, c, "incr", "{k}count")
				Do(t, c, "hset", "{k}hash", written, strings.Repeat("v", 2000))
				Do(t, c, "xadd", "{k}stream", "*", "n", written)
				Do(t, c, "xreadgroup", "group", "g", "c", "count", written%2*2+1, "streams", "{k}stream", ">")
				return len(fmt.Sprint(Do(t, c, "vget", "{k}string")))
			}
			check := func(when string) {
				t.Helper()
				for _, m := range []*Machine{n1, n2, n3} {
					c := m.Client()
					got := fmt.Sprint(Do(t, c, "get", "{k}count"), " ", Do(t, c, "hlen", "{k}hash"),
						c.XPending(Background, "{k}stream", "g").Val().Count,
						c.XInfoStream(Background, "{k}stream").Val().EntriesAdded)
					if want := fmt.Sprint(written, written, written, written); got != want {
						t.Fatalf("%s, %s has the counts %s, want %s", when, m.Name, got, want)
					}
				}
			}
			young := write()
			for range restarts {
				n1.Stop()
				n1.Up()
				w.InSync(time.Minute, n1, n2, n3)
				write()
			}
			time.Sleep(time.Minute)
			if aged := write(); aged > young+200 {
				t.Errorf("VGET answers with %d bytes after %d restarts, and with %d before", aged, restarts, young)
			}
			check("after sealing")
			if strings.Contains(w.Logs.String(), "level=ERROR") {
				t.Error("a node has logged an error")
			}
			w.PageOut(n1, n2, n3)
			for _, m := range []*Machine{n1, n2, n3} {
				m.Stop()
			}
			w.RestartAll()
			write()
			check("after a restart of all nodes")
			Do(t, n2.Client(), removal...)
			w.AwaitRows(0, n1, n2, n3)
		})
	}
}

// A release that knows no horizon would take it for an actor, and bring replaced versions back.
func TestRestartsAreSealedOnlyAfterTheUpgrade(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const restarts = 10
		n1, n2, n3 := w.Three(OneThread, func(o *node.Options) {
			if o.Name == "n3" {
				atLevel3(o)
			}
		})
		seals := func() uint64 {
			time.Sleep(time.Minute)
			return n1.Status().Seal.Sealed + n2.Status().Seal.Sealed + n3.Status().Seal.Sealed
		}
		for range restarts {
			Do(t, n1.Client(), "incr", "k")
			for _, m := range w.All {
				m.Stop()
			}
			w.RestartAll()
		}
		if n := seals(); n != 0 {
			t.Errorf("%d seals at feature level 3", n)
		}
		n3.Stop()
		n3.Opts.FeatureLevel = ring.Level4
		w.AwaitLevel(ring.Level4, n3.Up())
		if n := seals(); n != 1 {
			t.Errorf("%d seals after the upgrade, want 1", n)
		}
		Do(t, n2.Client(), "incr", "k")
		Becomes(w, n3.Client(), fmt.Sprint(restarts+1), "get", "k")
	})
}
