package sim

import (
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Two owners need a full sync from the third, whose corrupt row prevents it. The row must come from the one that has
// the last write, whichever that is, and be it a deletion.
func TestACorruptRowIsRestoredFromOwnersInAFullSync(t *testing.T) {
	for _, code := range []types.Code{opSet, opDel} {
		for _, position := range []int{1, 2} {
			h := mover(t, func(c *Config) { c.members, c.compares, c.keys = 3, 300, 2 })
			a, stale, fresh := h.owner(0), h.owner(position), h.owner(3-position)
			h.do(a, opSet)
			h.syncAll()
			h.lose = func(from, to int, _ []byte) bool { return from == stale || to == stale }
			want := h.do(a, code).value
			h.corruptAt(a, h.keys[0])
			for _, at := range []int{stale, fresh} {
				h.nodes[at].FullSyncer.Behind(h.nodes[at].now(), 0, h.nodes[a].id)
			}
			h.lose = func(from, _ int, frame []byte) bool {
				return from == fresh && h.carries(frame, wire.MsgFullSynced)
			}
			h.until("the full sync of the owner with the last write ends", func() bool {
				return !h.nodes[fresh].FullSyncer.Syncing(0)
			})
			h.lose = nil
			h.until("the other full sync ends", func() bool { return !h.nodes[stale].FullSyncer.Syncing(0) })
			h.converge()
			if r := h.do(a, opGet).result; r.Found() != (code == opSet) || r.Found() && string(r.Value) != want {
				t.Errorf("after %s the key is %q", codeName(code), r.Value)
			}
			h.holds()
		}
	}
}

// corruptLastCopy writes the first key on some owners only, and corrupts it there.
func (h *history) corruptLastCopy(holders ...int) {
	h.lose = func(from, to int, _ []byte) bool {
		return slices.Contains(holders, from) != slices.Contains(holders, to)
	}
	h.do(holders[0], opSet)
	for _, at := range holders {
		h.corruptAt(at, h.keys[0])
	}
	h.advance(h.now + 100)
	h.lose = nil
}

// wantGivenUp checks that the first key is absent on all owners, and that their clocks agree.
func (h *history) wantGivenUp() {
	h.t.Helper()
	for _, n := range h.ownersOf(h.keys[0]) {
		d := n.disk.live[0]
		row := d.rows[h.keys[0]]
		if d.corrupted[h.keys[0]] || len(row.Versions) > 0 {
			h.t.Errorf("node %d holds %s, corrupt: %v", n.index, h.oracle.names(row), d.corrupted[h.keys[0]])
		}
		if !d.Clock.Equal(&h.nodes[h.owner(0)].disk.live[0].Clock) {
			h.t.Errorf("the sync of node %d is blocked", n.index)
		}
	}
}

// The other owners can never get that write, so a repair must not wait until they have it.
func TestACorruptRowWithTheLastCopyOfAWriteIsGivenUp(t *testing.T) {
	for copies := 1; copies <= 2; copies++ {
		h := mover(t, func(c *Config) { c.members, c.w, c.compares, c.keys = 3, copies, 300, 2 })
		h.corruptLastCopy([]int{h.owner(0), h.owner(1)}[:copies]...)
		h.advance(h.now + 5000)
		h.wantGivenUp()
		var reported []string
		for _, n := range h.nodes {
			reported = append(reported, n.Comparer.TakeLastResorts()...)
		}
		if !slices.Equal(slices.Compact(reported), h.keys[:1]) {
			t.Errorf("with %d copies, the reported keys are %q", copies, reported)
		}
	}
}

// A member that is no owner may hold the write as a hint.
func TestARescueWaitsForAllMembers(t *testing.T) {
	h := mover(t, func(c *Config) { c.start, c.w, c.compares, c.keys = 4, 1, 300, 2 })
	a := h.owner(0)
	other := slices.IndexFunc(h.nodes, func(n *node) bool { return !slices.Contains(h.ownersOf(h.keys[0]), n) })
	h.part(a, other, 6000)
	h.corruptLastCopy(a)
	h.advance(h.now + 3000)
	if !h.corrupted(h.keys[0]) {
		t.Fatal("the row was replaced while a member was disconnected")
	}
	h.advance(h.now + 10_000)
	h.wantGivenUp()
}

// Each owner has the last copy of a write to the key, and can read none, so each refuses the others' rescues.
func TestAKeyWithADifferentCorruptWriteOnEachOwnerIsGivenUp(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.r, c.w, c.compares, c.keys = 3, 1, 1, 300, 2 })
	h.writeAloneAndCorrupt(h.keys[0], h.keys[0], h.keys[0])
	h.advance(h.now + 5000)
	h.wantGivenUp()
}

// Each owner lacks a write that it cannot accept, so none has all that the other two have in common.
func TestThreeRescuesDoNotWaitForEachOther(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.r, c.w, c.compares, c.keys = 3, 1, 1, 300, 3 })
	h.writeAloneAndCorrupt(h.keys...)
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgFetched) }
	var values []string
	for i, key := range h.keys {
		h.separate(1500, i) // so that the key's coordinator can read its row
		h.advance(h.now + 1000)
		values = append(values, h.doKey((i+1)%3, opSet, key).value)
		h.advance(h.now + 2000)
	}
	h.lose = nil
	h.advance(h.now + 8000)
	for i, key := range h.keys {
		if r := h.doKey(i, opGet, key).result; h.corrupted(key) || string(r.Value) != values[i] {
			t.Errorf("%s is %q instead of %q, corrupt: %v", key, r.Value, values[i], h.corrupted(key))
		}
	}
}

// writeAloneAndCorrupt lets each node write one of the keys while it is cut off, and corrupts its row.
func (h *history) writeAloneAndCorrupt(keys ...string) {
	for at := range keys {
		h.part(at, (at+1)%len(keys), 1500)
	}
	h.advance(h.now + 100)
	for at, key := range keys {
		h.doKey(at, opSet, key)
		h.corruptAt(at, key)
	}
}

// The learner has finished its full sync, so only its incremental sync meets the corrupt row.
func TestAClusterOfOneGrowsAlthoughALateWriteIsCorrupt(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 1 })
	h.nodes[1].Mover.PauseUntil(1 << 60)
	h.joins(0, 1)
	h.advance(h.now + 1000)
	h.corruptLastCopy(0)
	h.advance(h.now + 5000)
	if h.corrupted(h.keys[0]) || !h.nodes[1].disk.live[0].Clock.Covers(&h.nodes[0].disk.live[0].Clock) {
		t.Error("the learner's sync is blocked")
	}
}
