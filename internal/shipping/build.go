package shipping

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// NewEntry builds the entry that stores a flat row over another, for a store that has no log of its own.
func NewEntry(ref wire.Ref, replaced, row causal.Row, dots []causal.Dot) Entry {
	name := format.AppendRow(nil, ref)
	put := format.AppendNamed(nil, format.EntryPut, name, dots)
	return Entry{Bytes: format.AppendBlock(put, format.Sealed(name, row)), Base: BaseOfRow(name, replaced)}
}

// BaseOfRow is BaseOf for a flat row with a name.
func BaseOfRow(name []byte, row causal.Row) uint64 {
	if row.Empty() {
		return 0
	}
	return BaseOf(format.Sealed(name, row))
}
