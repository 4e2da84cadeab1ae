package coord

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// writable is how many owners can store a copy.
func (v *View) writable(p ring.Partition, owners []ring.NodeID) (n int) {
	for _, o := range owners {
		if v.live(o, p) && v.hasSpace(o) {
			n++
		}
	}
	return n
}

// voteQuorum is how many owners must accept a conditional write. Any such set shares an owner with the quorum of every
// other conditional write, and of every acknowledged plain write.
func (v *View) voteQuorum(owners []ring.NodeID) int {
	return max(quorum(v.cfg.R, owners), quorum(v.cfg.W, owners), len(owners)/2+1)
}

// canVote reports whether enough owners can be expected to vote. Those that are not in sync cannot (see
// responder.vote); notInSync holds the peers that have just said so.
func (v *View) canVote(p ring.Partition, owners []ring.NodeID, notInSync ownerSet) bool {
	n := 0
	for i, o := range owners {
		if v.live(o, p) && v.hasSpace(o) && !notInSync.has(i) && (o != v.cfg.Self || v.inSync(p)) {
			n++
		}
	}
	return n >= v.voteQuorum(owners)
}

// doubtsVoters reports whether only a read round can show that enough owners will vote. A write that is stored and then
// finds too few of them ends as uncertain, although it has taken effect.
func (v *View) doubtsVoters(p ring.Partition) bool {
	return v.cfg.PeerCannotVote != nil && v.cfg.PeerCannotVote(p)
}

// fallbacksOf is a partition's fallbacks, in order.
func (v *View) fallbacksOf(p ring.Partition) []ring.NodeID {
	if v.fallbacks == nil {
		v.fallbacks = make([][]ring.NodeID, v.ring.Q)
	}
	if v.fallbacks[p] == nil {
		v.fallbacks[p] = v.ring.Fallbacks(p)
	}
	return v.fallbacks[p]
}

// canWrite reports whether a write can be expected to reach W replica positions.
func (v *View) canWrite(op *wire.Op, owners []ring.NodeID) bool {
	short := quorum(v.cfg.W, owners) - v.writable(op.Partition, owners) - v.takeovers(op.Partition, owners)
	if short <= 0 || v.cfg.Strict || !op.Code.Keyed() {
		return short <= 0
	}
	for _, f := range v.fallbacksOf(op.Partition) {
		if v.up[f] && v.hasSpace(f) && !slices.Contains(owners, f) {
			short--
		}
	}
	return short <= 0
}

// unavailable is the result of a request for which too few owners are available.
func (v *View) unavailable(op *wire.Op, owners []ring.NodeID) wire.Result {
	if !op.Code.Write() {
		return status(wire.ClusterDown)
	}
	live := 0
	for _, o := range owners {
		if v.live(o, op.Partition) {
			live++
		}
	}
	if live >= quorum(v.cfg.W, owners) && v.writable(op.Partition, owners) < live {
		return wire.Result{Status: wire.Failed, Err: DiskFull}
	}
	return status(wire.NoReplicas)
}

// mustReadAll reports whether a read must ask all owners. If fewer than W owners have space, a write may rest on one
// owner and hints, and R owners with full disks would answer without knowing of it.
func (v *View) mustReadAll(p ring.Partition, owners []ring.NodeID) bool {
	return !v.cfg.Strict && (len(v.full) > 0 || v.store.Full()) && v.writable(p, owners) < quorum(v.cfg.W, owners)
}

// takingOver reports whether a connected owner is about to take over its replica position, which takes a moment after a
// new ring map. After Timeout it counts as syncing. An owner that refused may not have reported its sync yet.
func (v *View) takingOver(p ring.Partition, o ring.NodeID, refused bool) bool {
	if v.ring.PriorOf(p, o) == 0 || v.now >= v.installedAt+v.cfg.Timeout {
		return false
	}
	if o == v.cfg.Self {
		return v.selfSyncing(p)
	}
	return v.up[o] && (refused || !v.reaches(o, p))
}

// expectsTakeover reports whether one of an operation's owners is taking over its position.
func (v *View) expectsTakeover(p *operation) bool {
	for i, o := range p.owners {
		if v.takingOver(p.op.Partition, o, p.refused().has(i)) {
			return true
		}
	}
	return false
}

// takeovers is the number of owners that are taking over their position.
func (v *View) takeovers(p ring.Partition, owners []ring.NodeID) (n int) {
	for _, o := range owners {
		if v.takingOver(p, o, false) {
			n++
		}
	}
	return n
}
