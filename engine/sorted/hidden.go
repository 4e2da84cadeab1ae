package sorted

import (
	"maps"
	"sync/atomic"

	"shoal/engine/format"
	"shoal/ring"
)

// Hidden is the set of partitions whose rows count as absent although Pebble may still have them. Load, Lookup, Read,
// Scan and ReadChunk honor it; iterators and snapshots do not. Only the store's caller may change it, and any goroutine
// may read it.
type Hidden struct {
	enabled    atomic.Bool
	partitions atomic.Pointer[map[ring.Partition]bool] // replaced, never changed
	ingests    *atomic.Int64                           // of the Store; a change voids the chunks
}

// Enable permits hiding. The data directory must have a format that releases without it refuse.
func (h *Hidden) Enable() { h.enabled.Store(true) }

// Enabled reports whether Enable has been called.
func (h *Hidden) Enabled() bool { return h.enabled.Load() }

// Has reports whether a partition's rows are hidden.
func (h *Hidden) Has(p ring.Partition) bool {
	set := h.partitions.Load()
	return set != nil && (*set)[p]
}

// Set hides a partition's rows, or shows them.
func (h *Hidden) Set(p ring.Partition, hidden bool) {
	if h.Has(p) == hidden { // a log may repeat thousands of flushes
		return
	}
	set := map[ring.Partition]bool{}
	if old := h.partitions.Load(); old != nil {
		maps.Copy(set, *old)
	}
	if hidden {
		set[p] = true
	} else {
		delete(set, p)
	}
	h.partitions.Store(&set)
	h.ingests.Add(1)
}

// hasName reports whether a name belongs to the rows of a hidden partition.
func (h *Hidden) hasName(name []byte) bool {
	return len(name) >= 3 && name[0] == format.SpaceData && h.Has(format.PartitionOf(name))
}
