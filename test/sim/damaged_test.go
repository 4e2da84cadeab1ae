package sim

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// damageAt makes a node's row of a key unreadable.
func (h *history) damageAt(at int, key string) {
	h.trace("DAMAGE key %s on node %d", key, at)
	h.nodes[at].disk.do(change{kind: changeDamage, key: key})
	h.nodes[at].disk.sync()
}

// With W=3 a value survives two damaged rows: two owners that both cannot read theirs must not tell each other that
// there is nothing, or what they write next deletes the third one.
func TestTwoCorruptRowsDoNotOutvoteTheThird(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.w, c.compares, c.keys = 3, 300, 2 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	key := h.keys[0]
	written := h.do(a, opSet)
	h.syncAll()
	h.part(a, c, 3000)
	h.part(b, c, 3000)
	h.damageAt(a, key)
	h.damageAt(b, key)
	h.advance(h.now + 2000) // a and b compare
	for _, at := range []int{a, b} {
		if d := h.nodes[at].disk.live[0]; !d.damaged[key] {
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

// Each of three owners has one damaged row, of another key, and cannot take in what the others write to it. What a
// comparison asks of the other owner is only what was written to the key itself, or they would wait for each other for
// ever.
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
		h.damageAt(at, h.keys[i])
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
	h.rest()
	for i, key := range h.keys {
		for _, at := range []int{a, b, c} {
			if h.nodes[at].disk.live[0].damaged[key] {
				t.Fatalf("%s is damaged on node %d", key, at)
			}
		}
		if r := h.doKey(c, opGet, key); string(r.result.Value) != values[i] {
			t.Fatalf("%s is %q instead of %q", key, r.result.Value, values[i])
		}
	}
	h.holds()
}

// Who stays alone has written to another key since, and trimmed its log: it cannot tell any more that the other one has
// all of the key whose row is damaged.
func TestTheLastNodeRestoresACorruptRowFromTheLastCopy(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start, c.reapEvery = 2, 2, 100 })
	b, x := h.owner(0), h.owner(1)
	h.do(b, opSet)
	h.advance(h.now + 500)
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
	h.nodes[b].disk.do(change{kind: changeDamage, key: h.keys[0]})
	h.syncAll()
	h.leaving(b, x)
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	for range 2 { // a comparison brings the other one the second dot, and never the first
		h.ask(b, opSet, h.keys[1])
	}
	h.syncAll()
	h.until("its log is trimmed", func() bool { return h.nodes[b].disk.Logged(0) == 0 })
	if !h.damaged(h.keys[0]) {
		t.Fatal("the row was mended while both were owners")
	}
	h.lose = nil
	h.until("it has left", func() bool { return h.gone(x) })
	if r := h.do(b, opGet); !r.result.Found() {
		t.Fatal("the last copy went with who left")
	}
}

// Who stays alone cannot read the row of a key of which the other has nothing any more. The key must be of use again.
func TestTheLastNodeDropsACorruptRowThatNoNodeHas(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
	h.nodes[b].disk.do(change{kind: changeDamage, key: h.keys[0]})
	h.nodes[b].disk.sync()
	h.leaving(b, x)
	h.advance(h.now + 4000)
	h.lose = nil
	h.until("it has left", func() bool { return h.gone(x) })
	h.do(b, opSet)
}

// Two owners leave, one after the other, and in between a key is written. Who stays cannot read that row, and is
// compared first with the one that left first.
func TestTheLastNodeRestoresACorruptRowFromTheLatestFormerOwner(t *testing.T) {
	for _, code := range []types.Code{opSet, opDel} {
		h := mover(t, func(c *Config) { compared(c); c.members, c.start, c.reapEvery = 3, 3, 100 })
		b, last, first := h.owner(0), h.owner(1), h.owner(2)
		h.do(b, opSet)
		h.advance(h.now + 500)
		h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
		h.leaving(b, first)
		h.until("two are left", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 2 })
		h.advance(h.now + 200)
		want := h.do(b, code).value
		h.damageAt(b, h.keys[0])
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

// Who stays alone has written since, so that the one that it is filled from is behind for good.
func TestACorruptRowDoesNotBlockTheFullSyncOfASoleOwner(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	written := h.do(b, opSet)
	h.leaving(b, x)
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	for range 2 {
		h.ask(b, opSet, h.keys[1])
	}
	h.damageAt(b, h.keys[0])
	h.nodes[b].FullSyncer.Behind(h.nodes[b].now(), 0, 0)
	h.until("it acts again, and the other has left", func() bool { return h.acts(b) && h.gone(x) })
	if r := h.do(b, opGet); string(r.result.Value) != written.value {
		t.Fatalf("the key is %q", r.result.Value)
	}
}

// Who gave up its place is called back before it was compared, and cannot be filled from the only owner: that one has a
// damaged row. A newcomer, which has no such row, asks to be filled first.
func TestASoleOwnerRestoresACorruptRowFromAFormerOwner(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 3, 2 })
	b, x := h.owner(0), h.owner(1)
	written := h.do(b, opSet)
	h.advance(h.now + 500)
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
	h.leaving(b, x)
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	h.damageAt(b, h.keys[0])
	h.lose = func(from, _ int, frame []byte) bool {
		return h.carries(frame, wire.MsgHashed) || from == x && h.carries(frame, wire.MsgFetched)
	}
	h.becomes(b, x, ring.Staying)
	h.until("it is called back", func() bool { return h.nodes[x].disk.ring.Assigned(0, h.nodes[x].id) })
	h.nodes[x].FullSyncer.Behind(h.nodes[x].now(), 0, 0)
	h.joins(b, 2)
	h.advance(h.now + 2000)
	if !h.damaged(h.keys[0]) {
		t.Fatal("the row was mended by a newcomer's nothing")
	}
	h.lose = nil
	h.until("all three act", func() bool { return h.acts(x) && h.acts(2) })
	if r := h.do(2, opGet); string(r.result.Value) != written.value {
		t.Fatalf("the key is %q", r.result.Value)
	}
}

// Nobody has a copy of what is damaged on a cluster of one. The other keys must get their copies all the same.
func TestAClusterOfOneWithACorruptRowGrows(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 1 })
	sound := h.doKey(0, opSet, h.keys[1])
	h.damageAt(0, h.keys[0])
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

// One guest has been filled, and has not taken its place yet, when the row is damaged. Another one has nothing.
func TestASoleOwnerAsksAllFormerOwnersBeforeDroppingAKey(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 3, 1 })
	written := h.do(0, opSet)
	h.nodes[1].Mover.PauseUntil(1 << 60)
	h.joins(0, 1)
	h.advance(h.now + 1000)
	h.damageAt(0, h.keys[0])
	h.lose = func(from, _ int, frame []byte) bool { return from == 1 && h.carries(frame, wire.MsgFetched) }
	h.joins(0, 2)
	h.advance(h.now + 5000)
	h.lose = nil
	h.until("the row is mended", func() bool { return !h.nodes[0].disk.live[0].damaged[h.keys[0]] })
	if r := h.do(0, opGet); string(r.result.Value) != written.value {
		t.Fatalf("the key is %q", r.result.Value)
	}
}
