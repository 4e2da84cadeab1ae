package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// LongRun is one execution of a long-running script, or of a transaction that contains one. The Machine emits it in
// Effects.LongRuns. The driver calls Execute, normally on another goroutine, and then LongRunner.Ran.
type LongRun struct {
	Op *wire.Op // stays unchanged until LongRunner.Ran
	// Prefetch, if the driver sets it, is called by Execute before it reads a row. It may wait for the disk.
	Prefetch func(wire.Ref)

	// These fields belong to the caller of Execute until LongRunner.Ran.
	space  types.Space
	rules  types.Rules
	rows   []wire.KeyRow // that the run has loaded, in the order of the Space's keys
	skipTo causal.Dot    // the dot that its writes follow, if it has settled them

	// These fields are used only while the Machine is not.
	*local
	id    uint64     // of the operation
	last  causal.Dot // the replica's newest dot when the run began
	stale bool       // the replica has changed in a way that voids the run
	err   error      // a row is corrupt
	exit  step       // how the operation goes on if it no longer wants the result; stepWait: it does
	ended bool
}

// newLongRun prepares a run of an operation at the wall-clock time now.
func (e *Evaluator) newLongRun(now int64, p *operation) *LongRun {
	snapshot := e.snapshot(now, p.op)
	snapshot.Clock = new(snapshot.Clock.Clone())
	r := &LongRun{Op: p.op, rules: e.space.Rules.Fork(snapshot.Last), local: e.local, id: p.id, last: snapshot.Last}
	r.space.Rules = &r.rules
	r.space.Begin(p.op.Slot, snapshot)
	r.space.HeavyFrom = e.cfg.HeavyFrom
	r.space.Current, r.space.Keyspace = p.group.current, e.keyspace(now, p.op, new(replicaKeys))
	return r
}

// LongRunHost connects a LongRun to the goroutine that executes it.
type LongRunHost interface {
	// Exclusive calls f while the Machine is not in use.
	Exclusive(f func())
	// Pause lets the node work for a moment. It returns an error if the script must end.
	Pause() error
}

// Execute runs the operation with the given interpreter, and stores nothing. It may be called while the Machine is in
// use.
func (r *LongRun) Execute(scripts types.Scripts, host LongRunHost) {
	if r.cfg.Panicked != nil {
		defer func() {
			if cause := recover(); cause != nil {
				host.Exclusive(func() { r.cfg.Panicked(r.Op.Code, cause) })
				r.space.Abandon(errPanicked)
			}
		}()
	}
	r.rules.Scripts = scripts
	r.space.ShareTickets(host.Exclusive)
	r.space.Row = func(key []byte) (row causal.Row, ok bool) {
		if r.Prefetch != nil {
			r.Prefetch(r.Op.Ref().WithKey(key))
		}
		host.Exclusive(func() { row, ok = r.load(key) })
		if ok {
			r.rows = append(r.rows, wire.KeyRow{Slot: r.Op.Slot, Key: key, Row: row})
		}
		return row, ok
	}
	if keys := r.space.Keyspace; keys != nil {
		r.space.Keyspace = r.sharedKeys(keys, host)
	}
	err := causal.Try(func() {
		r.space.Run(r.Op.Code, r.Op.Key, r.Op.Args)
		r.settle(host)
	})
	if err != nil {
		host.Exclusive(func() { r.err = err })
		r.space.Abandon(err.Error())
	}
}

// sharedKeys returns the types.Keyspace of a LongRun. Keys that repair adds meanwhile may be missed, like those of any
// concurrent write.
func (r *LongRun) sharedKeys(keys types.Keyspace, host LongRunHost) types.Keyspace {
	return types.SharedKeyspace{Keys: keys, Pause: host.Pause, Read: func(f func()) {
		host.Exclusive(func() {
			if r.mayRead() {
				f()
			}
		})
	}}
}

// Void reports whether the run's result will be discarded, so that the driver may stop the script. It must be called
// while the Machine is not in use.
func (r *LongRun) Void() bool { return r.stale || r.err != nil || r.exit != stepWait }

// mayRead reports whether the run may read the replica. If not, the run is void.
func (r *LongRun) mayRead() bool {
	r.stale = r.stale || !r.sameActor()
	return !r.Void()
}

// load returns a row that stays valid after the tick.
func (r *LongRun) load(key []byte) (_ causal.Row, ok bool) {
	if !r.mayRead() {
		return causal.Row{}, false
	}
	row, err := r.store.Look(r.Op.Ref().WithKey(key))
	r.err = err
	// The run numbers its writes from r.last on, and could not tell them from a write that got past the slot lock.
	r.stale = row.Vector.Covers(causal.Dot{Actor: r.last.Actor, Seq: r.last.Seq + 1})
	return detached(row), !r.Void()
}

// sameActor reports whether the replica still exists, and has the actor ID under which the run writes.
func (r *LongRun) sameActor() bool {
	rep := r.replicaOf(r.Op.Partition)
	return rep != nil && rep.ActorID == r.last.Actor
}

// keys returns the keys that the run has touched.
func (r *LongRun) keys() []wire.KeyRow {
	keys := slices.Clone(r.rows)
	for i := range keys {
		keys[i].Row = causal.Row{}
	}
	return keys
}

// adopt makes an ended run the outcome in e.space, as evaluate would, and reports whether it could. The run must have
// seen the rows as they are now. g.keys must be the run's keys, and the replica must still have the run's actor ID.
func (e *Evaluator) adopt(r *LongRun, g *group) (ok bool, err error) {
	for i := range r.rows {
		row, err := e.rowAt(r.Op, g, i)
		if err != nil || !stillValid(r.rows[i].Row, row, r.space.Now()) {
			return false, err
		}
	}
	if r.skipTo.Seq != 0 && !e.skipDots(r.Op, r.skipTo) {
		return false, nil
	}
	rules := e.space.Rules
	e.space = r.space
	e.space.Rules = rules
	e.space.Rebase(e.snapshot(0, r.Op).Last, e.hlc)
	return true, nil
}

// stillValid reports whether a row that was loaded at the wall-clock time then can stand for the current one. Garbage
// collection may have removed what was already dead, but nothing else may have changed.
func stillValid(loaded, current causal.Row, then int64) bool {
	return causal.Same(loaded, current) ||
		loaded.Vector.CoversAll(current.Vector) && loaded.LiveDigest(then) == current.LiveDigest(then)
}
