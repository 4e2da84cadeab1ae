package coord

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// forwarder handles phaseForward and phaseParked: requests that another node coordinates, or will.
type forwarder struct {
	*local
	view      *View
	election  *Election
	out       *sender
	eval      *Evaluator
	grants    *Grants
	responder *responder
	follower  *follower
}

func (f *forwarder) start(p *operation) step {
	p.forward.tries++
	if f.sites.isFar(p.forward.target) { // this site has no owner, and a hedge would cross too
		p.timer.hedged, p.timer.hedgeAt = true, p.origin.deadline
	}
	var flags wire.Flags
	if p.origin.keys != nil {
		_ = f.follower.announce(p.forward.target, p.id, p.origin.keys, 0) // see namedKeys.unstored
		flags = wire.FlagRelayed
	}
	if p.forward.handOver {
		flags |= wire.FlagHandedOver
	} else if p.origin.keys == nil {
		flags |= f.flagsOf(p.op)
	}
	f.out.sendOp(p.id, p.op, p.origin.deadline, p.forward.target).Flags |= flags
	return stepWait
}

// flagsOf returns the flags of a request that is not handed over; see answerWithRow. An owner that is to give up its
// position does not offer to store the second copy: it may have retired when the row arrives.
func (f *forwarder) flagsOf(op *wire.Op) wire.Flags {
	if op.Code.Write() && op.Code.Keyed() && f.canServe(op) && !f.view.skewed[f.cfg.Self] &&
		f.cfg.HasRoomFor(op.Size()) && f.keepsPosition(op.Partition) {
		return wire.FlagShared
	}
	return 0
}

// keepsPosition reports whether no planned move takes a partition away from this owner.
func (f *forwarder) keepsPosition(p ring.Partition) bool {
	next := f.ring.NextOf(p)
	return next == nil || slices.Contains(next, f.cfg.Self)
}

// canServe reports whether this node is an in-sync owner, with free space if the operation writes.
func (f *forwarder) canServe(op *wire.Op) bool {
	return f.replicaOf(op.Partition) != nil && f.inSync(op.Partition) &&
		(!op.Code.Write() || f.view.hasSpace(f.cfg.Self))
}

// onReply processes the coordinator's result. If a hedged read fails on one of its two nodes, the other may still
// succeed; but an error from the command itself is final.
func (f *forwarder) onReply(p *operation, from ring.NodeID, it *wire.Message) step {
	switch {
	case it.Kind == wire.MsgWritten && from == p.forward.target:
		return f.onWritten(p, it)
	case it.Kind != wire.MsgResult || !p.forward.awaits(from):
		return stepWait
	case it.Result.Status != wire.OK && (it.Result.Form != types.Error || isLong(it.Result.Err)) &&
		p.forward.second != 0:
		p.forward.drop(from)
		return stepWait
	case isLong(it.Result.Err):
		return f.onTooLong(p)
	case it.Has(wire.FlagRefused):
		return f.onRefused(p, from)
	}
	p.forward.target = from // for knownToFirst
	if p.origin.keys != nil && !it.Result.Refused() && f.follower.holdResult(p, it.Result) {
		return stepFollow
	}
	return p.finish(*it.Result)
}

// onTooLong continues after a coordinator of an earlier release has given up on a long-running script. No other owner
// may run one that writes: its lock would not stop the writes that the coordinator accepts.
func (f *forwarder) onTooLong(p *operation) step {
	if p.op.Code.Write() || !f.canServe(p.op) {
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errLongEarlier})
	}
	p.origin.long.known, p.origin.handedOver = true, true
	f.out.prolong(p)
	return stepCoordinate
}

// onRefused routes the request again if there is an elected coordinator, since the refusal means that it is changing.
// Otherwise it tries this node if it can serve, or else the next owner that has not refused.
func (f *forwarder) onRefused(p *operation, from ring.NodeID) step {
	if needsCoordinator(p.op) && f.election.routeOf(p.op.Partition).kind != routeNone {
		if p.origin.from != 0 {
			return stepYield
		}
		if int(p.origin.resent) < len(p.owners) {
			p.origin.resent++
			f.out.extend(p, f.cfg.Travel.Weight(p.op)) // the request is sent once more
		}
		p.forward.target, p.forward.second = 0, 0
		return stepPark
	}
	if at := slices.Index(p.owners, from); at >= 0 {
		p.forward.refused.add(at)
	}
	target, ok := f.view.alternative(p.op, p.owners, p.forward.refused)
	switch inTime := f.now < p.origin.deadline; {
	case f.canServe(p.op) && !p.origin.corrupt:
		p.origin.handedOver = true
		return stepCoordinate
	case p.origin.from != 0:
		return stepYield
	case inTime && ok:
		if p.forward.tries <= len(p.owners) {
			f.out.extend(p, f.cfg.Travel.Weight(p.op)) // the request is sent once more
		}
		return p.forwardTo(target, true)
	case inTime && f.view.expectsTakeover(p):
		p.forward.target, p.forward.second = 0, 0
		return stepPark
	}
	return p.finish(f.view.unavailable(p.op, p.owners))
}

// onDown sends a read to another owner. A write may have been applied, so it is never sent again.
func (f *forwarder) onDown(p *operation, peer ring.NodeID) step {
	if !p.forward.drop(peer) {
		return stepWait
	}
	switch target, ok := f.view.preferred(p.op.Partition, p.owners); {
	case p.op.Code.Write() || !ok || p.forward.tries > len(p.owners):
		return f.expire(p)
	case target == f.cfg.Self:
		return stepCoordinate
	default:
		return p.forwardTo(target, false)
	}
}

func (f *forwarder) progress(p *operation) step {
	if p.phase == phaseParked {
		return stepRestart
	}
	return stepWait
}

func (f *forwarder) hedge(p *operation) {
	f.view.markLagging(p.forward.target)
	f.view.inTurn(p, func(i int) bool {
		if p.owners[i] == p.forward.target {
			return true
		}
		p.forward.second = p.owners[i]
		f.out.sendOp(p.id, p.op, p.origin.deadline, p.forward.second)
		return false
	})
}

const errNoResultFromHome = "UNCERTAIN this command runs in the home site, and a node or link on its way did not " +
	"answer in time; it may or may not be applied"

func (f *forwarder) expire(p *operation) step {
	if p.phase != phaseForward || !p.op.Code.Write() {
		return p.finish(f.view.unavailable(p.op, p.owners))
	}
	res := uncertain(0, quorum(f.cfg.W, p.owners))
	if f.sites.classOf(p.op) != types.Local {
		res.Err = errNoResultFromHome
	}
	return p.finish(res)
}
