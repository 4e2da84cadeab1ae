package commands

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func TestVGetReturnsValueAndContext(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		Do(t, nodes[0], "SET", "k", "v")
		for _, c := range nodes {
			if context, values := Versions(t, c, "k"); context == "" || !slices.Equal(values, []string{"v"}) {
				t.Errorf("VGET answers %q and context %q", values, context)
			}
			if context, values := Versions(t, c, "nothing"); len(values) != 0 {
				t.Errorf("VGET of a missing key answers %q", values)
			} else {
				Want(t, c, 0, "SIBLINGS", "nothing")
				Do(t, c, "VSET", "nothing", context, "now something") // a context all the same
				Do(t, c, "DEL", "nothing")
			}
		}
	})
}

func TestWritesWithSameContextAreSiblingsUntilResolved(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		Do(t, nodes[0], "SET", "k", "v0")
		old, _ := Versions(t, nodes[1], "k")
		Do(t, nodes[1], "VSET", "k", old, "a")
		Do(t, nodes[2], "VSET", "k", old, "b")

		first := Do(t, nodes[0], "GET", "k")
		newest := ""
		for _, c := range nodes {
			var values []string
			if newest, values = Versions(t, c, "k"); len(values) != 2 || !slices.Contains(values, "a") ||
				!slices.Contains(values, "b") {
				t.Fatalf("VGET answers %q, want a and b", values)
			}
			Want(t, c, first, "GET", "k")
			Want(t, c, 2, "SIBLINGS", "k")
			Want(t, c, 1, "EXISTS", "k")
		}
		if got := InfoField(t, nodes[0], "siblings", "siblings_keys"); got != "1" {
			t.Errorf("siblings_keys is %s", got)
		}

		Do(t, nodes[2], "VSET", "k", newest, "both")
		for _, c := range nodes {
			if _, values := Versions(t, c, "k"); !slices.Equal(values, []string{"both"}) {
				t.Errorf("VGET answers %q", values)
			}
			Want(t, c, "both", "GET", "k")
			Want(t, c, 1, "SIBLINGS", "k")
		}
	})
}

func TestTheContextOfAWriteCoversThatWriteOnly(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		a := Do(t, nodes[0], "VSET", "k", "", "a")
		Do(t, nodes[1], "VSET", "k", "", "b")
		Do(t, nodes[2], "VSET", "k", a, "a2") // has seen a, not b
		if _, values := Versions(t, nodes[0], "k"); len(values) != 2 || !slices.Contains(values, "a2") ||
			!slices.Contains(values, "b") {
			t.Errorf("VGET answers %q, want a2 and b", values)
		}
	})
}

func TestADeleteWithAContextRemovesWhatItHasSeen(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		a := Do(t, nodes[0], "VSET", "k", "", "a")
		Do(t, nodes[1], "VSET", "k", "", "b")
		Want(t, nodes[2], 1, "VDEL", "k", a)
		Want(t, nodes[0], "b", "GET", "k")
		newest, _ := Versions(t, nodes[1], "k")
		Want(t, nodes[0], 1, "VDEL", "k", newest)
		Want(t, nodes[2], "<nil>", "GET", "k")
	})
}

func TestAPlainWriteReplacesAllSiblings(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		for i := range 5 {
			Do(t, nodes[i%3], "VSET", "k", "", fmt.Sprint(i))
		}
		Want(t, nodes[0], 5, "SIBLINGS", "k")
		Do(t, nodes[1], "SET", "k", "one")
		for _, c := range nodes {
			Want(t, c, 1, "SIBLINGS", "k")
			Want(t, c, "one", "GET", "k")
		}
		if got := InfoField(t, nodes[2], "siblings", "siblings_keys"); got != "0" {
			t.Errorf("siblings_keys is %s", got)
		}
	})
}

func TestSiblingsAreCapped(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		for i := range 100 {
			Do(t, nodes[i%3], "VSET", "k", "", fmt.Sprint(i))
		}
		WantError(t, nodes[1], "ERR too many siblings", "VSET", "k", "", "one more")
		Want(t, nodes[2], "OK", "SET", "k", "v")
		Do(t, nodes[1], "VSET", "k", "", "room again")
	})
}

func TestAContextBelongsToItsKeyAndCluster(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		a, b := n1.Client(), n2.Client()
		mine := Do(t, a, "VSET", "k", "", "v").(string)
		WantError(t, b, "ERR the context", "VSET", "other", mine, "v")
		WantError(t, b, "ERR the context", "VDEL", "k", mine[:len(mine)-1])
		WantError(t, b, "ERR the context", "VSET", "k", "made up", "v")
		stranger := w.Machine("n4").Up().Client()
		theirs := Do(t, stranger, "VSET", "k", "", "v").(string)
		WantError(t, b, "ERR the context", "VSET", "k", theirs, "v")
	})
}

func TestManySiblingsAreReported(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", func(o *node.Options) { o.SiblingWarn = 5 }).Up()
		c := n1.Client()
		for i := range 5 {
			Do(t, c, "VSET", "k", "", i)
		}
		time.Sleep(3 * time.Second)
		if strings.Contains(w.Logs.String(), "many siblings") {
			t.Error("told of five")
		}
		Do(t, c, "VSET", "k", "", "one too many")
		time.Sleep(3 * time.Second)
		if n := strings.Count(w.Logs.String(), "many siblings"); n != 1 {
			t.Errorf("told %d times of six", n)
		}
	})
}

// Each side of a network partition has written a large value. Together they exceed the size of one message, and both
// nodes have both afterwards.
func TestLargeSiblingsConverge(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		one := func(o *node.Options) { o.R, o.W = 1, 1 }
		all := Bootstrapping("n1", "n2")
		n1, n2 := w.Machine("n1", all, one), w.Machine("n2", all, one)
		for _, m := range []*Machine{n1, n2} {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		w.Together(10*time.Second, n1, n2)
		w.Net.CutBoth(n1.IP, n2.IP)
		time.Sleep(4 * time.Second)
		for _, c := range Clients(n1, n2) {
			Want(t, c, "OK", "SET", "k", strings.Repeat("v", 45<<20/Slowdown))
		}
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2)
		w.Digests(Clients(n1, n2), 1, 60*time.Second)
		for _, c := range Clients(n1, n2) {
			Want(t, c, 2, "SIBLINGS", "k")
		}
	})
}
