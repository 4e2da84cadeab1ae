package coord

import (
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const (
	errOverloaded = "too many operations in flight"
	errLate       = "the request reached the key's owner after its deadline"
)

// route sends a local client's request to the node that evaluates it.
func (m *Machine) route(op *wire.Op, o origin) {
	switch {
	case op.Code == wire.OpUnlock:
		m.acquirer.unlock(op, o)
		return
	case m.Pending() >= m.cfg.MaxPending:
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: errOverloaded})
		return
	case op.Code == wire.OpLock:
		m.acquirer.lock(op, o)
		return
	case m.sites.away && !keepsOrder(op) && op.Lock == 0 && m.sentHome(op, o):
		return
	}
	if holder, locked := m.acquirer.use(op); locked && holder != m.cfg.Self {
		m.Stats.Forwarded++
		m.forward(op, o, holder, false)
		return
	}
	if needsCoordinator(op) && m.Election.routeOf(op.Partition).kind != routeNone {
		m.coordinate(op, o) // which follows the route
		return
	}
	owners := m.ring.OwnersOf(op.Partition)
	target, ok := m.View.preferred(op.Partition, owners)
	switch {
	case !ok || op.Code.Write() && !m.View.hasSpace(target):
		m.park(op, o, owners)
	case target == m.cfg.Self || !needsCoordinator(op) && m.owns(op.Partition) && !m.View.selfSyncing(op.Partition):
		m.coordinate(op, o)
	default:
		m.Stats.Forwarded++
		m.forward(op, o, target, false)
	}
}

// onOp processes a request that a peer forwarded. An owner may pass it on, until it has been handed over.
func (m *Machine) onOp(from ring.NodeID, it *wire.Message) {
	o := origin{
		from: from, reply: it.ID, partition: it.Op.Partition, deadline: it.Deadline - m.View.offsets[from].ms,
		handedOver: it.Has(wire.FlagHandedOver), takesCopy: it.Has(wire.FlagShared), arrived: m.now,
	}
	it.Op.Watching = it.Has(wire.FlagWatching)
	var awaited *awaitedWrites
	if (m.sites.isFar(from) || it.Has(wire.FlagRelayed)) && keepsOrder(it.Op) && it.Op.Code.Keyed() {
		o.keys, awaited = m.sites.followedKeys(it.Op), m.follower.take(from, it.ID, 0)
	}
	if m.sites.isFar(from) && m.now <= o.deadline && m.out.runsShort(&o) { // the link has held it up
		m.out.restartDeadline(&o, m.out.slowBytes())
	}
	switch {
	case m.ring == nil:
		m.deliver(o, status(wire.Loading))
	case m.now > o.deadline:
		m.Stats.Late++
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: errLate})
	case !m.owns(it.Op.Partition), o.keys != nil && m.View.cannotFollow(it.Op.Partition):
		m.out.refuse(o)
	case m.Pending() >= m.cfg.MaxPending:
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: errOverloaded})
	case awaited != nil:
		p := m.begin(it.Op, o)
		p.far.awaited = awaited
		m.advance(p, stepFollow)
	default:
		m.coordinate(it.Op, o)
	}
}

// coordinate evaluates a request on this node, unless the election sends it elsewhere.
func (m *Machine) coordinate(op *wire.Op, o origin) {
	if why := modeRefusal(&m.local, op); why != "" {
		m.deliver(o, wire.Result{Status: wire.Loading, Err: why})
		return
	}
	o.finishing = op.Lock != 0 && m.sites.handsOver() && m.keeper.isOrdered(op.Lock)
	var r route
	if needsCoordinator(op) {
		r = m.Election.routeOf(op.Partition)
	}
	if r.kind == routeWait && passesLocks(op) && !o.handedOver {
		r = m.Election.toPredecessor(op.Partition)
	}
	switch now := m.wall(); {
	case r.kind == routeThere, r.kind == routeWait && !(m.Election.drains(op.Partition) && m.gate.admitted(op, o)):
		m.follow(op, o, r)
	case m.store.Replica(op.Partition) == nil:
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: "this owner has no replica of the partition yet"})
	case !m.View.serves(op, o):
		m.reroute(op, o, stepYield, 0)
	case isCount(op) && m.cfg.Miscounted(op.Partition):
		m.deliver(o, wire.Result{Status: wire.TryAgain, Err: errMiscounted})
	case op.CountsSharded():
		m.deliver(o, wire.DatabaseSize(m.store.CountDatabase(op.Partition, 0, now)))
	case op.Code == wire.OpCount:
		m.deliver(o, wire.Result{Form: types.Int, Int: m.store.Count(op.Partition, now)})
	case op.Code == wire.OpCountSlot:
		m.deliver(o, wire.Result{Form: types.Int, Int: m.store.CountSlot(op.Slot, now)})
	case op.Code == wire.OpCountDatabase:
		m.deliver(o, wire.DatabaseSize(m.store.CountDatabase(op.Partition, ring.DatabaseAt(op.Slot), now)))
	case !op.Code.Keyed() && op.Code != wire.OpFlush:
		m.deliver(o, wire.Result{
			Status: wire.Failed,
			Err:    "ERR the coordinating node runs a version of shoal that does not support this operation",
		})
	case m.locks.active() && o.claim == nil && m.gate.meet(op, o):
	case m.sites.away && !o.finishing && m.sentHome(op, o):
	case op.Code.Write():
		m.startGuarded(op, o, func() { m.coordinateWrite(op, o, r.kind != routeNone) })
	default:
		m.startGuarded(op, o, func() { m.coordinateRead(op, o, r.kind != routeNone) })
	}
}

// follow sends a request toward the elected coordinator, or keeps it until there is one. A peer's request counts as
// handed over on its last hop, so it cannot circle while the owners disagree. A stopping node passes nothing on,
// because it may be gone before the result comes.
func (m *Machine) follow(op *wire.Op, o origin, r route) {
	switch {
	case o.orphan:
	case r.kind == routeWait:
		p := m.begin(op, o)
		m.out.prolong(p)
		m.advance(p, stepPark)
	case o.from == 0:
		m.Stats.Forwarded++
		m.forward(op, o, r.to.hop(), false)
	case o.handedOver || m.Election.resigned: // the peer routes it again
		m.out.refuse(o)
	default:
		m.Stats.HandedOver++
		m.forward(op, o, r.to.hop(), r.to.via == 0)
	}
}

// coordinateRead starts a read, or hands it over if this node's clock or full disk would distort the result. A
// node that was not elected also hands over the read of a watching client.
func (m *Machine) coordinateRead(op *wire.Op, o origin, elected bool) {
	if m.Eval.runner.Uses != nil && runner.IsNoUse(op) {
		m.Eval.runner.Uses.Overlook(true)
		defer m.Eval.runner.Uses.Overlook(false)
	}
	switch preferred, _ := m.View.Preferred(op.Partition); {
	case preferred != m.cfg.Self && !o.handedOver && (m.View.unfitToRead(op) || op.Watching && !elected):
		m.reroute(op, o, stepHandOver, preferred)
	case m.Eval.runsAsGroup(op):
		m.startGroup(op, o)
	case preferred != m.cfg.Self && m.reportsUseTo(op) != 0 && m.View.readsLocally(op):
		m.startReportedRead(op, o, preferred)
	default:
		m.startRead(op, o)
	}
}

// coordinateWrite starts a write. A node that was not elected hands it over to the preferred coordinator.
func (m *Machine) coordinateWrite(op *wire.Op, o origin, elected bool) {
	owners := m.ring.OwnersOf(op.Partition)
	writable := m.View.canWrite(op, owners)
	switch preferred, _ := m.View.preferred(op.Partition, owners); {
	case op.Code == wire.OpFlush && refusesFlush(&m.local, op):
		m.deliver(o, wire.Result{Status: wire.Failed, Err: types.ErrImporting})
	case !writable && m.View.reconnecting(owners):
		m.park(op, o, owners)
	case !writable:
		m.deliver(o, m.View.unavailable(op, owners))
	case !elected && preferred != m.cfg.Self && !o.handedOver:
		m.reroute(op, o, stepHandOver, preferred)
	case op.Code == wire.OpFlush && m.Remote.delaysFlush(op.Partition):
		m.awaitHome(op, o)
	case op.Code == wire.OpFlush:
		m.advance(m.begin(op, o), stepClocks)
	case m.Eval.runsAsGroup(op):
		m.startGroup(op, o)
	default:
		m.startWrite(op, o, owners)
	}
}

// reroute finds another coordinator for a request that has written nothing. why is one of the four steps that end an
// operation without a result; to is the target of stepHandOver.
func (m *Machine) reroute(op *wire.Op, o origin, why step, to ring.NodeID) {
	switch {
	case why == stepHandOver:
		m.Stats.HandedOver++
		m.forward(op, o, to, true)
	case why == stepRestart && o.from == 0:
		m.route(op, o)
	// If this owner refused a restarted request, the peer would skip it, and it may be the only owner.
	case why == stepCoordinate, why == stepRestart && m.replicaOf(op.Partition) != nil:
		m.coordinate(op, o)
	case o.from != 0:
		m.out.refuse(o) // the peer tries the next owner
	default:
		owners := m.ring.OwnersOf(op.Partition)
		if target, ok := m.View.alternative(op, owners, 0); ok {
			m.Stats.Forwarded++
			m.forward(op, o, target, true)
		} else {
			m.deliver(o, m.View.unavailable(op, owners))
		}
	}
}

// rerouteCorrupt lets another owner coordinate a local client's read of a row that is corrupt here.
func (m *Machine) rerouteCorrupt(op *wire.Op, o origin, err error) {
	res := m.corruptRead(err)
	o.corrupt = true
	for _, owner := range m.ring.OwnersOf(op.Partition) {
		if o.from == 0 && m.View.reaches(owner, op.Partition) {
			m.Stats.Forwarded++
			m.forward(op, o, owner, false)
			return
		}
	}
	m.deliver(o, res)
}

func (m *Machine) forward(op *wire.Op, o origin, target ring.NodeID, handOver bool) {
	if !handOver && m.forwardBriefly(op, &o, target) {
		return
	}
	p := m.begin(op, o)
	m.advance(p, p.forwardTo(target, handOver))
}

// park keeps a request that no owner can serve now, if an owner is about to take over a position or this node is
// reconnecting after a start or a pause. Otherwise it goes to another site if no owner is live here, or it fails.
func (m *Machine) park(op *wire.Op, o origin, owners []ring.NodeID) {
	_, live := m.View.preferred(op.Partition, owners)
	switch far := m.Remote.elsewhere(op); {
	case m.now >= o.deadline:
		m.deliver(o, m.View.unavailable(op, owners))
	case m.View.takeovers(op.Partition, owners) > 0 || m.View.reconnecting(owners):
		m.advance(m.begin(op, o), stepPark)
	case !live && far != 0:
		m.Stats.Forwarded++
		p := m.begin(op, o)
		m.advance(p, p.callRemote(far))
	default:
		m.deliver(o, m.View.unavailable(op, owners))
	}
}
