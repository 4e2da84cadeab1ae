package executor

import (
	"shoal/internal/transport/loop"
	"shoal/internal/wire"
)

// run is Set.Run for operations of this executor.
func (x *Executor) run(ops []wire.Op, out []wire.Result) {
	if len(ops) > 0 {
		x.begin(ops, out).await()
	}
}

// begin starts a batch of a client that has its own goroutine.
func (x *Executor) begin(ops []wire.Op, out []wire.Result) *batch {
	v := batchPool.Get().(*batch)
	v.out, v.left = out, len(ops)
	later := true // stays so after a page fault, at which guard ends the batch
	x.tick(func(now int64) { later = x.admit(now, v, ops) })
	if !later {
		v.done <- struct{}{}
	}
	return v
}

// start is Set.Start for operations of this executor, and a client of its loop.
func (x *Executor) start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool) {
	if len(ops) == 0 {
		return false
	}
	v := batchPool.Get().(*batch)
	v.out, v.left, v.task = out, len(ops), task
	later = true // as in begin
	x.step(func(now int64) { later = x.admit(now, v, ops) })
	if !later {
		v.release()
	}
	return later
}

// admit adds a client's batch to the tick, and reports whether its results come later. The batch passes the evictor's
// gate, waits for its rows, and then reaches the member. The lock is held.
func (x *Executor) admit(now int64, v *batch, ops []wire.Op) (later bool) {
	if x.service.closed {
		abandon(v.out)
		return false
	}
	if x.service.refusal != "" {
		for i := range v.out {
			v.out[i] = wire.Result{Status: wire.Failed, Err: "CLUSTERDOWN " + x.service.refusal}
		}
		return false
	}
	x.ticks.operations += uint64(len(ops))
	token := x.batches.add(v)
	if weight, passes := x.evictor.gate.Enter(now, token, ops); passes {
		v.weight = weight
		x.disk.execute(now, token, ops)
	}
	return true
}

// releaseHeld starts the writes that the gate need not hold back any longer, and reports whether there were any.
func (x *Executor) releaseHeld() (started bool) {
	gate := &x.evictor.gate
	gate.Finish(x.batches.finishedWeight)
	x.batches.finishedWeight = 0
	for gate.Waiting() {
		now := x.clock.Now()
		p, ok := gate.Next(now)
		if !ok {
			break
		}
		results := make([]wire.Result, len(p.Ops))
		token := x.batches.add(&batch{out: results, left: len(p.Ops), weight: p.Weight, then: func() {
			for i := range results {
				x.batches.put(p.Token, p.First+i, &results[i])
			}
		}})
		x.disk.execute(now, token, p.Ops)
		started = true
	}
	return started
}
