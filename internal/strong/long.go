package strong

import (
	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// longRun is the leader's side of a runner.LongRun. Its database's queue waits meanwhile, and all earlier writes are
// applied, so the rows do not change. Its fields are used only while the Machine is not.
type longRun struct {
	*env
	run       *runner.LongRun
	request   *request
	partition ring.Partition
	reads     rowReads

	void           bool // the leadership has ended, and the rows may be gone
	ended, stopped bool
}

func (e *evaluator) newLongRun(x *request) *longRun {
	op := &x.ops[x.next]
	r := &longRun{env: e.env, request: x, partition: e.disk.rows()}
	r.run = e.runner.NewLongRun(op, e.slot(), e.snapshot(op), r)
	r.reads = rowReads{look: r.look, now: r.run.Space.Now()}
	r.run.Space.Current, r.run.Space.Keyspace = true, e.keyspace(&r.reads)
	return r
}

func (r *longRun) look(key []byte) (causal.Row, error) {
	row, err := r.store.Look(r.Ref(key))
	return detach(row), err
}

func (r *longRun) Ref(key []byte) wire.Ref {
	return wire.Ref{Partition: r.partition, Slot: ring.SlotOf(key), Key: key}
}

func (r *longRun) Void() bool { return r.void }

func (r *longRun) MayRead() bool { return !r.void }

func (r *longRun) Load(ref wire.Ref) (causal.Row, bool) { return r.reads.row(ref.Key) }

// Prepare has nothing to do, because every replica builds its rows from the log entry.
func (r *longRun) Prepare(*types.Space, runner.Host) {}

func (r *longRun) Finished(now int64, stopped bool) {
	r.now, r.ended, r.stopped = now, true, stopped
	r.touch(r.request.db)
	if r.void {
		r.request.running = false
		r.giveBack(r.request)
	}
}

// adopt takes the outcome of a run that has ended.
func (e *evaluator) adopt(r *longRun) wire.Result {
	res, fault := wire.Reply(r.run.Space.Reply), r.run.Fault
	if killed := r.stopped && res.Status != wire.OK; !killed && fault == nil && r.reads.err == nil {
		fault = causal.Try(func() { res = e.commitSpace(r.run.Op, &r.run.Space) })
	}
	return e.conclude(&r.reads, res, fault)
}
