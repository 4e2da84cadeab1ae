package coord

import (
	"slices"

	"shoal/internal/invariant"
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// phase says what an operation waits for. These transitions exist; every phase can also finish the operation.
//
//	new     -> forward, parked, locked, read, barrier, clocks, write
//	forward -> forward (the next owner), parked, read (the returned row conflicts), write (the owners changed)
//	forward -> follow (the request is from another site)
//	read    -> read (more keys, or other owners), barrier (ever more keys), write, write-back
//	barrier -> read (the barrier cannot be passed, or a result needs confirming), write
//	read, barrier -> locked (a lock was granted meanwhile); after locked, the request begins again as a new operation
//	read, barrier -> long (a script exceeded its limits); long -> read, barrier, write; see long.go
//	read, barrier -> held (a key is being voted on); held continues like the phase before it
//	new, read, barrier -> disk (a group needs rows or pages); disk continues like the phase before it
//	new     -> read, remote, follow; after read and follow, a request between sites begins again as a new operation
//	remote  -> parked, follow, confirm; follow -> confirm
//	clocks  -> write
//	write   -> read (a conflict, or watched keys to check), confirm (a flush)
type phase uint8

const (
	phaseNew       phase = iota // nothing yet; it lasts only until the first advance
	phaseForward                // the result from the node that coordinates
	phaseParked                 // an owner that can coordinate
	phaseLocked                 // the end of the locks that stop it; see lock_gate.go
	phaseRead                   // the rows of R owners, to evaluate the command on
	phaseBarrier                // the clocks of R owners, and then everything in them; see barrier.go
	phaseLong                   // the end of a long-running script
	phaseHeld                   // the end of a vote on one of its keys; see proposal.go
	phaseDisk                   // rows or pages that the driver loads; see disk_wait.go
	phaseClocks                 // the clocks of R owners, for a flush
	phaseWrite                  // W acknowledgements of a write, or a majority of votes
	phaseWriteBack              // R owners holding what a read is about to return
	phaseRemote                 // the result from another site; see site_remote.go
	phaseFollow                 // another site's earlier writes; see site_follow.go
	phaseConfirm                // W owners holding what another site has written; see site_confirm.go
	phaseCount
)

// handler reacts to the events of a phase. It updates that phase's state and sends messages, but it neither changes
// the phase nor ends the operation: it returns the step for Machine.advance to take.
type handler interface {
	onReply(p *operation, from ring.NodeID, it *wire.Message) step
	onDown(p *operation, peer ring.NodeID) step
	progress(p *operation) step // re-examines the operation, and asks more nodes if it needs them
	hedge(p *operation)         // asks one more node, because a reply is late
	expire(p *operation) step   // the deadline has passed
}

// step is what happens to an operation next. A step with arguments has a constructor below.
type step uint8

const (
	stepWait step = iota // stay in the current phase

	stepForward   // see forwardTo
	stepPark      // wait until an owner can coordinate
	stepCatchUp   // read a quorum before the request goes home; see site_catch_up.go
	stepRemote    // see callRemote
	stepFollow    // wait for farWait.awaited
	stepConfirm   // another site has sent its result, or must get a flush
	stepLock      // wait for locks; see lockSlot
	stepAdmit     // the wait for locks is over
	stepRead      // see readQuorum
	stepBarrier   // start the read barrier of a group
	stepLong      // run a long-running script
	stepRan       // it has ended
	stepClocks    // start a flush
	stepDecide    // the read round or the barrier is over: evaluate the command
	stepReplicate // see replicate
	stepHeld      // wait for the proposal that holds one of its keys
	stepDisk      // wait for the rows or pages that the evaluation lacked
	stepResolve   // the vote on its proposal is over
	stepTakeOver  // replicate a stored write to the new owners
	stepWriteBack // see decider.confirm
	stepRetry     // a stored write needs another read round
	stepReread    // start another read round

	stepFinish   // see finish
	stepAnswered // the result has already been sent

	// These end an operation that has written nothing, and pass its request to Machine.reroute.
	stepRestart    // route it again from the start
	stepCoordinate // coordinate it on this node
	stepYield      // see yield
	stepHandOver   // see handOver
)

// advance takes steps until the operation waits or ends. It is the only place where a phase changes.
func (m *Machine) advance(p *operation, s step) {
	if s != stepWait {
		m.guardOperation(p, func() { m.takeSteps(p, s) })
	}
}

func (m *Machine) takeSteps(p *operation, s step) {
	for s != stepWait {
		switch s {
		case stepForward:
			m.gate.dropClaim(p) // two nodes that each kept a lock would wait for each other's
			p.phase = phaseForward
			s = m.forwarder.start(p)
		case stepCatchUp:
			s = m.decider.catchUp(p)
		case stepRemote:
			m.gate.dropClaim(p)
			p.phase = phaseRemote
			s = m.Remote.start(p)
		case stepFollow:
			p.phase = phaseFollow
			s = m.follower.start(p)
		case stepConfirm:
			p.phase = phaseConfirm
			s = m.confirmer.start(p)
		case stepPark:
			p.phase, s = phaseParked, stepWait
		case stepLock:
			m.gate.dropClaim(p)
			p.phase = phaseLocked
			s = m.gate.start(p)
		case stepAdmit:
			m.gate.admit(p)
			return
		case stepRead:
			p.phase = phaseRead
			s = m.reader.start(p)
		case stepBarrier:
			p.phase = phaseBarrier
			s = m.barrier.start(p)
		case stepLong:
			p.phase = phaseLong
			s = m.Long.start(p)
		case stepRan:
			m.Long.resume(p)
			s = m.decider.startGroup(p)
		case stepClocks:
			p.phase = phaseClocks
			s = m.flusher.start(p)
		case stepDecide:
			if m.locks.active() && m.gate.overtaken(p) {
				s = stepLock
			} else {
				s = m.decider.decide(p)
			}
		case stepReplicate:
			m.gate.dropClaim(p)
			p.phase = phaseWrite
			s = m.writer.start(p)
		case stepHeld:
			p.phase = phaseHeld
			s = heldWait{&m.local}.start(p)
		case stepDisk:
			p.phase = phaseDisk
			s = m.Disk.start(p)
		case stepResolve:
			s = m.resolveProposal(p)
		case stepTakeOver:
			p.phase = phaseWrite
			s = m.writer.takeOver(p)
		case stepWriteBack:
			p.phase = phaseWriteBack
			s = m.writer.startWriteBack(p)
		case stepRetry:
			s = m.decider.retry(p)
		case stepReread:
			m.ops.renew(p) // late replies to an earlier round must not count in this one
			s = m.decider.readStored(p)
		case stepFinish:
			m.finish(p)
			return
		case stepAnswered:
			m.release(p)
			return
		case stepRestart, stepCoordinate, stepYield, stepHandOver:
			// The request is evaluated again, so a stored attempt would take effect twice.
			if invariant.Enabled {
				invariant.Check(!p.wrote(), "a request is not rerouted after it has written")
			}
			op, to := p.op, p.forward.target
			m.reroute(op, m.release(p), s, to)
			return
		}
	}
}

// forwardTo sends the request to another node.
func (p *operation) forwardTo(target ring.NodeID, handOver bool) step {
	p.forward.target, p.forward.handOver = target, handOver
	return stepForward
}

// readQuorum starts a read round that compares the owners' rows with the local ones, which have the given digest.
func (p *operation) readQuorum(digest uint64) step {
	p.read = readRound{round: round{fallbacks: p.read.fallbacks[:0]}, digest: digest}
	return stepRead
}

// replicate starts a write round for rows that are stored locally.
func (p *operation) replicate(res wire.Result, rows rowSet) step {
	p.result, p.attempt.rows = res, rows
	return stepReplicate
}

// finish ends the operation with a result.
func (p *operation) finish(r wire.Result) step {
	p.outcome = r
	return stepFinish
}

// yield leaves the request to another owner, because this one cannot go on. It is too late for that after a write.
func (p *operation) yield() step {
	if p.wrote() {
		return p.finish(status(wire.TryAgain))
	}
	return stepYield
}

// handOver leaves a read to the given owner.
func (p *operation) handOver(to ring.NodeID) step {
	p.forward.target = to
	return stepHandOver
}

// maxFree bounds the ended operations that are kept for reuse.
const maxFree = 1024

// begin makes an operation in phaseNew, which the caller must advance. op must stay unchanged until it ends.
func (m *Machine) begin(op *wire.Op, o origin) *operation {
	m.retains = m.retains || o.from != 0
	return m.newOperation(op, o)
}

// newOperation is begin for a caller that sets retains itself, if the operation does not end at once.
func (m *Machine) newOperation(op *wire.Op, o origin) *operation {
	p := m.blankOperation(op)
	p.origin = o
	p.timer = timer{begun: m.now, drift: m.drift, hedgeAt: m.now + m.hedger.delay(m.cfg.Hedge)}
	m.locks.enter(o.claim)
	m.ops.add(p)
	return p
}

// blankOperation returns an operation that knows only its request and its owners.
func (m *Machine) blankOperation(op *wire.Op) (p *operation) {
	if n := len(m.ops.free); n > 0 {
		p, m.ops.free = m.ops.free[n-1], m.ops.free[:n-1]
	} else {
		p = new(operation)
	}
	p.op, p.owners = op, m.ring.OwnersOf(op.Partition)
	p.self = slices.Index(p.owners, m.cfg.Self)
	return p
}

// finish delivers the outcome and releases the operation. After a stored attempt the only failure is Uncertain, apart
// from the error of a script that failed after it had written. Clients repeat a refused write, which would then take
// effect twice.
func (m *Machine) finish(p *operation) {
	r := p.outcome
	if r.Status == wire.OK && missedSwitch(&m.local, p.op) {
		r = (wire.Result{Status: wire.Loading, Err: errSwitching})
		if p.op.Code.Write() {
			r = uncertain(0, quorum(m.cfg.W, p.owners))
		}
	}
	scriptError := r.Status == wire.Failed && r.Status == p.result.Status && r.Err == p.result.Err
	if p.wrote() && r.Status != wire.OK && r.Status != wire.Uncertain && !scriptError {
		r = uncertain(1, quorum(m.cfg.W, p.owners))
	}
	if g := p.group; g != nil && g.settled && (r.Status == wire.OK || scriptError) {
		m.out.Events = append(m.out.Events, g.events...) // only now, because a refused script may be repeated
	}
	if g := p.group; g != nil && g.settled && g.current && !p.early {
		m.reportGroup(p.op, g)
	}
	p.origin.known = p.origin.known || p.knownToFirst()
	if !p.timer.hedged && p.hedgeable() {
		m.hedger.observe(m.now - p.timer.begun)
	}
	if r.Status == wire.OK {
		m.Eval.setUse(p.op)
	}
	m.deliver(m.release(p), r)
}

// release ends an operation without a result, and returns where its result must go.
func (m *Machine) release(p *operation) origin {
	// Operations are pooled, so a second release would end another request. An unresolved proposal would hold its keys
	// forever.
	if invariant.Enabled {
		invariant.Check(m.ops.find(p.id) == p, "an operation ends once")
		invariant.Check(p.attempt.proposal == nil, "an operation resolves its proposal before it ends")
	}
	m.gate.dropClaim(p)
	o := p.origin
	m.ops.remove(p)
	m.hedger.ended()
	p.clear()
	if len(m.ops.free) < maxFree {
		m.ops.free = append(m.ops.free, p)
	}
	return o
}

// deliver sends a result to its client or peer, unless a lease grant withholds it.
func (m *Machine) deliver(o origin, r wire.Result) {
	switch {
	case o.orphan || !o.known && m.Grants.withholdResult(o, &r):
	case o.from == 0:
		m.out.Done = append(m.out.Done, runner.Done{Token: o.token, Index: o.index, Result: r})
	default:
		if o.keys != nil {
			_ = m.follower.announce(o.from, o.reply, o.keys, wire.FlagOfResult) // the result stands
		}
		m.out.answer(o.from, wire.MsgResult, o.reply, &r)
	}
}
