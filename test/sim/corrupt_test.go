package sim

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// corruptAt makes a node's row of a key unreadable.
func (h *history) corruptAt(at int, key string) {
	h.trace("CORRUPT key %s on node %d", key, at)
	h.nodes[at].disk.do(change{kind: changeCorrupt, key: key})
	h.nodes[at].disk.sync()
}

// With W=3, a value survives two corrupt rows. Two owners that cannot read their rows must not tell each other that the
// key is absent, or their next write would delete the third owner's value.
func TestTwoCorruptRowsDoNotOutvoteTheThird(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.w, c.compares, c.keys = 3, 300, 2 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	key := h.keys[0]
	written := h.do(a, opSet)
	h.syncAll()
	h.part(a, c, 3000)
	h.part(b, c, 3000)
	h.corruptAt(a, key)
	h.corruptAt(b, key)
	h.advance(h.now + 2000) // a and b compare
	for _, at := range []int{a, b} {
		if d := h.nodes[at].disk.live[0]; !d.corrupted[key] {
			t.Fatalf("node %d holds %s", at, h.oracle.names(d.rows[key]))
		}
	}
	h.advance(h.now + 5000)
	h.holds()
	for _, at := range []int{a, b, c} {
		if r := h.do(at, opGet); string(r.result.Value) != written.value {
			t.Fatalf("node %d shows %q", at, r.result.Value)
		}
	}
}

// Each of three owners has a corrupt row of a different key, and cannot merge the others' writes to it. A comparison
// requires the other owner to have only the writes to that key. Otherwise the three would wait for each other forever.
func TestThreeCorruptRowsDoNotWaitForEachOther(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.compares, c.keys, c.every = 300, 3, 300 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	for _, key := range h.keys {
		h.doKey(a, opSet, key)
	}
	h.advance(h.now + 400)
	h.syncAll()
	for i, at := range []int{a, b, c} {
		h.lost(at, wire.MsgFetched)
		h.corruptAt(at, h.keys[i])
	}
	h.crash(a, false)
	h.heap.drop(evBoot)
	h.advance(h.now + 1300)
	values := []string{h.doKey(b, opSet, h.keys[0]).value} // on b and c
	h.bootAgain(h.nodes[a])
	h.advance(h.now + 1000)
	values = append(values, h.doKey(a, opSet, h.keys[1]).value) // on a and c
	values = append(values, h.doKey(a, opSet, h.keys[2]).value) // on a and b
	h.advance(h.now + 500)
	h.lose = nil
	h.advance(h.now + 8000)
	h.converge()
	for i, key := range h.keys {
		for _, at := range []int{a, b, c} {
			if h.nodes[at].disk.live[0].corrupted[key] {
				t.Fatalf("%s is corrupt on node %d", key, at)
			}
		}
		if r := h.doKey(c, opGet, key); string(r.result.Value) != values[i] {
			t.Fatalf("%s is %q instead of %q", key, r.result.Value, values[i])
		}
	}
	h.holds()
}

// The remaining node has since written to another key and trimmed its log. It therefore cannot tell that the other node
// has all writes to the key whose row is corrupt.
func TestTheLastNodeRestoresACorruptRowFromTheLastCopy(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start, c.gcEvery = 2, 2, 100 })
	b, x := h.owner(0), h.owner(1)
	h.do(b, opSet)
	h.advance(h.now + 500)
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
	h.nodes[b].disk.do(change{kind: changeCorrupt, key: h.keys[0]})
	h.syncAll()
	h.leaving(b, x)
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	for range 2 { // a comparison gives the other node the second dot, but never the first
		h.ask(b, opSet, h.keys[1])
	}
	h.syncAll()
	h.until("its log is trimmed", func() bool { return h.nodes[b].disk.Logged(0) == 0 })
	if !h.corrupted(h.keys[0]) {
		t.Fatal("the row was mended while both were owners")
	}
	h.lose = nil
	h.until("it has left", func() bool { return h.gone(x) })
	if r := h.do(b, opGet); !r.result.Found() {
		t.Fatal("the last copy went with who left")
	}
}

// The remaining node cannot read the row of a key that the other node does not have. The key must become usable again.
func TestTheLastNodeDropsACorruptRowThatNoNodeHas(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
	h.nodes[b].disk.do(change{kind: changeCorrupt, key: h.keys[0]})
	h.nodes[b].disk.sync()
	h.leaving(b, x)
	h.advance(h.now + 4000)
	h.lose = nil
	h.until("it has left", func() bool { return h.gone(x) })
	h.do(b, opSet)
}

// Two owners leave in turn, and a key is written in between. The remaining node cannot read that row, and is first
// compared with the owner that left first.
func TestTheLastNodeRestoresACorruptRowFromTheLatestFormerOwner(t *testing.T) {
	for _, code := range []types.Code{opSet, opDel} {
		h := mover(t, func(c *Config) { compared(c); c.members, c.start, c.gcEvery = 3, 3, 100 })
		b, last, first := h.owner(0), h.owner(1), h.owner(2)
		h.do(b, opSet)
		h.advance(h.now + 500)
		h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
		h.leaving(b, first)
		h.until("two are left", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 2 })
		h.advance(h.now + 200)
		want := h.do(b, code).value
		h.corruptAt(b, h.keys[0])
		h.leaving(b, last)
		h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
		for range 2 {
			h.ask(b, opSet, h.keys[1])
		}
		h.syncAll()
		h.advance(h.now + 2000)
		h.lose = func(_, to int, frame []byte) bool { return to == last && h.carries(frame, wire.MsgHashed) }
		h.advance(h.now + 4000)
		h.lose = nil
		h.until("both have left", func() bool { return h.gone(first) && h.gone(last) })
		if r := h.do(b, opGet).result; r.Found() != (code == opSet) || r.Found() && string(r.Value) != want {
			t.Errorf("after %s the key is %q", codeName(code), r.Value)
		}
		h.holds()
	}
}

// The remaining node has written since, so the source of its full sync is permanently behind.
func TestACorruptRowDoesNotBlockTheFullSyncOfASoleOwner(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	written := h.do(b, opSet)
	// A row that is corrupted after the comparison has no second copy, like one that is corrupted after the leave.
	h.lose = func(_, to int, frame []byte) bool { return to == x && h.carries(frame, wire.MsgHashed) }
	h.leaving(b, x)
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	for range 2 {
		h.ask(b, opSet, h.keys[1])
	}
	h.corruptAt(b, h.keys[0])
	h.lose = nil
	h.nodes[b].FullSyncer.Behind(h.nodes[b].now(), 0, 0)
	h.until("it acts again, and the other has left", func() bool { return h.acts(b) && h.gone(x) })
	if r := h.do(b, opGet); string(r.result.Value) != written.value {
		t.Fatalf("the key is %q", r.result.Value)
	}
}

// A former owner regains its position before it was compared. It cannot take a full sync from the sole owner, which has
// a corrupt row. A new node, which lacks that row, requests its full sync first.
func TestASoleOwnerRestoresACorruptRowFromAFormerOwner(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 3, 2 })
	b, x := h.owner(0), h.owner(1)
	written := h.do(b, opSet)
	h.advance(h.now + 500)
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
	h.leaving(b, x)
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	h.corruptAt(b, h.keys[0])
	h.lose = func(from, _ int, frame []byte) bool {
		return h.carries(frame, wire.MsgHashed) || from == x && h.carries(frame, wire.MsgFetched)
	}
	h.becomes(b, x, ring.Staying)
	h.until("it is called back", func() bool { return h.nodes[x].disk.ring.Assigned(0, h.nodes[x].id) })
	h.nodes[x].FullSyncer.Behind(h.nodes[x].now(), 0, 0)
	h.joins(b, 2)
	h.advance(h.now + 2000)
	if !h.corrupted(h.keys[0]) {
		t.Fatal("the row was mended by a newcomer's nothing")
	}
	h.lose = nil
	h.until("all three act", func() bool { return h.acts(x) && h.acts(2) })
	if r := h.do(2, opGet); string(r.result.Value) != written.value {
		t.Fatalf("the key is %q", r.result.Value)
	}
}

// In a cluster of one node, a corrupt row has no other copy. The other keys must still be replicated.
func TestAClusterOfOneWithACorruptRowGrows(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 1 })
	sound := h.doKey(0, opSet, h.keys[1])
	h.corruptAt(0, h.keys[0])
	h.joins(0, 1)
	h.until("the newcomer acts", func() bool { return h.acts(1) })
	if keys := h.nodes[0].Comparer.TakeLastResorts(); len(keys) != 1 || keys[0] != h.keys[0] {
		t.Errorf("the operator is told of %q", keys)
	}
	if r := h.doKey(1, opGet, h.keys[1]); string(r.result.Value) != sound.value {
		t.Errorf("the other key is %q", r.result.Value)
	}
	h.do(1, opSet)
}

// When the row is corrupted, one learner has finished its full sync but is not promoted yet. Another learner has no
// data.
func TestASoleOwnerAsksAllFormerOwnersBeforeDroppingAKey(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 3, 1 })
	written := h.do(0, opSet)
	h.nodes[1].Mover.PauseUntil(1 << 60)
	h.joins(0, 1)
	h.advance(h.now + 1000)
	h.corruptAt(0, h.keys[0])
	h.lose = func(from, _ int, frame []byte) bool { return from == 1 && h.carries(frame, wire.MsgFetched) }
	h.joins(0, 2)
	h.advance(h.now + 5000)
	h.lose = nil
	h.until("the row is repaired", func() bool { return !h.nodes[0].disk.live[0].corrupted[h.keys[0]] })
	if r := h.do(0, opGet); string(r.result.Value) != written.value {
		t.Fatalf("the key is %q", r.result.Value)
	}
}
