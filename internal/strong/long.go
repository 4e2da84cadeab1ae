package strong

import (
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// LongRun is one execution of an operation that is too long for a tick. Its database's queue waits meanwhile, and all
// earlier writes are applied, so the rows do not change. The driver calls Execute, normally on another goroutine, and
// then Machine.Ran.
type LongRun struct {
	Op *wire.Op // stays unchanged until Machine.Ran

	// These fields belong to the caller of Execute until Machine.Ran.
	space    types.Space
	rules    types.Rules
	reads    rowReads
	fault    error
	keys     keyspace
	panicked func(types.Code, any)

	// These fields are used only while the Machine is not.
	request        *request
	void           bool
	ended, stopped bool
}

// LongRunHost connects a LongRun to the goroutine that executes it; see coord.LongRunHost.
type LongRunHost interface {
	Exclusive(f func())
	Pause() error
}

func (e *evaluator) newLongRun(r *request) *LongRun {
	op := &r.ops[r.next]
	run := &LongRun{Op: op, request: r, rules: e.rules.Fork(e.last), panicked: e.cfg.Panicked}
	run.space.Rules = &run.rules
	e.begin(&run.space, op)
	run.keys, run.reads.now = e.keyspace(&run.reads), run.space.Now()
	return run
}

// Void reports whether the run's result will be discarded, so that the driver may stop the script. It must be called
// while the Machine is not in use.
func (r *LongRun) Void() bool { return r.void }

// Execute runs the operation with the given interpreter, and stores nothing. It may be called while the Machine is in
// use.
func (r *LongRun) Execute(scripts types.Scripts, host LongRunHost) {
	read := func(f func()) { // a void run sees no rows, because they may be gone
		host.Exclusive(func() {
			if !r.void {
				f()
			}
		})
	}
	r.reads.look = func(key []byte) (row causal.Row, err error) {
		read(func() {
			row, err = r.keys.store.Look(wire.Ref{Partition: r.keys.partition, Slot: ring.SlotOf(key), Key: key})
			row = detach(row)
		})
		return row, err
	}
	r.rules.Scripts, r.space.Row, r.space.Current = scripts, r.reads.row, true
	r.space.ShareTickets(host.Exclusive)
	r.space.Keyspace = types.SharedKeyspace{Keys: r.keys, Read: read, Pause: host.Pause}
	panicked := r.panicked
	if panicked != nil {
		panicked = func(code types.Code, cause any) { host.Exclusive(func() { r.panicked(code, cause) }) }
	}
	r.fault = causal.Try(func() {
		if !contain(panicked, r.Op.Code, func() { r.space.Run(r.Op.Code, r.Op.Key, r.Op.Args) }) {
			r.space.Abandon(errPanicked)
		}
	})
}

// adopt takes the outcome of a run that has ended.
func (e *evaluator) adopt(r *LongRun) wire.Result {
	res, fault := wire.Reply(r.space.Reply), r.fault
	if killed := r.stopped && res.Status != wire.OK; !killed && fault == nil && r.reads.err == nil {
		fault = causal.Try(func() { res = e.commitSpace(r.Op, &r.space) })
	}
	return e.conclude(&r.reads, res, fault)
}
