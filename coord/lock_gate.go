package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// lockGate makes requests wait for locks, and handles phaseLocked.
//
// A request meets the lock table at two points: in Machine.coordinate, before it is first evaluated, and at stepDecide,
// because a lock may have been granted during its read round. After a wait it is coordinated from the start under its
// claim (origin.claim), which it keeps until it has been evaluated.
type lockGate struct {
	*local
	host   lockHost
	out    *sender
	ops    *opTable
	locks  *lockTable
	keeper *lockKeeper
	mail   *lockMail
}

// lockHost is what a lockGate needs from the Machine.
type lockHost interface {
	begin(op *wire.Op, o origin) *operation
	advance(p *operation, s step)
	release(p *operation) origin
	coordinate(op *wire.Op, o origin)
	receive(from ring.NodeID, it *wire.Message)
}

// lockPatience is how many Timeouts a request waits for locks, in addition to the time limit of a long script.
const lockPatience = 10

const errLocked = "the key is still locked by other transactions or scripts"

// lockWait is the state of phaseLocked, and of an operation that holds its slot.
type lockWait struct {
	hold   int64 // see lockSlot; 0: the operation needs no lock of its own
	giveUp int64
}

// lockSlot makes an operation that has written nothing wait for a lock on its slot, which stops writes but not plain
// reads. The request is then coordinated again, and origin.holdsSlot is true until the operation replicates or ends,
// the partition's owners change, or hold ms have passed.
func (p *operation) lockSlot(hold int64) step {
	p.lock.hold = max(1, hold)
	return stepLock
}

// holdsSlot reports whether a lock of the request stops all other writes to its slot.
func (o *origin) holdsSlot() bool {
	return o.claim.held() && o.claim.ticket.access == locking && o.claim.whole != 0
}

// accessOf returns how a request uses its slot, and its key, or nil if it may touch any key of the slot.
func accessOf(op *wire.Op) (a access, key []byte) {
	if op.Code.Write() && op.Code != types.Watch {
		a = plainWrite
	}
	if !op.Code.Spans() {
		key = op.Key
	}
	return a, key
}

// ignoresLocks reports whether a request concerns no key, or is a part of FLUSHDB, which no transaction locks for.
func ignoresLocks(op *wire.Op) bool { return !op.Code.Keyed() || op.Code == types.Drop }

// passesLocks reports whether a request never waits for a lock. A transaction reads a key that it did not lock, as SORT
// does, without waiting: that could be a deadlock. Nor may such a request wait for a handover, which waits for locks.
func passesLocks(op *wire.Op) bool {
	a, _ := accessOf(op)
	return ignoresLocks(op) || a == plainRead && op.Lock != 0
}

// meet deals with a request that has no claim, and reports whether it did. If not, no lock concerns the request.
func (g *lockGate) meet(op *wire.Op, o origin) bool {
	if ignoresLocks(op) {
		return false
	}
	if o.claim = g.keeper.claimOf(op.Lock, op.Slot); o.claim != nil {
		o.claim.final = o.claim.final || op.Unlock
		g.coordinateUnderClaim(op, o)
		return true
	}
	if a, key := accessOf(op); passesLocks(op) || !g.locks.stops(a, op.Slot, key, false) {
		return false
	}
	g.host.advance(g.host.begin(op, o), stepLock)
	return true
}

// admitted reports whether a coordinator that drains still serves a request. It does if the request has a lock here, or
// has waited for one. While its replica is current, it also serves those that pass the locks. A flush delays the
// handover, so it is served only while locks do too.
func (g *lockGate) admitted(op *wire.Op, o origin) bool {
	switch {
	case o.claim != nil || g.keeper.claimOf(op.Lock, op.Slot) != nil:
		return true
	case !passesLocks(op) || !g.inSync(op.Partition) || g.replicaOf(op.Partition) == nil:
		return false
	}
	return !op.Code.Write() || !g.store.Full() && g.hasLocks(op.Partition)
}

// hasLocks reports whether a lock is held or awaited in a partition.
func (g *lockGate) hasLocks(p ring.Partition) bool {
	first, last := g.ring.SlotRange(p)
	for slot := first; slot <= last; slot++ {
		if q := g.locks.slots[slot]; q != nil && q.hasLocks() {
			return true
		}
	}
	return false
}

// coordinateUnderClaim coordinates a request that may pass the locks. If that begins an operation, the operation keeps
// the claim.
func (g *lockGate) coordinateUnderClaim(op *wire.Op, o origin) {
	g.locks.enter(o.claim)
	g.host.coordinate(op, o)
	g.locks.leave(o.claim)
}

// overtaken reports whether a write must not be evaluated, because a lock was granted during its read round. A write
// gives up its claim when it is replicated, so after a lost vote only its token shows that the lock is its own.
func (g *lockGate) overtaken(p *operation) bool {
	a, key := accessOf(p.op)
	return a == plainWrite && !ignoresLocks(p.op) && !p.early && !p.wrote() && !p.origin.claim.held() &&
		g.keeper.claimOf(p.op.Lock, p.op.Slot) == nil && g.locks.stops(a, p.op.Slot, key, true)
}

// dropClaim is called when an operation has been evaluated, or ends.
func (g *lockGate) dropClaim(p *operation) {
	g.locks.leave(p.origin.claim)
	p.origin.claim = nil
}

// admit coordinates a request whose ticket has been granted.
func (g *lockGate) admit(p *operation) {
	op, c := p.op, p.origin.claim
	if p.lock.hold > 0 {
		g.keeper.limit(c.ticket, g.now+p.lock.hold)
	}
	if !g.out.extend(p, g.cfg.Travel.Weight(op)) { // the wait has used the extra time of a large request
		g.out.prolong(p)
	}
	g.locks.enter(c)
	o := g.host.release(p)
	o.claim = c
	g.coordinateUnderClaim(op, o)
	g.locks.leave(c)
}

// unfinished returns the partitions with writes or locks that this node coordinates.
func (g *lockGate) unfinished() map[ring.Partition]bool {
	set := map[ring.Partition]bool{}
	for p := g.ops.first(); p != nil; p = p.newer {
		if needsCoordinator(p.op) && p.phase != phaseForward && p.phase != phaseParked {
			set[p.op.Partition] = true
		}
	}
	for slot, q := range g.locks.slots { // order-free: a set
		if q.hasLocks() {
			set[g.ring.PartitionOfSlot(slot)] = true
		}
	}
	return set
}

// serve lets everything proceed that no longer waits for a lock. Each entry point of the Machine ends with it.
func (g *lockGate) serve() {
	for len(g.locks.changed)+len(g.mail.local) > 0 {
		for _, t := range g.locks.serve(nil) {
			if t.remote {
				g.keeper.granted(t)
			} else if p := g.ops.find(t.id); p != nil {
				g.host.advance(p, stepAdmit)
			}
		}
		for i := 0; i < len(g.mail.local); i++ {
			it := g.mail.local[i] // receive may append
			g.host.receive(g.cfg.Self, &it)
		}
		clear(g.mail.local)
		g.mail.local = g.mail.local[:0]
	}
}

func (g *lockGate) start(p *operation) step {
	a, key := accessOf(p.op)
	if p.lock.hold > 0 {
		a, key = locking, nil
	}
	t := newTicket(a, wire.LockSet{{Key: lockName(key), Slot: p.op.Slot, Mode: wire.LockWrites}})
	c := &t.claims[0]
	t.id, c.final, p.origin.claim = p.id, true, c
	p.lock.giveUp, p.timer.hedged = g.keeper.patience(t), true
	g.locks.enter(c)
	g.locks.add(t)
	if t.granted {
		return stepAdmit
	}
	if !p.op.Code.Write() {
		g.out.extend(p, g.out.slowBytes()) // before the forwarding node hedges the read to an owner without the lock
	}
	return stepWait
}

func (g *lockGate) onReply(*operation, ring.NodeID, *wire.Message) step { return stepWait }

func (g *lockGate) hedge(*operation) {}

// onDown abandons a request that no client waits for.
func (g *lockGate) onDown(p *operation, _ ring.NodeID) step {
	if p.origin.orphan {
		return g.expire(p)
	}
	return stepWait
}

func (g *lockGate) progress(p *operation) step {
	if g.now >= p.lock.giveUp {
		return g.expire(p)
	}
	g.out.prolong(p)
	return stepWait
}

func (g *lockGate) expire(p *operation) step {
	return p.finish(wire.Result{Status: wire.TryAgain, Err: errLocked})
}

// prolong keeps an operation from timing out, here and at the node that forwarded it, for as long as it is called on
// every tick.
func (s *sender) prolong(p *operation) {
	if s.runsShort(&p.origin) {
		s.extend(p, s.slowBytes())
	}
}

// runsShort reports whether a request has used up a quarter of a Timeout, as far as the node that forwarded it knows.
func (s *sender) runsShort(o *origin) bool { return o.deadline-o.untold-s.now < s.cfg.Timeout*3/4 }

// slowBytes is the smallest size for which extend restarts a deadline. Every release understands that announcement.
func (s *sender) slowBytes() int { return max(s.cfg.Travel.Free+1, s.cfg.Travel.PerMs) }
