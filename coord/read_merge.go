package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A node with a full disk keeps serving reads but stores nothing: it coordinates no write and accepts no copy. Its
// answers count toward R, but it does not count toward W. It catches up by incremental sync when it has space again.

// DiskFull is the error of a write that would reach W owners if their disks had room even for deletions. Nothing was
// written.
const DiskFull = "MISCONF the disks of this key's owners are full: writes are refused until disk space is freed; " +
	"reads still work"

// merge merges an answer into the local rows by the late-message rule. It returns stepWait if the round goes on.
func (r *reader) merge(p *operation, it *wire.Message) step {
	p.early, p.found.diverged = false, true
	if p.onlyCompares(r.store) && p.unchangedIn(it.Rows) {
		return stepWait
	}
	rep := r.replicaOf(p.op.Partition)
	// A replica that is not in sync may have outdated rows, and no answer would remove them; see View.serves.
	if rep == nil || !r.inSync(p.op.Partition) && !p.wrote() {
		return p.yield()
	}
	p.noteFlushes(it)
	in := rowsIn(it)
	own, err := r.eval.rowsOf(p)
	switch {
	case err != nil || own.len() != in.len():
		return p.finish(status(wire.ClusterDown))
	case p.found.overlay != nil || r.store.Full():
		return r.overlay(rep, p, own, it)
	}
	changed := false
	for i := range own.len() {
		ref, row := own.ref(p.op.Ref(), i), *own.at(i)
		if it.Has(wire.FlagFlushed) {
			row = r.responder.stageFlushed(ref, row, it.Clock)
		}
		merged := r.responder.stageMerge(rep, ref, row, *in.at(i))
		changed = changed || merged.Changed
		if g := p.group; g != nil && merged.Row.Empty() && rep.Clock.CoversVector(in.at(i).Vector) {
			g.collected = g.collected.Join(slices.Clone(in.at(i).Vector))
		}
	}
	r.responder.commit()
	if changed {
		r.Stats.ReadRepairs++
	}
	return stepWait
}

// overlay merges an answer without storing the result, which lasts as long as the operation. rows are those that the
// operation has used so far.
func (r *reader) overlay(rep *causal.Replica, p *operation, rows rowSet, it *wire.Message) step {
	in, changed := rowsIn(it), false
	for i := range rows.len() {
		stored, err := r.store.Row(rows.ref(p.op.Ref(), i))
		if err != nil {
			return p.finish(status(wire.ClusterDown))
		}
		a := rep.Admit(stored, *in.at(i))
		if a.TwoValues {
			r.Stats.TwoValues++
		}
		was := rows.at(i).Flat()
		row := p.found.withoutFlushed(causal.Merge(was, a.Row), it)
		changed = changed || !causal.Same(was, row)
		*rows.at(i) = detached(row)
	}
	if changed {
		r.setOverlay(p, rows)
	}
	return stepWait
}

// setOverlay makes the operation use unstored rows. The stored rows are no longer the ones that will be returned, so
// this node stops counting toward the quorum.
func (r *reader) setOverlay(p *operation, rows rowSet) {
	r.retains = true // the overlay points into the frame
	p.found.overlay, p.read.digest = &rows.one, rows.digest()
	if p.group != nil {
		p.group.overlay = rows.list
	}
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
	kept := slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool { return v.FlushedBy(dots) })
	if len(kept) < len(row.Versions) {
		row.Versions = kept
	}
	return row
}
