package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A node with a full disk keeps serving reads but stores nothing: it coordinates no write and accepts no copy. Its
// answers count toward R, but it does not count toward W. It catches up by incremental sync when it has space again.

// DiskFull is the error of a write that would reach W owners if their disks had space. Nothing was written.
const DiskFull = "MISCONF the disks of this key's owners are full: writes are refused until disk space is freed; " +
	"reads still work"

// merge merges an answer into the local rows by the late-message rule. It returns stepWait if the round goes on.
func (r *reader) merge(p *operation, it *wire.Message) step {
	p.early, p.found.diverged = false, true
	if p.onlyCompares(r.store) && p.unchangedIn(it.Rows) {
		return stepWait
	}
	rep := r.replicaOf(p.op.Partition)
	if rep == nil {
		return p.yield()
	}
	if p.group != nil {
		return r.mergeGroup(rep, p, it)
	}
	switch own, err := r.store.Look(p.op.Ref()); {
	case err != nil:
		return p.finish(status(wire.ClusterDown))
	case p.found.overlay != nil || r.store.Full():
		r.overlayRow(rep, p, own, it)
	case r.repair(rep, p.op.Ref(), own, it.Row, it):
		r.Stats.ReadRepairs++
	}
	return stepWait
}

// mergeGroup is merge for several keys, which are stored atomically.
func (r *reader) mergeGroup(rep *causal.Replica, p *operation, it *wire.Message) step {
	if len(it.Rows) != len(p.group.keys) {
		return p.finish(status(wire.ClusterDown))
	}
	rows, err := r.eval.rowsOf(p)
	if err != nil {
		return p.finish(status(wire.ClusterDown))
	}
	own := rows.list
	if p.found.overlay != nil || r.store.Full() {
		r.overlayRows(rep, p, own, it)
		return stepWait
	}
	changed := false
	r.store.Together(func() {
		for i := range own {
			changed = r.repair(rep, p.op.Ref().WithKey(own[i].Key), own[i].Row, it.Rows[i].Row, it) || changed
		}
	})
	if changed {
		r.Stats.ReadRepairs++
	}
	return stepWait
}

// repair stores the merge of a local row with the row in from an answer, and reports whether that changed it.
func (r *reader) repair(rep *causal.Replica, ref wire.Ref, own, in causal.Row, answer *wire.Message) bool {
	if answer.Has(wire.FlagFlushed) {
		own = r.responder.applyFlushed(ref, own, answer.Clock)
	}
	return r.responder.admit(rep, ref, own, in).Changed
}

// overlayRow merges an answer without storing the result, which lasts as long as the operation.
func (r *reader) overlayRow(rep *causal.Replica, p *operation, own causal.Row, it *wire.Message) {
	was := own.Flat()
	row := p.found.withoutFlushed(was, it)
	a := rep.Admit(row, it.Row)
	if a.TwoValues {
		r.Stats.TwoValues++
	}
	if a.Changed {
		row = a.Row
	}
	if p.found.overlay != nil {
		was = *p.found.overlay
		row = p.found.withoutFlushed(causal.Merge(was, row), it)
	}
	if !causal.Same(was, row) {
		p.read.digest = row.Digest()
		r.setOverlay(p, detached(row))
	}
}

// overlayRows is overlayRow for several keys. rows are those that the operation has used so far.
func (r *reader) overlayRows(rep *causal.Replica, p *operation, rows []wire.KeyRow, it *wire.Message) {
	overlay, before := make([]causal.Row, len(rows)), rowList(rows).digest()
	for i := range rows {
		own, err := r.store.Row(p.op.Ref().WithKey(rows[i].Key))
		if err != nil {
			own = causal.Row{}
		}
		overlay[i] = detached(p.found.withoutFlushed(causal.Merge(rows[i].Row, rep.Admit(own, it.Rows[i].Row).Row), it))
		rows[i].Row = overlay[i]
	}
	if p.read.digest = rowList(rows).digest(); p.read.digest != before {
		p.group.overlay = overlay
		r.setOverlay(p, causal.Row{})
	}
}

// setOverlay makes the operation use an unstored row. The stored row is no longer the one that will be returned, so
// this node stops counting toward the quorum.
func (r *reader) setOverlay(p *operation, row causal.Row) {
	r.retains = true // the overlay points into the frame
	p.found.overlay = &row
	p.read.answered.drop(p.self)
	p.read.inSync.drop(p.self)
}

// withoutFlushed is a row without what flushes removed at any owner that has answered. An owner that answers later may
// not know of those flushes.
func (f *findings) withoutFlushed(row causal.Row, it *wire.Message) causal.Row {
	if it.Has(wire.FlagFlushed) {
		f.flushed.Union(it.Clock)
	}
	if f.flushed.IsZero() {
		return row
	}
	return without(row, &f.flushed)
}

// without is a row without the versions whose dots are in a clock.
func without(row causal.Row, dots *causal.Clock) causal.Row {
	row = row.Flat()
	kept := slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool { return dots.Contains(v.Dot) })
	if len(kept) < len(row.Versions) {
		row.Versions = kept
	}
	return row
}
