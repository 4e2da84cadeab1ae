package sim

import (
	"testing"

	"shoal/internal/wire"
)

// Other owners coordinated while the first owner's clock was off, and one copy has not reached it. After its clock is
// corrected, its next write must not become a sibling of theirs, because nothing was concurrent.
func TestANodeWithACorrectedClockOverwritesMissedWrites(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.wild = true }) // a frame is lost and its connection stays
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.setClock(h.nodes[a], hour)
	h.advance(h.now + noticed + 50)
	if !h.nodes[a].Clock.Skewed() {
		t.Fatal("the node has not found out")
	}
	h.lost(a, wire.MsgWrite)
	h.do(c, opSet)
	h.lose = nil
	if at := h.actors[h.facts(1).dot.Actor].node; at != b {
		t.Fatalf("node %d has coordinated", at)
	}
	h.setClock(h.nodes[a], 0)
	h.advance(h.now + noticed + 50)
	h.do(a, opSet)
	if r := h.do(b, opVGet); len(r.siblings) != 1 {
		t.Fatalf("not one version: %d", len(r.siblings))
	}
}

// facts returns the n-th fact.
func (h *history) facts(n int) *fact { return h.oracle.facts[n] }

// Until a node has compared its clock, it coordinates with it: first with an HLC that is an hour ahead, then with one
// that is an hour behind. The later write still replaces the earlier one everywhere.
func TestALaterWriteWinsWhateverItsClock(t *testing.T) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	for _, drift := range []int64{hour, -hour, 0, -hour, hour} {
		h.setClock(h.nodes[a], drift)
		h.heap.drop(evJudge)
		first := h.do(a, opSet)
		if f := h.oracle.facts[len(h.oracle.facts)-1]; f.op != first || h.actors[f.dot.Actor].node != a {
			t.Fatal("another node has coordinated")
		}
		h.do(a, opDel)
		for _, at := range []int{a, b, c} {
			if r := h.do(at, opGet); r.result.Found() {
				t.Fatalf("node %d shows %q after it was deleted", at, r.result.Value)
			}
		}
		last := h.do(b, opSet)
		for _, at := range []int{a, b, c} {
			if r := h.do(at, opVGet); len(r.siblings) != 1 || string(r.siblings[0].Value) != last.value {
				t.Fatalf("node %d shows %v", at, r.siblings)
			}
		}
	}
}

// A node whose clock is an hour behind does not know that a string has expired, and correctly keeps it. It must collect
// the row once its clock is right, although the other owners never send it again.
func TestANodeWithACorrectedClockCollectsExpiredRows(t *testing.T) {
	h := newGCHistory(t, func(c *Config) { c.keys, c.expiry, c.jumps = 1, true, 1 })
	a, c := h.owner(0), h.owner(2)
	key := h.keys[0]
	h.do(a, opSet)
	expire := h.newOp(opExpire, key)
	expire.ttl = 3000
	h.finish(a, expire)
	h.setClock(h.nodes[c], -hour)
	for range 30 {
		h.syncAll()
		h.advance(h.now + 200)
	}
	h.holds()
	if len(h.nodes[a].disk.live[0].rows) != 0 || len(h.nodes[c].disk.live[0].rows) != 1 {
		t.Fatal("collected by another clock than the right one")
	}
	if what := h.oracle.heldBack(h.now + epochMs); what != "" {
		t.Fatal(what)
	}
	h.setClock(h.nodes[c], 0)
	h.settles()
	if h.rows() != 0 {
		t.Fatal("it is kept for ever")
	}
}

// A member that is cut off cannot verify its clock, and collects nothing by it. When it reconnects, it stops
// coordinating.
func TestAnIsolatedNodeDoesNotCollectByItsClock(t *testing.T) {
	h := newGCHistory(t, func(c *Config) { c.keys, c.expiry, c.judges = 1, true, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	op := h.newOp(opExpire, h.keys[0])
	op.ttl = 1_000_000
	h.finish(a, op)
	h.collectAll()
	h.part(c, a, 5000)
	h.part(c, b, 5000)
	h.advance(h.now + 1500)
	h.setClock(h.nodes[c], hour)
	h.advance(h.now + 3000)
	h.holds()
	if h.nodes[c].Clock.Skewed() || h.rows() != 3 {
		t.Fatalf("alone: off: %v, %d rows", h.nodes[c].Clock.Skewed(), h.rows())
	}
	h.advance(h.now + 2000)
	h.holds()
	if !h.nodes[c].Clock.Skewed() || h.nodes[a].Clock.Skewed() {
		t.Fatal("the members have not found out whose clock is off")
	}
}

// A member without a map knows no other members, but must not count itself as a majority.
func TestANodeThatStartsWithAWrongClockDoesNotCollectByIt(t *testing.T) {
	h := newGCHistory(t, func(c *Config) { c.keys, c.expiry, c.judges = 1, true, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	op := h.newOp(opSet, h.keys[0])
	op.ttl = 1_000_000
	h.finish(a, op)
	h.collectAll()
	h.part(c, a, 5000)
	h.part(c, b, 5000)
	h.stop(h.nodes[c], nil)
	h.setClock(h.nodes[c], hour)
	h.bootAgain(h.nodes[c])
	h.advance(h.now + 2000)
	h.holds()
	if h.rows() != 3 {
		t.Fatalf("%d rows", h.rows())
	}
}

// The first frame after a jump of its sender's clock is a large one. Its deadline uses the new time.
func TestALargeWriteIsForwardedRightAfterAJump(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.bulk, c.wild = true, true })
	a, c := h.owner(0), h.owner(2)
	op := h.newOp(opSet, h.keys[0])
	for op.id%3 != 0 { // see padded
		op = h.newOp(opSet, h.keys[0])
	}
	op.value = h.padded(op)
	h.lose = func(from, to int, frame []byte) bool { return from == c && to == a && !h.cfg.large(frame) }
	h.setClock(h.nodes[c], -hour)
	h.finish(c, op)
}
