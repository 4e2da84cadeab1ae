package coord

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// places is how many owners can take a copy.
func (v *View) places(p ring.Partition, owners []ring.NodeID) (n int) {
	for _, o := range owners {
		if v.live(o, p) && v.takes(o) {
			n++
		}
	}
	return n
}

// votes is how many owners must take a claim. Any so many share an owner with those of every other claim, and with
// those that hold an acknowledged plain write.
func (v *View) votes(owners []ring.NodeID) int {
	return max(quorum(v.cfg.R, owners), quorum(v.cfg.W, owners), len(owners)/2+1)
}

// majority reports whether enough owners can be expected to vote.
func (v *View) majority(p ring.Partition, owners []ring.NodeID) bool {
	n := v.places(p, owners)
	if !v.whole(p) {
		n-- // this one may have forgotten what forbids the claim
	}
	return n >= v.votes(owners)
}

// fallbacksOf is the partition's fallbacks in order, made when they are first needed.
func (v *View) fallbacksOf(p ring.Partition) []ring.NodeID {
	if v.fallbacks == nil {
		v.fallbacks = make([][]ring.NodeID, v.ring.Q)
	}
	if v.fallbacks[p] == nil {
		v.fallbacks[p] = v.ring.Fallbacks(p)
	}
	return v.fallbacks[p]
}

// enoughFor reports whether W places can be expected to take a write.
func (v *View) enoughFor(op *wire.Op, owners []ring.NodeID) bool {
	short := quorum(v.cfg.W, owners) - v.places(op.Partition, owners) - v.arriving(op.Partition, owners)
	if short <= 0 || v.cfg.Strict || !op.Code.Keyed() {
		return short <= 0
	}
	for _, f := range v.fallbacksOf(op.Partition) {
		if v.up[f] && v.takes(f) && position(owners, f) < 0 {
			short--
		}
	}
	return short <= 0
}

// unreachable is the answer to an operation that no owner can be asked for, or that too few can take.
func (v *View) unreachable(op *wire.Op, owners []ring.NodeID) wire.Result {
	if !op.Code.Write() {
		return status(wire.ClusterDown)
	}
	live := 0
	for _, o := range owners {
		if v.live(o, op.Partition) {
			live++
		}
	}
	if live >= quorum(v.cfg.W, owners) && v.places(op.Partition, owners) < live {
		return wire.Result{Status: wire.Failed, Err: DiskFull}
	}
	return status(wire.NoReplicas)
}

// hidesWrites reports whether fewer than W owners have room and others may keep hints for them: then a write may stand
// on one owner alone, and R full ones, which answer like any other, would not know of it. So a read asks them all.
func (v *View) hidesWrites(p *pending) bool {
	return !v.cfg.Strict && (len(v.full) > 0 || v.store.Full()) &&
		v.places(p.op.Partition, p.owners) < quorum(v.cfg.W, p.owners)
}

// coming reports whether an owner that is up is about to take its place, which takes a moment after a map came; who
// needs longer is as one that is being filled. One that has refused may not have said yet that it does not act for the
// place.
func (v *View) coming(part ring.Partition, o ring.NodeID, refused bool) bool {
	if v.ring.PriorOf(part, o) == 0 || v.now >= v.mapped+v.cfg.Timeout {
		return false
	}
	if o == v.cfg.Self {
		return v.selfFilling(part)
	}
	return v.up[o] && (refused || !v.reaches(o, part))
}

// comes reports whether an operation has an owner that is coming.
func (v *View) comes(p *pending) bool {
	for i, o := range p.owners {
		if v.coming(p.op.Partition, o, p.refused.has(i)) {
			return true
		}
	}
	return false
}

// arriving is the number of owners that are coming.
func (v *View) arriving(part ring.Partition, owners []ring.NodeID) (n int) {
	for _, o := range owners {
		if v.coming(part, o, false) {
			n++
		}
	}
	return n
}
