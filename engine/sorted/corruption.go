package sorted

import (
	"maps"
	"slices"
	"sync/atomic"

	"shoal/engine/format"
	"shoal/ring"
)

// corruption records what was found unreadable. Any goroutine may count rows and blocks; only the store's caller may
// access the set of partitions.
type corruption struct {
	found atomic.Int64
	parts map[ring.Partition]bool
}

// Count counts one unreadable row or block. It is safe for concurrent use.
func (d *corruption) Count() { d.found.Add(1) }

// Total is how many were counted. Safe for concurrent use.
func (d *corruption) Total() int64 { return d.found.Load() }

// Note records the partition of an unreadable row or block. name is the row's name, or one near the block.
func (d *corruption) Note(name []byte) {
	if len(name) < 3 || name[0] != format.SpaceData {
		return
	}
	if d.parts == nil {
		d.parts = map[ring.Partition]bool{}
	}
	d.parts[format.PartitionOf(name)] = true
}

// Take returns the partitions that were noted since the last call, in order.
func (d *corruption) Take() []ring.Partition {
	if len(d.parts) == 0 {
		return nil
	}
	ps := slices.Sorted(maps.Keys(d.parts))
	d.parts = nil
	return ps
}
