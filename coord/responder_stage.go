package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The rows of a message are stored atomically, and one of them may be a reason to refuse all. So each row is merged and
// staged first, and the message ends with commit or unstage.

// stagedRow is the arguments of a Store.Put.
type stagedRow struct {
	ref   wire.Ref
	row   causal.Row
	fresh []causal.Dot
}

// stage keeps the result of a merge for commit, unless the store has it already.
func (r *responder) stage(ref wire.Ref, a *causal.Admitted) {
	if a.Changed || len(a.Fresh) > 0 {
		r.staged = append(r.staged, stagedRow{ref, a.Row, a.Fresh})
	}
}

// commit stores the staged rows atomically.
func (r *responder) commit() {
	if len(r.staged) > 1 {
		r.store.Together(r.putStaged) // this allocates
	} else {
		r.putStaged()
	}
	r.unstage()
}

func (r *responder) putStaged() {
	for i := range r.staged {
		s := &r.staged[i]
		r.store.Put(s.ref, s.row, s.fresh)
	}
}

// maxStaged bounds the capacity that is kept after a large transaction.
const maxStaged = 64

// unstage drops the staged rows.
func (r *responder) unstage() {
	clear(r.staged)
	if r.staged = r.staged[:0]; cap(r.staged) > maxStaged {
		r.staged = nil
	}
}

// stageMerge merges an incoming row into the local one by the late-message rule.
func (r *responder) stageMerge(rep *causal.Replica, ref wire.Ref, row, in causal.Row) causal.Admitted {
	if in.IsSummary() { // the caller has checked that row resolves it
		return causal.Admitted{Row: row}
	}
	a := rep.Admit(row, in)
	if a.TwoValues {
		r.Stats.TwoValues++
	}
	r.stage(ref, &a)
	return a
}

// leavesToSync reports whether an incoming row must not be merged now. A replica that is not in sync may come from an
// old copy of its data directory, and only a sync shows which of its rows are outdated.
func (r *responder) leavesToSync(p ring.Partition, row, in causal.Row) bool {
	return !r.inSync(p) && row.AltersUnseen(in)
}

// stageVote accepts a row of an actor's conditional write if nothing in the local row is concurrent with it, and
// reports whether it did. This node's own proposal for the key is concurrent with it.
func (r *responder) stageVote(rep *causal.Replica, ref wire.Ref, actor causal.Actor, row, in causal.Row) bool {
	if r.proposals.holds(ref.Key) {
		return false
	}
	if continues(row.Vector, in.Vector, actor) {
		r.stageMerge(rep, ref, row, in)
		return true
	}
	a, ok := rep.FastForward(row, in, r.expiredForAll(ref.Key))
	if ok {
		r.stage(ref, &a)
	}
	return ok
}

// continues reports whether a row descends from a proposed one by later writes of the proposing actor alone. Those
// writes have overtaken the proposal on the connection, and are no rivals: the actor made them on top of it.
func continues(row, proposed causal.Vector, actor causal.Actor) bool {
	rival := func(d causal.Dot) bool { return d.Actor != actor && !proposed.Covers(d) }
	return row.Of(actor) > proposed.Of(actor) && row.CoversAll(proposed) && !slices.ContainsFunc(row.Dots(), rival)
}

// stageFlushed removes from a local row what flushes removed on another owner. The flushes themselves arrive by sync.
func (r *responder) stageFlushed(ref wire.Ref, row causal.Row, flushed *causal.Clock) causal.Row {
	large := row.HasTrees()
	if large && r.store.Replica(ref.Partition).Flushed.Covers(flushed) {
		return row
	}
	row = row.Flat()
	left := without(row, flushed)
	if len(left.Versions) < len(row.Versions) {
		if large && len(left.Versions) > 0 {
			r.inFullUntil = r.now + deltaTTL
		}
		r.staged = append(r.staged, stagedRow{ref: ref, row: left})
	}
	return left
}
