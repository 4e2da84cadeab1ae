package coord

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Owners of a large collection that is being written to differ most of the time, by a few writes that are on their way.
// If they told each other their rows for that, each read would hold up two nodes, which would then differ by more. So
// a read is answered, and written back, by reference (causal.Row.Reference). Who lacks something of a reference
// puts it off and pulls the differences (Parts). Only where that does not bring them the operation goes on in full.

// references is rows as they travel briefly.
func references(rows []wire.KeyRow) []wire.KeyRow { return largeAs(rows, causal.Row.Reference) }

// refers reports whether an item has a reference.
func refers(it *wire.Item) bool {
	return it.Row.IsReference() || slices.ContainsFunc(it.Rows, func(r wire.KeyRow) bool { return r.Row.IsReference() })
}

// bare reports whether an item has references and no rows.
func bare(it *wire.Item) bool {
	isRow := func(r wire.KeyRow) bool { return !r.Row.IsReference() && !r.Row.Empty() }
	return refers(it) && !slices.ContainsFunc(it.Rows, isRow)
}

// mayRefer reports whether a question may be answered by reference. Not for a while after elements were dropped here by
// a flush that has not come itself yet: no vector tells that they are gone.
func (r *responder) mayRefer(question *wire.Item) bool {
	return question.Has(wire.FlagSummary) && r.now >= r.stripped
}

// unreferred is a dot that a reference of an item names, that this node's row lacks, and that a pull may bring.
func (x *Parts) unreferred(rep *causal.Replica, p ring.Partition, it *wire.Item) (_ causal.Dot, some bool) {
	rows := it.Rows
	if len(rows) == 0 {
		rows = []wire.KeyRow{{Slot: it.Slot, Key: it.Key, Row: it.Row}}
	}
	if reader := x.m.waiting.find(it.ID); it.Kind == wire.ItemRow && reader != nil {
		rows[0].Slot, rows[0].Key = reader.op.Slot, reader.op.Key
	} else if it.Kind == wire.ItemRow {
		return causal.Dot{}, false
	}
	for i := range rows {
		if !rows[i].Row.IsReference() {
			continue
		}
		own, err := x.m.store.Look(rows[i].In(p))
		for _, d := range rows[i].Row.Vector {
			if err == nil && !own.Vector.Covers(d) && !rep.Clock.Contains(d) {
				return d, true
			}
		}
	}
	return causal.Dot{}, false
}

// brief reports whether the operation's questions, and what it writes back, may be answered and sent by reference.
func (p *pending) brief() bool {
	return !p.inFull && (p.phase == phaseRead || p.phase == phaseWriteBack)
}

// resolves reports whether this node's rows have all that the references of an answer stand for.
func (e *Evaluator) resolves(p *pending, it *wire.Item) bool {
	has := func(key []byte, in causal.Row) bool {
		if !in.IsReference() {
			return true
		}
		row, err := e.store.Look(p.op.Ref().Beside(key))
		return err == nil && row.Resolves(in)
	}
	if !refers(it) {
		return true
	}
	if e.replicaOf(p.op.Partition) == nil {
		return false
	}
	if p.group == nil {
		return has(p.op.Key, it.Row)
	}
	for i := range min(len(it.Rows), len(p.group.keys)) {
		if !has(p.group.keys[i].Key, it.Rows[i].Row) {
			return false
		}
	}
	return true
}

// pullsFor is how long, ms, a pull is waited for before all of a large collection is asked for.
func (c *Config) pullsFor() int64 { return c.Timeout / 4 }

// usuallyHeavy is from how many elements on a collection holds up both nodes for milliseconds when all of it travels.
// If each operation that waits for a slow pull asked for that, they would stand still for as long as clients come.
const usuallyHeavy = 4096

func (c *Config) isHeavy(row causal.Row) bool {
	return row.Large() && row.Elements.Versions() >= cmp.Or(c.HeavyFrom, usuallyHeavy)
}

// weight is the flag of the copies that the operation sends of a row, or of those of its group.
func (p *pending) weight(c *Config, row causal.Row) wire.Flags {
	switch {
	case !p.brief():
		return 0
	case p.group != nil:
		return c.weight(row, p.group.copies)
	}
	return c.weight(row, nil)
}

// weight is the flag of an item that refers to a row, or to several.
func (c *Config) weight(row causal.Row, rows []wire.KeyRow) wire.Flags {
	if c.isHeavy(row) || slices.ContainsFunc(rows, func(r wire.KeyRow) bool { return c.isHeavy(r.Row) }) {
		return wire.FlagHeavy
	}
	return 0
}
