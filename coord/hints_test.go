package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const e = 4

// sloppy returns a cluster with two nodes that own nothing, in which the owners b and c are down.
func sloppy(t *testing.T) *cluster {
	x := newClusterOf(t, 5)
	x.down(b)
	x.down(c)
	return x
}

func (x *cluster) value(i int, key string) string {
	for _, v := range x.stores[i].rows[key].Versions {
		return string(v.Payload)
	}
	return ""
}

func (x *cluster) hint(i int, key string) string {
	for _, v := range x.stores[i].hints[key].Versions {
		return string(v.Payload)
	}
	return ""
}

func TestAFallbackHoldsAHintForAMissingOwner(t *testing.T) {
	x := sloppy(t)
	for _, at := range []int{a, d, e} {
		v := string(rune('0' + at))
		x.expect(x.do(at, plainSet(v)), wire.OK)
		if x.value(a, "k") != v || x.hint(d, "k") != v || x.hint(e, "k") != "" {
			t.Fatalf("owner %q, first fallback %q, second %q", x.value(a, "k"), x.hint(d, "k"), x.hint(e, "k"))
		}
	}
	if n := x.machines[a].Stats.SloppyWrites; n != 3 {
		t.Errorf("%d sloppy writes", n)
	}
}

func TestNoHintsWhileOwnersAreEnough(t *testing.T) {
	x := newClusterOf(t, 5)
	x.down(c)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	if len(x.stores[d].hints)+len(x.stores[e].hints) != 0 || x.machines[a].Stats.SloppyWrites != 0 {
		t.Fatal("a hint, and W owners are there")
	}
}

func TestAHintThatIsRefusedGoesToTheNext(t *testing.T) {
	x := sloppy(t)
	x.stores[d].full = true
	x.expect(x.do(a, plainSet("v")), wire.OK)
	if x.hint(e, "k") != "v" {
		t.Fatal("the second fallback was not asked")
	}
	x.stores[e].full = true
	r := x.do(a, plainSet("w")) // stored on a, so the write cannot be reported as not applied
	x.expect(r, wire.Uncertain)
	if r.Reached != 1 || r.Wanted != 2 {
		t.Fatalf("%d of %d", r.Reached, r.Wanted)
	}
}

func TestNoOwnerNoWrite(t *testing.T) {
	x := sloppy(t)
	x.down(a)
	x.expect(x.do(d, plainSet("v")), wire.NoReplicas)
}

// W positions need W-1 connected fallbacks. Without them the write is refused before anything is stored.
func TestTooFewFallbacksWriteNothing(t *testing.T) {
	x := sloppy(t)
	for _, m := range x.machines {
		m.cfg.W = 3
	}
	x.expect(x.do(a, plainSet("v")), wire.OK) // d for b, e for c
	x.down(e)
	seq := x.stores[a].replica.Seq
	x.expect(x.do(a, plainSet("w")), wire.NoReplicas)
	if x.stores[a].replica.Seq != seq {
		t.Fatal("a dot was issued")
	}
}

// A hint for an owner that also has the write does not count as another position.
func TestAPositionCountsOnce(t *testing.T) {
	x := newClusterOf(t, 5)
	for _, m := range x.machines {
		m.cfg.W = 3
	}
	x.down(c)
	x.held[[2]int{b, a}], x.held[[2]int{d, a}] = true, true
	id := x.begin(a, plainSet("v")) // b is asked, and d for a hint for c; neither reply arrives
	x.machines[a].Down(x.now, x.ids[b])
	x.giveUp()
	x.settle() // e holds a hint for b
	x.machines[a].Up(x.ids[b])
	x.held = map[[2]int]bool{}
	p := x.machines[a].ops.find(x.machines[a].ops.last)
	if p == nil || p.write.held().count() != 2 {
		t.Fatal("a and e for b are two copies")
	}
	p.write.asked.add(1) // b is asked again, as by a hedge
	if p.write.open() != 1<<2 {
		t.Fatalf("open positions %b: what b may answer brings no other position", p.write.open())
	}
	x.machines[a].Step(x.now, x.ids[b], []wire.Message{{Kind: wire.MsgAck, ID: p.id}})
	x.settle()
	if _, ok := x.done[id]; ok {
		t.Fatal("b and the node that stands in for it were counted as two")
	}
	x.machines[a].Step(x.now, x.ids[d], []wire.Message{{Kind: wire.MsgAck, ID: p.id}})
	x.settle()
	x.ends(id, wire.OK)
}

func TestOwnersThatFailDuringAWriteGetHints(t *testing.T) {
	x := newClusterOf(t, 5)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	id := x.begin(a, plainSet("v"))
	x.down(b)
	if _, ok := x.done[id]; ok || len(x.stores[d].hints) != 0 {
		t.Fatal("c is up and has not answered: no fallback is asked yet")
	}
	x.down(c)
	x.ends(id, wire.OK)
	if x.hint(d, "k") != "v" {
		t.Fatal("no hint")
	}
}

// While one owner is down, another that is connected but silent delays a write by half the timeout and does not fail
// it. No hint is stored for an owner that is merely slow: it answers reads, and does not know of the write.
func TestAHedgeGoesToAFallbackInTheEnd(t *testing.T) {
	x := newClusterOf(t, 5)
	x.down(b)
	x.held[[2]int{a, c}] = true
	id := x.begin(a, plainSet("v"))
	x.wait(10)
	x.wait(400)
	if len(x.stores[d].hints) != 0 {
		t.Fatal("a hint for an owner that may be slow")
	}
	x.wait(100)
	x.ends(id, wire.OK)
	if x.hint(d, "k") != "v" {
		t.Fatal("no hint")
	}
}

func TestAFallbackThatGoesIsReplaced(t *testing.T) {
	x := sloppy(t)
	x.held[[2]int{a, d}] = true
	id := x.begin(a, plainSet("v"))
	x.down(d)
	x.ends(id, wire.OK)
	if x.hint(e, "k") != "v" {
		t.Fatal("no hint")
	}
}

// With fewer than R owners, a read merges the fallbacks' hints. They count toward no quorum.
func TestAReadWithTooFewOwnersSeesHints(t *testing.T) {
	x := sloppy(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.down(a)
	up := func(n int) {
		for i := range x.machines {
			if i != n && i != a && i != c {
				x.machines[i].Up(x.ids[n])
				x.machines[n].Up(x.ids[i])
			}
		}
	}
	up(b)
	if r := x.do(b, op("get")); string(r.Value) != "v" {
		t.Fatalf("%+v", r)
	}
	if x.machines[b].Stats.SloppyReads != 1 {
		t.Fatal("a read with one owner is a sloppy one")
	}
	x.expect(x.do(b, plainSet("w")), wire.OK)
	if r := x.do(b, op("siblings")); r.Int != 1 {
		t.Fatalf("%d siblings: the write at b had not seen the hint", r.Int)
	}
	x.inSync[b] = false
	x.expect(x.do(b, op("get")), wire.ClusterDown)
	x.inSync[b] = true
	x.machines[b].cfg.Strict = true
	x.expect(x.do(b, op("get")), wire.ClusterDown)
}

// A fallback that does not answer is not waited for longer than a hedge.
func TestHintsAreNotWaitedForLong(t *testing.T) {
	x := sloppy(t)
	x.held[[2]int{a, d}], x.held[[2]int{a, e}] = true, true
	id := x.begin(a, op("get"))
	if _, ok := x.done[id]; ok {
		t.Fatal("the fallbacks were not asked")
	}
	x.wait(10)
	x.ends(id, wire.OK)

	x = newClusterOf(t, 5)
	x.down(c)
	x.held[[2]int{a, b}], x.held[[2]int{a, d}], x.held[[2]int{a, e}] = true, true, true
	id = x.begin(a, op("get"))
	x.wait(8)
	x.down(b) // only now the fallbacks are asked
	x.wait(5)
	if _, ok := x.done[id]; ok {
		t.Fatal("the time to wait is that of the owners")
	}
	x.wait(5)
	x.ends(id, wire.OK)
}

// A flush needs owners: what it drops is joined from their clocks.
func TestAFlushNeedsOwners(t *testing.T) {
	x := sloppy(t)
	x.expect(x.do(a, wire.Op{Code: wire.OpFlush}), wire.NoReplicas)
}

func TestFallbacksAreForgottenWithTheirMap(t *testing.T) {
	x := sloppy(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	m := x.machines[a]
	if len(m.View.fallbacks) != 1 {
		t.Fatal("not kept")
	}
	m.Install(0, m.ring)
	if m.View.fallbacks != nil || len(m.View.fallbacksOf(ring.Partition(0))) != 2 {
		t.Fatal("kept for the next map")
	}
}

// A node that has just lost the other owners waits for a grace period before it treats them as down.
func TestOwnersThatWereJustLostAreWaitedFor(t *testing.T) {
	x := newClusterOf(t, 5)
	x.machines[a].Down(x.now, x.ids[b])
	x.machines[a].Down(x.now, x.ids[c])
	x.stores[b].rows["k"] = causal.Row{}.Add(causal.Version{
		Dot: causal.Dot{Actor: newActor(b), Seq: 1}, Kind: causal.KindString, HLC: 1, Payload: []byte("v"),
	})
	del := x.begin(a, op("del"))
	set := x.begin(a, wire.Op{Code: types.Named("set"), Key: []byte("other"), Args: [][]byte{nil}})
	x.wait(400)
	if len(x.done) != 0 || len(x.stores[d].hints) != 0 {
		t.Fatal("not waited for")
	}
	x.machines[a].Up(x.ids[b])
	x.wait(10)
	if r := x.done[del]; r.Int != 1 {
		t.Fatalf("DEL answers %+v", x.done)
	}
	x.ends(set, wire.OK)

	x.machines[a].Down(x.now, x.ids[b])
	set = x.begin(a, plainSet("w"))
	x.wait(500)
	x.ends(set, wire.OK)
	if len(x.stores[d].hints)+len(x.stores[e].hints) == 0 {
		t.Fatal("no hint")
	}
}
