package sim

import (
	"slices"
	"testing"

	"shoal/internal/wire"
)

// newSloppy returns a history with three owners and one fallback. For some seconds the first owner can reach only the
// fallback, and has stored a hint there.
func newSloppy(t *testing.T) (h *history, f int) {
	h = newHistory(t, func(c *Config) {
		c.strict, c.members, c.hintMax, c.hintLate = false, 4, 1<<20, 500
	})
	for i := range h.nodes {
		if !slices.Contains(h.ownersOf(h.keys[0]), h.nodes[i]) {
			f = i
		}
	}
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.part(a, b, 1000)
	h.part(a, c, 1000)
	return h, f
}

func (h *history) holdsHint(at int) bool { return len(h.nodes[at].disk.live.hints()) > 0 }

// A hint is the only copy once its coordinator has lost the write. It reaches the running owners at once, and the
// coordinator when that restarts.
func TestAHintCountsAsACopy(t *testing.T) {
	h, f := newSloppy(t)
	a, b := h.owner(0), h.owner(1)
	h.do(a, opSet)
	h.crash(a, true)
	if h.nodes[a].disk.live[0].rows[h.keys[0]].Versions != nil || !h.holdsHint(f) {
		t.Fatal("the world is not as it should be")
	}
	h.heap.drop(evBoot)
	h.advance(h.now + 100)
	if r := h.do(b, opGet); !r.result.Found() {
		t.Fatal("the hint has not been handed over")
	}
	h.advance(h.now + 1100)
	h.bootAgain(h.nodes[a])
	for h.nodes[f].session[a] == 0 || h.nodes[a].session[f] == 0 {
		h.advance(h.now + 1)
	}
	h.advance(h.now + 60)
	if h.nodes[a].disk.live[0].rows[h.keys[0]].Versions == nil {
		t.Fatal("an owner that boots is told of hints at once")
	}
	h.advance(h.now + 3000)
	if !h.holdsHint(f) {
		t.Fatal("deleted, and nobody has synced")
	}
	for _, n := range h.nodes {
		n.disk.sync()
	}
	h.advance(h.now + 3000)
	h.holds()
	if h.holdsHint(f) {
		t.Fatal("all owners have it durably, and it is kept")
	}
}

// A hint is kept while one owner is cut off and cannot receive it, whatever the other owners have.
func TestAHintWaitsForTheLastOwner(t *testing.T) {
	h, f := newSloppy(t)
	a, c := h.owner(0), h.owner(2)
	h.do(a, opSet)
	h.part(f, c, 20_000)
	h.part(h.owner(1), c, 20_000)
	h.part(a, c, 20_000)
	for range 10 {
		h.advance(h.now + 1000)
		for _, n := range h.nodes {
			n.disk.sync()
		}
	}
	if !h.holdsHint(f) {
		t.Fatal("deleted without the third owner")
	}
	h.advance(h.now + 15_000)
	h.nodes[c].disk.sync()
	h.advance(h.now + 8000)
	h.holds()
	if h.holdsHint(f) {
		t.Fatal("kept for ever")
	}
}

// A hint is delivered long after its value was deleted and the tombstone was collected everywhere. It must count as a
// late message.
func TestAHintMayArriveAfterGarbageCollection(t *testing.T) {
	h, f := newSloppy(t)
	a := h.owner(0)
	late := 0
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, err := wire.DecodeFrame(frame)
		if err != nil {
			t.Fatal(err)
		}
		if from != f || !slices.ContainsFunc(msgs, func(msg wire.Message) bool { return msg.Kind == wire.MsgWrite }) {
			return false
		}
		late++
		h.push(event{
			at: h.now + 6000, kind: evFrame, node: to, peer: from, session: h.nodes[from].session[to], frame: frame,
		})
		return true
	}
	h.do(a, opSet)
	h.advance(h.now + 1500) // the owners reconnect and sync
	h.do(a, opDel)
	h.advance(h.now + 50)
	for _, n := range h.nodes {
		n.disk.sync()
	}
	h.collectAll()
	h.advance(h.now + 8000)
	h.holds()
	if late == 0 {
		t.Fatal("no hint was under way")
	}
	for _, n := range h.ownersOf(h.keys[0]) {
		if row := n.disk.live[0].rows[h.keys[0]]; !row.Empty() {
			t.Fatalf("node %d has taken a collected value back: %s", n.index, h.oracle.names(row))
		}
	}
	if h.holdsHint(f) {
		t.Fatal("kept for ever")
	}
}

// PERSIST removes the TTL of all older elements. One such element arrives from a hint after one owner has collected the
// PERSIST, and before the others have. The owners must agree on the element's expiry.
func TestAHintIsOlderThanAPersist(t *testing.T) { hintBesidePersist(t) }

func hintBesidePersist(t testing.TB) {
	h := newHistory(t, func(c *Config) {
		c.strict, c.members, c.hintMax, c.hintLate = false, 4, 1<<20, 500
		c.every, c.gcEvery = 100, 50
	})
	key := h.keys[0]
	a, b, c, f := h.owner(0), h.owner(1), h.owner(2), 0
	for i := range h.nodes {
		if !slices.Contains(h.ownersOf(key), h.nodes[i]) {
			f = i
		}
	}
	put := func(name string) {
		as := h.collectionAt(key)
		op := h.onCollection(as.add, key)
		h.finish(a, op.with(as.put(name, op.value)))
	}
	synced := func(ms int64) {
		for until := h.now + ms; h.now < until; h.advance(h.now + 100) {
			for _, n := range h.nodes {
				n.disk.sync()
			}
		}
	}
	put("old")
	expire := h.newOp(opExpire, key)
	expire.ttl = 1_000_000
	h.finish(a, expire)
	synced(3000)
	h.part(a, b, 600)
	h.part(a, c, 600)
	h.part(f, b, 12_000)
	h.part(f, c, 12_000)
	put("new") // here and in the hint
	h.part(f, a, 12_000)
	h.crash(a, true)
	h.heap.drop(evBoot)
	h.advance(h.now + 600)
	h.bootAgain(h.nodes[a])
	synced(1000)
	h.finish(b, h.newOp(opPersist, key))
	h.part(a, c, 15_000) // only the second owner knows that all have it
	synced(25_000)
	if !h.oracle.equal() {
		t.Fatalf("owners differ: %v, %v, %v", h.oracle.live(h.nodes[a], key), h.oracle.live(h.nodes[b], key),
			h.oracle.live(h.nodes[c], key))
	}
}

// A count exists only in a hint, because its coordinator has lost it. The key is deleted while the hint cannot be
// delivered. The tombstone must stay until then, because the count includes all earlier increments of its actor.
func TestAHintedIncrementDoesNotReviveADeletedCounter(t *testing.T) {
	h := newGCHistory(t, func(c *Config) {
		c.keys, c.counts, c.hedge = 1, true, 20
		c.wild, c.strict, c.members, c.hintMax, c.hintLate = false, false, 4, 1<<20, 500
	})
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	f := slices.IndexFunc(h.nodes, func(n *node) bool { return !slices.Contains(h.ownersOf(h.keys[0]), n) })
	add := func(by int64) {
		op := h.newOp(opIncrement, h.keys[0])
		op.by, op.value = by, ""
		h.finish(a, op)
	}
	add(100)
	h.advance(h.now + 50)
	h.syncAll()
	for _, other := range []int{b, c} {
		h.part(a, other, 2000)
		h.part(f, other, 10_000)
	}
	add(1)
	h.part(f, a, 10_000)
	h.crash(a, true)
	if !h.holdsHint(f) {
		t.Fatal("there is no hint")
	}
	h.advance(h.now + 5000)
	h.do(b, opDel)
	h.settles()
	if r := h.do(c, opGet); string(r.result.Value) != "1" {
		t.Fatalf("%q is left: 1 was added on top of 100 that were deleted", r.result.Value)
	}
}
