package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
)

// byImporter reports whether an operation is the importer's, on a database under import.
func byImporter(l *local, op *wire.Op) bool { return op.Importer && l.imports.HasKey(op.Key) }

// expiryTime is the time by which an operation judges expiry, when the wall clock shows now.
func expiryTime(l *local, now int64, op *wire.Op) int64 {
	if byImporter(l, op) {
		return types.BeforeAllDeadlines
	}
	return now
}

// refusesFlush reports whether a flush would drop keys of a database under import, and is not the importer's.
func refusesFlush(l *local, op *wire.Op) bool {
	return l.imports != 0 && !op.Importer && l.imports&l.ring.DatabasesIn(op.Partition) != 0
}

// StillWrites reports whether a write that reached this node no later than the given time is still in progress.
func (m *Machine) StillWrites(then int64) bool {
	for p := range m.ops.all {
		if p.origin.arrived <= then && p.op.Code.Write() {
			return true
		}
	}
	return false
}
