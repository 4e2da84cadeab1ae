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
