package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// A script first runs inside the coordinator's step, within small limits. If it exceeds them (types.ErrLongScript), its
// operation takes these steps instead:
//
//  1. It locks its slot, which stops other writes, and passes the read barrier.
//  2. In phaseLong the driver executes a runner.LongRun, while the Machine goes on.
//  3. It passes the read barrier again, because the first answers are old by now.
//  4. If the rows that the run has touched are unchanged, it continues like any group that has been evaluated.
//     Otherwise it runs again: repair, flushes and other coordinators ignore the lock.

const (
	maxLongRuns = 4         // of one request
	longHold    = 3_600_000 // ms for which a slot may be locked; the driver ends a script much sooner
)

const (
	errLongChanged = "the script's keys were changed through other nodes each time that it ran, and it wrote nothing"
	errLongEarlier = "the script runs too long for the earlier version of shoal that coordinates its keys, and wrote " +
		"nothing: finish the upgrade, or send the script to a node of that version"
	errLongDeadline = "the coordinator stalled while the script ran, and the script wrote nothing"
)

// longState is the part of a request's origin that concerns long-running scripts.
type longState struct {
	known   bool  // the request has exceeded the limits of a short run
	runs    uint8 // long runs so far
	stopped bool  // a run was killed or has exceeded its limits, so the script must not begin again
}

func isLong(errText string) bool { return errText == types.ErrLongScript }

// LongRunner handles phaseLong, and receives the driver's reports.
type LongRunner struct {
	*local
	host interface{ advance(p *operation, s step) }
	gate *lockGate
	view *View
	out  *sender
	eval *Evaluator
	ops  *opTable

	running  int                  // runs that the driver has not reported yet
	stopping bool                 // see Stop
	locking  map[ring.Slot]uint64 // by slot: the last operation that asked for its lock; it may have ended
}

// detected continues an operation whose short run has exceeded its limits. Only the lock of the preferred coordinator
// stops writes, so a read that another owner coordinates moves there.
func (l *LongRunner) detected(p *operation) step {
	l.Stats.LongScripts++
	p.origin.long.known = true
	preferred, _ := l.view.preferred(p.op.Partition, p.owners)
	switch {
	case p.op.Code.Write() || preferred == l.cfg.Self || p.origin.handedOver || p.op.Lock != 0:
		return l.rerun(p)
	case p.origin.from == 0:
		return p.handOver(preferred)
	}
	return stepYield
}

// rerun starts a long run, under the slot's lock. A transaction that has locks never waits for more.
func (l *LongRunner) rerun(p *operation) step {
	switch {
	case p.origin.long.stopped || p.origin.long.runs >= maxLongRuns:
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errLongChanged})
	case p.origin.holdsSlot() || p.op.Lock != 0:
		return stepLong
	}
	l.out.extend(p, l.out.slowBytes())
	l.locking[p.op.Slot] = p.id
	return p.lockSlot(longHold)
}

// goesFirst reports whether a long-running script is waiting for the lock of a group's slot, and the group must let it
// pass. Many clients often send the same script, and all their short runs would be wasted in one step.
func (l *LongRunner) goesFirst(op *wire.Op) bool {
	id, ok := l.locking[op.Slot]
	if !ok {
		return false
	}
	if first := l.ops.find(id); first == nil || first.phase != phaseLocked {
		delete(l.locking, op.Slot)
		return false
	}
	return op.Code.Write() && op.Lock == 0
}

// start enters phaseLong. The forwarding node is told at once, so that it does not hedge.
func (l *LongRunner) start(p *operation) step {
	p.run = nil
	l.out.extend(p, l.out.slowBytes())
	return l.progress(p)
}

// progress keeps the operation alive, and starts its run as soon as there is room for one more.
func (l *LongRunner) progress(p *operation) step {
	l.out.prolong(p)
	switch {
	case p.run != nil && p.run.ended:
		return stepRan
	case l.stopping || l.replicaOf(p.op.Partition) == nil:
		return p.abort(stepYield)
	case p.run == nil && l.running < max(1, l.cfg.LongRuns):
		l.running++
		p.origin.long.runs++
		p.run = l.eval.newLongRun(l.now+p.timer.drift, p)
		p.run.finished = l.finished
		l.out.LongRuns = append(l.out.LongRuns, p.run.run)
	}
	return stepWait
}

// abort leaves phaseLong with the given step. A run reads the operation's bytes, so the step waits for it to end.
func (p *operation) abort(exit step) step {
	if p.run == nil || p.run.ended {
		return exit
	}
	if p.run.exit == stepWait {
		p.run.exit = exit
	}
	return stepWait
}

func (l *LongRunner) onReply(*operation, ring.NodeID, *wire.Message) step { return stepWait }

func (l *LongRunner) hedge(*operation) {}

// onDown aborts a script that no client waits for.
func (l *LongRunner) onDown(p *operation, _ ring.NodeID) step {
	if p.origin.orphan {
		return l.expire(p)
	}
	return stepWait
}

func (l *LongRunner) expire(p *operation) step {
	return p.abort(p.finish(wire.Result{Status: wire.TryAgain, Err: errLongDeadline}))
}

// ended continues an operation whose run the driver has reported.
func (l *LongRunner) ended(p *operation, stopped bool) step {
	r := p.run
	r.ended = true
	switch {
	case r.exit != stepWait:
		return r.exit
	case r.err != nil:
		return p.finish(l.corrupt(r.err))
	case r.stale:
		return l.rerun(p)
	case stopped && r.run.Space.Reply.Form == types.Error:
		return p.finish(wire.Reply(r.run.Space.Reply))
	case stopped: // the other commands of a transaction remain
		p.origin.long.stopped = true
	}
	size := int(r.run.Space.Memory())
	if !l.out.extend(p, size) {
		return stepRan
	}
	// A large commit stalls all owners, so the writes that follow it need the same time.
	for waiting := l.ops.first(); waiting != nil; waiting = waiting.newer {
		if waiting.phase == phaseLocked && waiting.op.Slot == p.op.Slot {
			l.out.extend(waiting, size)
		}
	}
	return stepWait // until the next tick, so that the forwarding nodes hear of it first
}

// resume makes an operation whose run has ended ready for another barrier.
func (l *LongRunner) resume(p *operation) {
	l.ops.renew(p)
	p.timer = timer{begun: l.now, drift: p.timer.drift, hedgeAt: l.now + l.hedger.delay(l.cfg.Hedge), hedged: true}
	p.group, p.found, p.early, p.read.clocks = &group{rounds: p.group.rounds}, findings{}, false, nil
}

// evaluateLong takes the place of Evaluator.evaluate for a long-running script. It returns stepDecide if the outcome is
// in the Evaluator's Space.
func (d *decider) evaluateLong(p *operation) step {
	g, r := p.group, p.run
	if r == nil || r.run.Space.WantsCurrent && g.current || !r.sameActor() {
		return d.long.rerun(p)
	}
	if len(g.keys) < len(r.rows) {
		g.keys = r.keys()
		if !g.current {
			return stepReread
		}
	}
	if next := d.fillGaps(p, len(g.keys)); next != stepDecide { // a run can be adopted only once
		return next
	}
	p.run = nil
	switch ok, err := d.eval.adopt(r, g); {
	case err != nil:
		return p.finish(d.corrupt(err))
	case !ok && g.overlay != nil: // a run cannot see rows that the full disk has no space for
		return p.yield()
	case !ok:
		return d.long.rerun(p)
	}
	return stepDecide
}

// finished continues after a run; see runner.LongRun.Finish.
func (l *LongRunner) finished(now int64, r *longRun, stopped bool) {
	l.view.at(now)
	l.running--
	p := l.ops.find(r.id)
	next := l.ended(p, stopped)
	for waiting := range l.ops.all { // they go before a second run of p
		if waiting.phase == phaseLong && waiting.run == nil {
			l.host.advance(waiting, l.progress(waiting))
		}
	}
	l.host.advance(p, next)
	l.gate.serve()
}

// Stop leaves long-running scripts to other owners from now on, because this node is shutting down. It returns how many
// runs have yet to be reported.
func (l *LongRunner) Stop() (running int) {
	l.stopping = true
	return l.running
}
