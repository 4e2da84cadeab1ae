package sim

import (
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
