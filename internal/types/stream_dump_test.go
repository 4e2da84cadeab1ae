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
