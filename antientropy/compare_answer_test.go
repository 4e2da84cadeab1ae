package antientropy

import (
	"fmt"
	"testing"

	"shoal/internal/wire"
)

func TestALongScanForOnePeerDoesNotHoldUpAnother(t *testing.T) {
	x := newCompareWorld(t, 3, func(c *CompareConfig) { c.Every = 0 })
	for i := range 1000 {
		x.write(0, fmt.Sprint("k", i))
	}
	c := x.comparers[0]
	ask := func(from int, kind wire.Kind, leaf wire.Leaf) {
		c.Step(x.now, x.ids[from], []wire.Message{{Kind: kind, Compare: &wire.Compare{Leaves: []wire.Leaf{leaf}}}})
	}
	ask(1, wire.MsgSums, wire.Leaf{})            // scans all rows
	ask(2, wire.MsgKeys, child(&wire.Leaf{}, 7)) // ends as soon as the keys exceed one message
	for range 20 {
		c.Tick(x.now)
	}
	if out := c.Outs(); len(out) != 2 || out[0].To != x.ids[2] || out[1].To != x.ids[1] {
		t.Errorf("want the short answer and then the long one, got %+v", out)
	}
}
