package coord

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/wire"
)

// longRun is the coordinator's side of a runner.LongRun. Its fields are used only while the Machine is not.
type longRun struct {
	*local
	run      *runner.LongRun
	finished func(now int64, r *longRun, stopped bool)

	id     uint64        // of the operation
	last   causal.Dot    // the replica's newest dot when the run began
	rows   []wire.KeyRow // that the run has loaded, in the order of its Space's keys
	skipTo causal.Dot    // the dot that its writes follow, if it has settled them
	stale  bool          // the replica has changed in a way that voids the run
	err    error         // a row is corrupt
	exit   step          // how the operation goes on if it no longer wants the result; stepWait: it does
	ended  bool
}

// newLongRun prepares a run of an operation at the wall-clock time now.
func (e *Evaluator) newLongRun(now int64, p *operation) *longRun {
	snapshot := e.snapshot(now, p.op)
	snapshot.Clock = new(snapshot.Clock.Clone())
	r := &longRun{local: e.local, id: p.id, last: snapshot.Last}
	r.run = e.runner.NewLongRun(p.op, p.op.Slot, snapshot, r)
	r.run.Space.Current, r.run.Space.Keyspace = p.group.current, e.keyspace(now, p.op, new(replicaKeys))
	return r
}

func (r *longRun) Ref(key []byte) wire.Ref { return r.run.Op.Ref().WithKey(key) }

func (r *longRun) Void() bool { return r.stale || r.err != nil || r.exit != stepWait }

func (r *longRun) MayRead() bool {
	r.stale = r.stale || !r.sameActor()
	return !r.Void()
}

func (r *longRun) Load(ref wire.Ref) (_ causal.Row, ok bool) {
	row, err := r.store.Look(ref)
	r.err = err
	// The run numbers its writes from r.last on, and could not tell them from a write that got past the slot lock.
	r.stale = row.Vector.Covers(causal.Dot{Actor: r.last.Actor, Seq: r.last.Seq + 1})
	if r.Void() {
		return causal.Row{}, false
	}
	row = detached(row)
	r.rows = append(r.rows, wire.KeyRow{Slot: ref.Slot, Key: ref.Key, Row: row})
	return row, true
}

func (r *longRun) Finished(now int64, stopped bool) {
	r.err = cmp.Or(r.run.Fault, r.err)
	r.finished(now, r, stopped)
}

// sameActor reports whether the replica still exists, and has the actor ID under which the run writes.
func (r *longRun) sameActor() bool {
	rep := r.replicaOf(r.run.Op.Partition)
	return rep != nil && rep.ActorID == r.last.Actor
}

// keys returns the keys that the run has touched.
func (r *longRun) keys() []wire.KeyRow {
	keys := slices.Clone(r.rows)
	for i := range keys {
		keys[i].Row = causal.Row{}
	}
	return keys
}

// adopt makes an ended run the runner's outcome, as evaluate would, and reports whether it could. The run must have
// seen the rows as they are now. g.keys must be the run's keys, and the replica must still have the run's actor ID.
func (e *Evaluator) adopt(r *longRun, g *group) (ok bool, err error) {
	for i := range r.rows {
		row, err := e.rowAt(r.run.Op, g, i)
		if err != nil || !stillValid(r.rows[i].Row, row, r.run.Space.Now()) {
			return false, err
		}
	}
	if r.skipTo.Seq != 0 && !e.skipDots(r.run.Op, r.skipTo) {
		return false, nil
	}
	e.runner.Adopt(r.run)
	e.runner.Space.Rebase(e.snapshot(0, r.run.Op).Last, e.hlc)
	return true, nil
}

// stillValid reports whether a row that was loaded at the wall-clock time then can stand for the current one. Garbage
// collection may have removed what was already dead, but nothing else may have changed.
func stillValid(loaded, current causal.Row, then int64) bool {
	return causal.Same(loaded, current) ||
		loaded.Vector.CoversAll(current.Vector) && loaded.LiveDigest(then) == current.LiveDigest(then)
}
