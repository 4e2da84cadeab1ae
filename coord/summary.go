package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// The owners of a large collection under writes usually differ by a few writes in transit. Exchanging full state for
// that would stall two nodes on every read, after which they would differ by more. So reads and write-backs exchange
// row summaries (causal.Row.Summary). A node that lacks part of a summary buffers it and runs an incremental sync
// (see CausalBuffer). The operation falls back to full state only if that does not help.

// hasSummary reports whether a message has a row summary.
func hasSummary(it *wire.Message) bool {
	return it.Row.IsSummary() || slices.ContainsFunc(it.Rows, func(r wire.KeyRow) bool { return r.Row.IsSummary() })
}

// onlySummaries reports whether a message has summaries and no rows.
func onlySummaries(it *wire.Message) bool {
	isRow := func(r wire.KeyRow) bool { return !r.Row.IsSummary() && !r.Row.Empty() }
	return hasSummary(it) && !slices.ContainsFunc(it.Rows, isRow)
}

// maySummarize reports whether a request may be answered with summaries. It may not for a while after stageFlushed has
// removed elements, because no vector shows that they are gone.
func (r *responder) maySummarize(request *wire.Message) bool {
	return request.Has(wire.FlagSummary) && r.now >= r.inFullUntil
}

// summarizes reports whether the operation exchanges summaries in its current phase.
func (p *operation) summarizes() bool {
	return !p.found.needFull && (p.phase == phaseRead || p.phase == phaseWriteBack)
}

// outgoing is rows as the operation sends them in its current phase.
func (p *operation) outgoing(rows rowSet) rowSet {
	if p.summarizes() {
		return rows.mapLarge(causal.Row.Summary)
	}
	return rows
}

// resolves reports whether the local rows have everything that the summaries in an answer describe.
func (e *Evaluator) resolves(p *operation, it *wire.Message) bool {
	has := func(key []byte, in causal.Row) bool {
		if !in.IsSummary() {
			return true
		}
		row, err := e.store.Look(p.op.Ref().WithKey(key))
		return err == nil && row.Resolves(in)
	}
	switch {
	case !hasSummary(it):
		return true
	case e.replicaOf(p.op.Partition) == nil:
		return false
	case p.group == nil:
		return has(p.op.Key, it.Row)
	}
	for i := range min(len(it.Rows), len(p.group.keys)) {
		if !has(p.group.keys[i].Key, it.Rows[i].Row) {
			return false
		}
	}
	return true
}

// syncWait is how many ms to wait for an incremental sync before asking for the full state of a large collection.
func (c *Config) syncWait() int64 { return c.Timeout / 4 }

// isHeavy reports whether sending a collection or string in full is costly. If every operation that waits for a slow
// sync asked for that, the nodes would do little else as long as clients come.
func (c *Config) isHeavy(row causal.Row) bool {
	return c.HeavyFrom.Heavy(row) || row.HasTrees() && row.Bytes() >= causal.HeavyBytes
}

// heavyFlag is FlagHeavy if the operation sends a summary of a heavy collection.
func (p *operation) heavyFlag(c *Config, rows rowSet) wire.Flags {
	if p.summarizes() && rows.some(c.isHeavy) {
		return wire.FlagHeavy
	}
	return 0
}
