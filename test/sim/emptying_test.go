package sim

import (
	"testing"

	"shoal/internal/wire"
)

// fillOwners gives the owners of the only partition these levels, in their order.
func (h *history) fillOwners(levels ...wire.DiskSpace) {
	for i, level := range levels {
		h.setShort(h.nodes[h.owner(i)], level)
	}
	h.advance(h.now + 1000)
}

// bytesAt returns the size of the values that a node stores.
func (h *history) bytesAt(at int) (n int) {
	r := h.nodes[at].disk.live[0]
	for _, row := range r.rows {
		n += r.View(row).Bytes()
	}
	return n
}

// However the disks have filled, all nodes agree on whether data may be added, and deletions reach every replica.
func TestFullDisksTakeDeletions(t *testing.T) {
	const ample, low, scarce, removals = wire.SpaceAmple, wire.SpaceLow, wire.SpaceScarce, wire.SpaceForRemovals
	for _, x := range []struct {
		levels   []wire.DiskSpace
		shortage wire.DiskSpace
	}{
		{[]wire.DiskSpace{low, ample, ample}, ample},
		{[]wire.DiskSpace{scarce, ample, ample}, ample},
		{[]wire.DiskSpace{low, low, ample}, low},
		{[]wire.DiskSpace{low, low, low}, low},
		{[]wire.DiskSpace{removals, low, low}, low},
		{[]wire.DiskSpace{scarce, scarce, ample}, scarce},
		{[]wire.DiskSpace{scarce, scarce, scarce}, scarce},
	} {
		h := newHistory(t, func(c *Config) { c.keys, c.every, c.fulls = 3, 100, true })
		for _, key := range h.keys {
			h.doKey(h.owner(0), opSet, key)
		}
		h.fillOwners(x.levels...)
		for _, n := range h.nodes {
			if got := n.Disks.Shortage(n.disk.ring.OwnersOf(0), false); got != x.shortage {
				t.Fatalf("%v: node %d finds the shortage %d", x.levels, n.index, got)
			}
		}
		for i, key := range h.keys {
			h.doKey(h.owner(i), opDel, key)
		}
		h.advance(h.now + 3000)
		for at := range h.nodes {
			if left := h.bytesAt(at); left > 0 {
				t.Fatalf("%v: node %d keeps %d bytes", x.levels, at, left)
			}
		}
		h.holds()
	}
}

// A node that has missed writes gets past them to the removals, without marking the skipped dots as processed.
func TestAFullNodeSkipsWritesAndStoresRemovals(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.keys, c.every, c.entries, c.fulls = 4, 100, 1, true })
	full, other := h.owner(0), h.owner(1)
	h.doKey(other, opSet, h.keys[0])
	h.fillOwners(wire.SpaceForRemovals)
	for _, key := range h.keys[1:] {
		h.doKey(other, opSet, key)
	}
	h.doKey(other, opDel, h.keys[0])
	h.advance(h.now + 3000)
	if left := h.bytesAt(full); left > 0 {
		t.Fatalf("the full node holds %d bytes", left)
	}
	h.fillOwners(wire.SpaceAmple)
	h.advance(h.now + 3000)
	for _, key := range h.keys {
		if !h.oracle.keyEqual(key) {
			t.Fatalf("the node has room again, and lacks %q", key)
		}
	}

	h.fillOwners(wire.SpaceForRemovals)
	h.do(other, wire.OpFlush)
	h.advance(h.now + 3000)
	if left := h.bytesAt(full); left > 0 {
		t.Fatalf("the full node holds %d bytes after a flush", left)
	}
	h.holds()
}
