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

// An owner fetches the keys that a retired replica has named, and that replica may have been deleted by then.
func TestAFetchFromAReplicaThatIsGoneEndsAtOnce(t *testing.T) {
	x := newCompareWorld(t, 3, func(c *CompareConfig) { c.Every = 0 })
	x.pass(20)
	c, named := x.comparers[0], []wire.KeyDigest{{Slot: 7, Key: []byte("k"), Digest: 1}}
	c.Step(x.now, x.ids[1], []wire.Message{
		{Kind: wire.MsgFetch, Flags: wire.FlagShared, Compare: &wire.Compare{Digests: named}},
	})
	if !c.Busy(x.now) {
		t.Fatal("the owner does not want the key")
	}
	x.stores[1].replica.Syncing = true // it takes no part in comparisons either
	x.pass(100)
	if c.Busy(x.now) {
		t.Error("the owner still waits, and compares nothing else")
	}
}

func TestAScanOfAReplicaThatIsGoneIsRefused(t *testing.T) {
	x := newCompareWorld(t, 3, func(c *CompareConfig) { c.Every = 0 })
	c := x.comparers[0]
	scan := wire.Message{Kind: wire.MsgSums, ID: 5, Compare: &wire.Compare{Leaves: []wire.Leaf{{}}}}
	c.Step(x.now, x.ids[1], []wire.Message{scan})
	x.stores[0].replica.Syncing = true
	c.Install(x.now, c.ring)
	if out := c.Outs(); len(out) != 1 || out[0].Msg.ID != 5 || !out[0].Msg.Has(wire.FlagRefused) {
		t.Errorf("want a refusal, got %+v", out)
	}
}

// All owners compare at once, and each scan takes several times the timeout of a request.
func TestALargePartitionIsCompared(t *testing.T) {
	x := newCompareWorld(t, 3, func(c *CompareConfig) { c.TickRows, c.Timeout = 1, 500 })
	lost := x.fill(200)[0]
	delete(x.stores[0].rows, lost)
	x.pass(90_000)
	for i, c := range x.comparers {
		if c.Age(x.now) < 0 {
			t.Errorf("owner %d has not compared its replica with each other owner", i)
		}
	}
	if x.stores[0].rows[lost].Empty() {
		t.Error("the lost row is not restored")
	}
}
