package runner

import (
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// LongRun is one execution of an operation that is too long for a tick, such as a slow script. A state machine emits it
// in Effects.LongRuns. The driver calls Execute, normally on another goroutine, and then Finish in a tick.
type LongRun struct {
	Op *wire.Op // stays unchanged until Finish

	// These fields belong to the caller of Execute until Finish.
	Space types.Space // the outcome
	Fault error       // of a page that has ended the run
	rules types.Rules

	replica  Replica
	panicked func(types.Code, any)
}

// Replica is a state machine's side of a LongRun. Unless noted, its methods are called while the machine is not in use.
type Replica interface {
	// Ref returns where a key is stored. It may be called at any time.
	Ref(key []byte) wire.Ref
	// Void reports whether the run's result will be discarded.
	Void() bool
	// MayRead reports whether the replica is still the one on which the run began. If not, the run becomes void.
	MayRead() bool
	// Load returns a row that stays valid after the tick. If it cannot, the run's result is not used.
	Load(ref wire.Ref) (row causal.Row, ok bool)
	// Prepare does what it can outside the tick to store the outcome. It is called while the machine may be in use.
	Prepare(outcome *types.Space, host Host)
	// Finished is called by LongRun.Finish.
	Finished(now int64, stopped bool)
}

// Host connects a LongRun to the goroutine that executes it.
type Host interface {
	// Exclusive calls f while the state machine is not in use.
	Exclusive(f func())
	// Prefetch is called before a row is read. It may wait for the disk.
	Prefetch(ref wire.Ref)
	// Pause lets the node work for a moment. It returns an error if the script must end.
	Pause() error
}

// NewLongRun prepares a run on the keys of a slot. The snapshot must stay valid after the tick. The caller sets
// Space.Current and Space.Keyspace.
func (r *Runner) NewLongRun(op *wire.Op, slot ring.Slot, snapshot types.Snapshot, replica Replica) *LongRun {
	run := &LongRun{Op: op, rules: r.Rules.Fork(snapshot.Last), replica: replica, panicked: r.cfg.Panicked}
	run.Space.Rules = &run.rules
	run.Space.Begin(slot, snapshot)
	run.Space.HeavyFrom = r.cfg.HeavyFrom
	return run
}

// Execute runs the operation with the given interpreter, and stores nothing. It may be called while the state machine
// is in use.
func (r *LongRun) Execute(scripts types.Scripts, host Host) {
	r.rules.Scripts = scripts
	r.share(host)
	var panicked func(types.Code, any)
	if r.panicked != nil {
		panicked = func(code types.Code, cause any) {
			host.Exclusive(func() { r.panicked(code, cause) })
		}
	}
	run := func() {
		r.Space.Run(r.Op.Code, r.Op.Key, r.Op.Args)
		r.replica.Prepare(&r.Space, host)
	}
	r.Fault = causal.Try(func() { contain(panicked, r.Op.Code, run, r.Space.Abandon) })
}

// share makes the run read its replica only through the host.
func (r *LongRun) share(host Host) {
	read := func(f func()) {
		host.Exclusive(func() {
			if r.replica.MayRead() {
				f()
			}
		})
	}
	r.Space.ShareTickets(host.Exclusive)
	r.Space.Row = func(key []byte) (row causal.Row, ok bool) {
		ref := r.replica.Ref(key)
		host.Prefetch(ref)
		read(func() { row, ok = r.replica.Load(ref) })
		return row, ok
	}
	// Keys that repair adds meanwhile may be missed, like those of any concurrent write.
	if keys := r.Space.Keyspace; keys != nil {
		r.Space.Keyspace = types.SharedKeyspace{Keys: keys, Pause: host.Pause, Read: read}
	}
}

// Void reports whether the run's result will be discarded, so that the driver may stop the script. It must be called
// while the state machine is not in use.
func (r *LongRun) Void() bool { return r.replica.Void() }

// Finish reports that Execute has returned. stopped says that a script was killed or has exceeded its limits.
func (r *LongRun) Finish(now int64, stopped bool) { r.replica.Finished(now, stopped) }

// Adopt makes the outcome of a finished run the Runner's own, as if RunGroup had produced it.
func (r *Runner) Adopt(run *LongRun) {
	r.Space = run.Space
	r.Space.Rules = r.Rules
}
