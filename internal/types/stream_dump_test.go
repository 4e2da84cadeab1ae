package types

import "testing"

// The DUMP of a stream restores the same stream elsewhere, with its groups. Entries that both sides of a network
// partition wrote under one ID get two IDs.
func TestAStreamIsDumpedAndRestored(t *testing.T) {
	a, b := sides(t)
	a.say("xgroup|create k g 0 mkstream")
	meet("k", a, b)
	a.say("xadd k 1-1 f a; xadd k 2-1 f b; xreadgroup group g x count 1 streams k >")
	b.say("xadd k 1-1 f c")
	meet("k", a, b)
	dump := a.try("dump", "k").Reply.Value
	c := newStore(t)
	if got := c.do("restore", "k", "0", string(dump)); got != "OK" {
		t.Fatal(got)
	}
	if got, want := c.say("xrange k - +"), "[[1-1 [f a]] [1-2 [f c]] [2-1 [f b]]]"; got != want {
		t.Errorf("%s instead of %s", got, want)
	}
	for _, look := range []string{"xpending k g", "xinfo|groups k", "xpending k g - + 9"} {
		if got, want := c.say(look), a.say(look); got != want {
			t.Errorf("%s: %s instead of %s", look, got, want)
		}
	}
}

// Redis's format has one position per group and one entry per ID. What a group has yet to get or acknowledge survives.
func TestADumpKeepsTheWorkOfAGroup(t *testing.T) {
	const history = "xreadgroup group g x streams k 0"
	for _, x := range []struct{ what, left, right, look, want string }{
		{"a late entry is delivered, and those after it again",
			"xadd k 1 f a; xadd k 9 f b; " + readNew, "xadd k 3 f c", readNew, "[k:[[3-0 [f c]] [9-0 [f b]]]]"},
		{"also if its ID is taken",
			"xadd k 1 f a; xadd k 9 f b; " + readNew, "xadd k 1 f c", readNew, "[k:[[1-1 [f c]] [9-0 [f b]]]]"},
		{"entries that share an ID stay pending, and so do those that they displace",
			"xadd k 1-1 f a; xadd k 1-2 f b; " + readNew, "xadd k 1-1 f c; " + readNew, history,
			"[k:[[1-1 [f a]] [1-2 [f c]] [1-3 [f b]]]]"},
		{"they are not delivered again",
			"xadd k 1-1 f a; " + readNew, "xadd k 1-1 f c; " + readNew, readNew, "(nil)"},
		{"an entry can move to the ID of one that is pending and deleted",
			"xadd k 1-1 f a; xadd k 1-2 f b; " + readNew + "; xdel k 1-2", "xadd k 1-1 f c; " + readNew, history,
			"[k:[[1-1 [f a]] [1-2 [f c]]]]"},
	} {
		a, b := sides(t)
		a.say("xgroup|create k g 0 mkstream")
		meet("k", a, b)
		a.say(x.left)
		b.say(x.right)
		meet("k", a, b)
		c := newStore(t)
		if got := c.do("restore", "k", "0", string(a.try("dump", "k").Reply.Value)); got != "OK" {
			t.Fatalf("%s: %s", x.what, got)
		}
		if got := c.say(x.look); got != x.want {
			t.Errorf("%s: %s instead of %s", x.what, got, x.want)
		}
	}
}
