package coord

import (
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
)

// rowSet is the rows of an operation or a message. The row of a single key is inline, so it needs no allocation. The
// methods never modify list, which an outgoing message may point to.
type rowSet struct {
	one   causal.Row    // unless multi
	list  []wire.KeyRow // if multi; it may be empty
	multi bool
	entry *shipping.Entry // that has stored one, until it is first sent; see local.justStored
}

func oneRow(row causal.Row) rowSet      { return rowSet{one: row} }
func rowList(list []wire.KeyRow) rowSet { return rowSet{list: list, multi: true} }

// rowsIn is the rows in a copy or in an answer to a read request.
func rowsIn(it *wire.Message) rowSet {
	return rowSet{one: it.Row, list: it.Rows, multi: it.Kind == wire.MsgRowAll || it.Kind == wire.MsgWriteAll}
}

func (s *rowSet) len() int {
	if !s.multi {
		return 1
	}
	return len(s.list)
}

// at is the i-th row.
func (s *rowSet) at(i int) *causal.Row {
	if !s.multi {
		return &s.one
	}
	return &s.list[i].Row
}

// ref names the i-th row, given the Ref of the operation or the message.
func (s *rowSet) ref(base wire.Ref, i int) wire.Ref {
	if !s.multi {
		return base
	}
	return s.list[i].In(base.Partition)
}

// clone returns a set whose rows can be replaced through at.
func (s rowSet) clone() rowSet {
	s.list = slices.Clone(s.list)
	return s
}

func (s rowSet) digest() uint64 {
	if !s.multi {
		return s.one.Digest()
	}
	b := make([]byte, 0, 8*len(s.list))
	for i := range s.list {
		b = binary.BigEndian.AppendUint64(b, s.list[i].Row.Digest())
	}
	return xxhash.Sum64(b)
}

// size is roughly the encoded size in bytes.
func (s rowSet) size() int {
	if !s.multi {
		return s.one.Size()
	}
	it := wire.Message{Rows: s.list}
	return it.RowSize()
}

// some reports whether f is true for any row.
func (s rowSet) some(f func(causal.Row) bool) bool {
	if !s.multi {
		return f(s.one)
	}
	return slices.ContainsFunc(s.list, func(r wire.KeyRow) bool { return f(r.Row) })
}

// mapLarge converts the large collections and strings.
func (s rowSet) mapLarge(convert func(causal.Row) causal.Row) rowSet {
	if !s.some(causal.Row.HasTrees) {
		return s
	}
	s = s.clone()
	for i := range s.len() {
		if row := s.at(i); row.HasTrees() {
			*row = convert(*row)
		}
	}
	return s
}

// wireForm is a row as it is sent to other owners: a delta where possible. For a vote the delta must determine the
// whole resulting row. A heavy collection is flattened later, outside the tick.
func wireForm(row causal.Row, vote bool, heavy causal.HeavyFrom) (_ causal.Row, delta bool) {
	if !row.HasTrees() {
		return row, false
	}
	toDelta := row.ToDelta
	if vote {
		toDelta = row.ToDeltaOrNothing
	}
	if d, ok := toDelta(); ok {
		return d, true
	}
	return heavy.FlatIfLight(row), false
}

// rowsOf is the current rows of all of an operation's keys. The caller may replace them through at.
func (e *Evaluator) rowsOf(p *operation) (rowSet, error) {
	switch {
	case p.group != nil:
		return e.groupRows(p, true)
	case p.found.overlay != nil:
		return oneRow(*p.found.overlay), nil
	}
	row, err := e.store.Look(p.op.Ref())
	return oneRow(row), err
}

// rowsToSend is what a write round sends to one more node; see attempt.rows.
func (e *Evaluator) rowsToSend(p *operation) (rowSet, error) {
	switch a := &p.attempt; {
	case a.conditional || a.delta:
		return a.rows, nil
	case p.group != nil && p.phase == phaseWrite:
		return e.groupRows(p, false)
	}
	return e.rowsOf(p)
}
