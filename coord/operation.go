package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// operation is a request that waits for other nodes. Its parts are values and it is pooled, so the common paths
// allocate nothing.
type operation struct {
	id           uint64     // names it in messages; see opTable
	older, newer *operation // see opTable
	phase        phase      // written only by Machine.advance
	op           *wire.Op   // points into the client's batch or the peer's frame, which stay unchanged meanwhile
	origin       origin
	timer        timer

	owners []ring.NodeID // by the current ring map; every ownerSet indexes this list
	self   int           // this node's position in owners, or -1
	moved  bool          // the owners changed after the operation began

	forward forwarding // phaseForward, phaseParked and phaseRemote
	read    readRound  // phaseRead, phaseBarrier and phaseClocks
	write   writeRound // phaseWrite and phaseWriteBack
	lock    lockWait   // phaseLocked
	far     farWait    // phaseFollow, phaseConfirm, and phaseRead before phaseRemote
	run     *longRun   // from phaseLong until it is evaluated
	attempt attempt
	found   findings
	group   *group // nil unless the operation has several keys
	spare   *group // the memory of an earlier operation's group, or nil
	flush   flushState

	result wire.Result // the reply if the quorum is reached
	// early means that result was evaluated before the read round, and that no answer has differed from the local row
	// since.
	early    bool
	outcome  wire.Result // what stepFinish delivers
	leaseTag uint64      // see Leases.watch; 0: none
}

// farWait is what an operation between sites waits for in this site.
type farWait struct {
	awaited    *awaitedWrites
	confirming *confirmation
	catchingUp bool // its read round precedes the trip to the home site
}

// origin is where a request came from and where its result goes.
type origin struct {
	token uint64 // of a local client's batch
	index int    // in that batch

	from       ring.NodeID // the peer that forwarded the request; 0: a local client
	reply      uint64      // the peer's ID for the request
	takesCopy  bool        // the peer is an owner and can store the row that comes with the result
	handedOver bool        // an owner chose this node, so the request is not handed over again
	corrupt    bool        // a read has found its row corrupt here, so only another owner can coordinate it
	resent     uint8       // how often the deadline was extended because the elected coordinator changed
	late       bool        // the request has reached another site after its deadline
	caughtUp   bool        // it has read a quorum of this site, and may go home; see site_catch_up.go
	orphan     bool        // the peer disconnected, so the result is dropped
	voted      bool        // the request has turned out to need a vote, which this site must not hold
	homeKey    bool        // its script has turned out to use a key with a home rule; see sites.usesUndeclaredHomeKey
	finishing  bool        // its transaction may finish in this site; see sites.handsOver
	keys       *namedKeys  // of a request from another site; see follower

	flushed *causal.Clock // what flushes have dropped at the owners that answered its catch-up read; nil: nothing

	claim     *slotClaim // under which the request waits for locks, or passes them; nil: none
	long      longState
	diskWaits uint8 // see maxDiskWaits
	partition ring.Partition
	arrived   int64 // when it reached this node
	deadline  int64
	untold    int64 // how much of the deadline the forwarding peer does not know of; see Machine.Paused
	known     bool  // the partition's first owner has what the result reveals, so no lease grant withholds it
}

// timer holds an operation's times, in ms.
type timer struct {
	begun   int64
	drift   int64 // of the wall clock at begun: setting the clock meanwhile must not change what has expired
	paused  int64 // how much of the deadline was added by Machine.Paused
	hedgeAt int64 // when to ask one more node
	hedged  bool  // the latency says nothing about a healthy owner, so the hedger ignores it
}

// forwarding is the state of a request that another node coordinates.
type forwarding struct {
	target   ring.NodeID // 0 while parked
	second   ring.NodeID // a hedged read was also sent here; never target; 0: none
	handOver bool        // target must coordinate even if it is not the preferred coordinator
	tries    int         // targets so far
	refused  ownerSet    // owners that declined, having done nothing
}

func (f *forwarding) awaits(peer ring.NodeID) bool { return peer == f.target || peer == f.second }

// drop stops waiting for a peer, and reports whether no other peer is left to answer.
func (f *forwarding) drop(peer ring.NodeID) (last bool) {
	switch {
	case peer == f.second:
		f.second = 0
	case peer == f.target && f.second != 0:
		f.target, f.second = f.second, 0
	case peer == f.target:
		return true
	}
	return false
}

// attempt is what a write has stored. It outlasts rounds, because a conflict leads to a read and a second write round.
type attempt struct {
	// dot is set for a write that may be retried: a blind or a conditional write. From then on the client is never
	// told that nothing was written; see Machine.finish.
	dot         causal.Dot
	lastSeq     uint64       // blind write: the last Seq issued together with dot; 0: dot is the last
	moreDots    []causal.Dot // conditional write: its other dots, if it wrote several elements
	conditional bool         // owners vote on it; see conditional.go
	mixed       bool         // conditional write: see types.Call.Mixed
	retried     bool         // a blind write is retried only once
	votes       int          // votes lost so far; see maxVotes
	proposal    *proposal    // conditional write: it is not stored on this node yet; nil: it is

	// rows is what the round sends first. It is valid after the tick only if conditional or delta is set, and is then
	// what every node gets: a conditional write had not seen what was merged since. Other rounds send the current rows.
	rows  rowSet
	delta bool    // some of rows are deltas
	full  *rowSet // conditional and delta: the evaluated full state, for an owner that cannot apply the deltas
}

// encode converts the rows with wireForm.
func (a *attempt) encode(heavy causal.HeavyFrom) {
	a.delta, a.full = false, nil
	if !a.rows.some(causal.Row.HasTrees) {
		return
	}
	evaluated := a.rows
	a.rows = evaluated.mapLarge(func(row causal.Row) causal.Row {
		row, delta := wireForm(row, a.conditional, heavy)
		a.delta = a.delta || delta
		return row
	})
	if a.conditional && a.delta {
		a.full = new(evaluated)
	}
}

// useFullState stops sending deltas.
func (a *attempt) useFullState() {
	a.delta = false
	if a.full != nil {
		a.rows, a.full = *a.full, nil
	}
}

// findings is what the replies of all of an operation's rounds have shown so far.
type findings struct {
	diverged bool     // an owner held other rows, so it may lack what this write overwrites
	needFull bool     // a row summary was not enough, so full state is exchanged from now on
	ahead    ownerSet // owners whose answer this node could not merge yet
	// overlay is the merged row when the disk had no space for it; nil: the store has the merged row. A group has its
	// rows in group.overlay.
	overlay *causal.Row
	flushed causal.Clock // with overlay: what flushes removed at the owners that answered
}

// wrote reports whether a first attempt is stored and may survive, whatever happens to a second one.
func (p *operation) wrote() bool { return p.attempt.dot != causal.Dot{} }

func (p *operation) writing() bool { return p.phase == phaseWrite || p.phase == phaseWriteBack }

// refused is the owners that declined in the current phase.
func (p *operation) refused() *ownerSet {
	switch p.phase {
	case phaseForward, phaseParked:
		return &p.forward.refused
	case phaseWrite, phaseWriteBack:
		return &p.write.refused
	}
	return &p.read.refused
}

// stuck reports whether the operation needs a look in every tick, as when it can only proceed if an owner reconnects or
// takes over a replica position.
func (p *operation) stuck() bool {
	switch p.phase {
	case phaseBarrier: // the missing writes may arrive by any route
		return p.read.reached()
	case phaseRead, phaseClocks:
		return p.read.asked == 0 && !p.read.awaitsHints()
	case phaseWrite, phaseWriteBack:
		return (p.write.held() | p.write.open()).count() < p.write.need
	case phaseParked, phaseLocked, phaseLong, phaseRemote, phaseFollow, phaseConfirm:
		return true
	}
	return false
}

// coordinatedHere reports whether this node evaluates the request, rather than waits for another node to do so.
func (p *operation) coordinatedHere() bool {
	switch p.phase {
	case phaseForward, phaseParked, phaseRemote, phaseFollow, phaseConfirm:
		return false
	}
	return true
}

// hedgeable reports whether another owner may be asked to do the same. A forwarded write is never sent twice, and must
// not use up the hedges that reads need.
func (p *operation) hedgeable() bool {
	switch p.phase {
	case phaseRead:
		return true
	case phaseBarrier:
		return !p.read.reached()
	case phaseWrite, phaseWriteBack:
		return p.op.Code.Keyed()
	case phaseForward:
		return !keepsOrder(p.op) && p.op.Code.Keyed() && p.forward.second == 0 && p.op.Lock == 0 &&
			!p.origin.long.known
	}
	return false
}

// knownToFirst reports whether the partition's first owner has what the result reveals.
func (p *operation) knownToFirst() bool {
	switch p.phase {
	case phaseForward:
		return p.forward.target == p.owners[0]
	case phaseRead:
		return p.early && p.read.answered.has(0)
	case phaseWrite, phaseWriteBack:
		return p.write.acked.has(0)
	}
	return false
}

// clear resets the operation for reuse, keeping the capacity of its lists.
func (p *operation) clear() {
	read, write, spare := p.read.fallbacks[:0], p.write.fallbacks[:0], p.spare
	if p.group != nil {
		spare = p.group
		spare.clear()
	}
	*p = operation{}
	p.read.fallbacks, p.write.fallbacks, p.spare = read, write, spare
}

// beginGroup gives the operation an empty group.
func (p *operation) beginGroup() {
	if p.group, p.spare = p.spare, nil; p.group == nil {
		p.group = new(group)
	}
}

// detached copies a row of the Store so that it stays valid after the tick.
func detached(row causal.Row) causal.Row {
	row.Versions, row.Vector = slices.Clone(row.Versions), slices.Clone(row.Vector)
	return row
}

func status(s wire.Status) wire.Result { return wire.Result{Status: s} }

// uncertain is the result of a write that reached fewer replicas than it wanted, and may or may not survive.
func uncertain(reached, wanted int) wire.Result {
	return wire.Result{Status: wire.Uncertain, Reached: uint8(reached), Wanted: uint8(wanted)}
}
