package coord

import (
	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// A long run that has written a heavy collection, as RENAME and COPY do, also builds its trees outside the tick. The
// trees contain the dots, but the replica goes on issuing dots for other slots meanwhile. Reserving the run's dots
// would leave a gap in all clocks for that long. So the run numbers its dots from far ahead, and the replica skips
// there when it stores the result. The other owners learn of the skipped dots with the clock of their next sync.

// dotsAhead is how many dots the replica may issue while the trees are built, for each element of Config.HeavyFrom.
const dotsAhead = 1 << 10

// runsAsGroup reports whether an operation is evaluated on a types.Space.
func (e *Evaluator) runsAsGroup(op *wire.Op) bool {
	if op.Code.Spans() || op.Lock == 0 || !e.hasLongRuns() {
		return op.Code.Spans()
	}
	return types.CarriesHeavy(op.Code, op.Args, e.cfg.HeavyFrom, func() causal.Row {
		row, _ := e.store.Look(op.Ref()) // the operation reports any error
		return row
	})
}

// hasLongRuns reports whether the driver executes Effects.LongRuns.
func (e *Evaluator) hasLongRuns() bool { return e.cfg.Scripts != nil }

// Prepare converts the heavy collections that the run has written.
func (r *longRun) Prepare(outcome *types.Space, host runner.Host) {
	if !outcome.WritesHeavy() {
		return
	}
	host.Exclusive(func() {
		if r.MayRead() {
			seq := r.store.Replica(r.run.Op.Partition).Seq + dotsAhead*uint64(r.cfg.HeavyFrom.Elements())
			r.skipTo = causal.Dot{Actor: r.last.Actor, Seq: seq}
		}
	})
	if r.skipTo.Seq == 0 {
		return
	}
	outcome.Settle(r.skipTo)
	for _, c := range outcome.Changes() {
		if r.cfg.Prewrite != nil && c.After.Large() {
			r.cfg.Prewrite(r.run.Op.Ref().WithKey(c.Key), c.After)
		}
	}
}

// skipDots makes last the newest dot of a replica, and reports whether it could. No version has the dots in between.
func (e *Evaluator) skipDots(op *wire.Op, last causal.Dot) bool {
	rep := e.store.Replica(op.Partition)
	if rep.Seq >= last.Seq {
		return false
	}
	var skipped causal.Clock
	skipped.AddRange(last.Actor, causal.Range{From: rep.Seq + 1, To: last.Seq})
	e.store.AdoptClock(op.Partition, &skipped)
	rep.Seq = last.Seq
	return true
}
