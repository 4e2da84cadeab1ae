package coord

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// A database that is not merging keeps its keys in a Raft group. Its merging rows are the source or the target of a
// switch, or wait to be deleted, and only the current attempt at that switch may change them.

const (
	errSwitching  = "a database is switching between merging and strong: see STRONG STATUS"
	errSuperseded = "the attempt to switch the database has been superseded"
)

// modeRefusal returns why the modes of the databases forbid an operation, or "".
func modeRefusal(l *local, op *wire.Op) string {
	if l.strong == 0 && op.Side == wire.AnySide {
		return ""
	}
	if op.Code == wire.OpFlush {
		for _, db := range (l.strong & l.ring.DatabasesIn(op.Partition)).List() {
			if l.modes[db].Mode.Switching() {
				return errSwitching
			}
		}
	}
	switch db, ok := op.Database(); {
	case !ok:
	case op.Side != wire.MergingSide && l.strong.Has(db):
		return errSwitching
	case op.Superseded(l.modes[db]):
		return errSuperseded
	}
	return ""
}

// missedSwitch reports whether a client's operation that is about to end ran on rows that had been copied already. A
// switch waits for the writes of all members, so that takes a node that went back to an old ring map with its disk.
func missedSwitch(l *local, op *wire.Op) bool {
	if l.strong == 0 || op.Side != wire.AnySide {
		return false
	}
	db, ok := op.Database()
	return ok && l.strong.Has(db) && l.modes[db].Mode != ring.BecomingStrong
}
