package coord

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// View is what this node believes about its peers: which are connected, syncing, out of disk space, slow, or have a
// skewed clock. From that it derives who coordinates and whether a quorum is possible. It sends and stores nothing.
type View struct {
	*local
	fallbacks [][]ring.NodeID           // by partition, computed on demand; see fallbacksOf
	current   func(ring.Partition) bool // see ReadFirstUnless; nil: always true

	up      map[ring.NodeID]bool
	lost    map[ring.NodeID]int64        // when the peer disconnected
	skewed  map[ring.NodeID]bool         // nodes that are alive but should not coordinate; only true entries
	syncing map[ring.NodeID]wire.Syncing // the peer's replicas in a full sync, as reported on this connection
	full    map[ring.NodeID]bool         // peers with a full disk; only true entries
	offsets map[ring.NodeID]clockOffset  // see Heard
	lagging map[ring.NodeID]int64        // until when the peer is asked last

	ticked      int64 // when Machine.Tick was last called
	graceUntil  int64 // see inGracePeriod
	staleUntil  int64 // after a pause, this node may not know yet that the others went on without it
	installedAt int64 // when the ring map came
}

func newView(l *local) View {
	return View{
		local:   l,
		up:      map[ring.NodeID]bool{},
		lost:    map[ring.NodeID]int64{},
		skewed:  map[ring.NodeID]bool{},
		syncing: map[ring.NodeID]wire.Syncing{},
		full:    map[ring.NodeID]bool{},
		offsets: map[ring.NodeID]clockOffset{},
		lagging: map[ring.NodeID]int64{},
	}
}

// connected records that a peer has connected or disconnected. Its reports on an earlier connection are void.
func (v *View) connected(peer ring.NodeID, up bool) {
	v.up[peer] = up
	if !up {
		v.lost[peer] = v.now
		delete(v.offsets, peer)
	}
	delete(v.syncing, peer)
	delete(v.full, peer)
}

// SetSkewed sets whether a node's clock is too skewed for it to coordinate.
func (v *View) SetSkewed(node ring.NodeID, skewed bool) {
	if skewed {
		v.skewed[node] = true
	} else {
		delete(v.skewed, node) // every operation looks here, and a lookup in an empty map is fastest
	}
}

// IsSkewed reports what SetSkewed was last told. A peer that is stopping counts as skewed too.
func (v *View) IsSkewed(node ring.NodeID) bool { return v.skewed[node] }

// ReadFirstUnless makes even the first owner read a quorum before it writes to a partition for which current is false.
// After a restart or a network partition, others may have coordinated writes, which would otherwise become siblings.
func (v *View) ReadFirstUnless(current func(ring.Partition) bool) { v.current = current }

// clockOffset is how many ms a peer's clock is ahead of ours, and how often it had jumped when that was measured.
type clockOffset struct {
	ms    int64
	jumps uint16
}

// Heard processes the hybrid logical clock in a frame's header; call it before the frame's messages. Deadlines are by
// the sender's clock. The fastest frame on this connection gives a lower bound for that clock's offset, so a late frame
// still looks late. The low 16 bits change when the sender's clock jumps, which voids earlier measurements.
func (v *View) Heard(now int64, peer ring.NodeID, hlc uint64) {
	x := clockOffset{int64(hlc>>16) - now, uint16(hlc)}
	if was, ok := v.offsets[peer]; !ok || x.jumps != was.jumps || x.ms > was.ms {
		v.offsets[peer] = x
	}
}

// Full sets whether a peer's disk is full, which each of its frames reports.
func (v *View) Full(peer ring.NodeID, full bool) {
	if full {
		v.full[peer] = true
	} else if len(v.full) > 0 {
		delete(v.full, peer)
	}
}

// hasSpace reports whether a node has free disk space, as far as this node knows.
func (v *View) hasSpace(n ring.NodeID) bool {
	if n == v.cfg.Self {
		return !v.store.Full()
	}
	return len(v.full) == 0 || !v.full[n]
}

// acceptsCopy reports whether an owner is a peer that can store a copy.
func (v *View) acceptsCopy(n ring.NodeID, p ring.Partition) bool {
	return n != v.cfg.Self && v.reaches(n, p) && v.hasSpace(n)
}

// live reports whether an owner, which may be this node, is reachable and not in a full sync.
func (v *View) live(n ring.NodeID, p ring.Partition) bool {
	if n == v.cfg.Self {
		return !v.selfSyncing(p)
	}
	return v.reaches(n, p)
}

const maxPenalty = 3

// penalty ranks a node as a coordinator: 0 is best, and a full disk is worse than a skewed clock.
func (v *View) penalty(n ring.NodeID) (x int) {
	if v.skewed[n] {
		x = 1
	}
	if !v.hasSpace(n) {
		x += 2
	}
	return x
}

// preferred is the preferred coordinator: the first live owner among those with the lowest penalty. It is a part of
// every quorum, and coordinates where the Election has no result.
func (v *View) preferred(p ring.Partition, owners []ring.NodeID) (ring.NodeID, bool) {
	for x := range maxPenalty + 1 {
		for _, o := range owners {
			if v.live(o, p) && v.penalty(o) == x {
				return o, true
			}
		}
	}
	return 0, false
}

// preferredPeer is the position of the preferred coordinator, or -1 if that is this node or there is none.
func (v *View) preferredPeer(p ring.Partition, owners []ring.NodeID) int {
	if n, ok := v.preferred(p, owners); ok && n != v.cfg.Self {
		return slices.Index(owners, n)
	}
	return -1
}

// Preferred returns a partition's preferred coordinator, or false if no owner is live.
func (v *View) Preferred(p ring.Partition) (ring.NodeID, bool) {
	return v.preferred(p, v.ring.OwnersOf(p))
}

// alternative is the best other owner to coordinate a request, apart from those in skip.
func (v *View) alternative(op *wire.Op, owners []ring.NodeID, skip ownerSet) (ring.NodeID, bool) {
	for x := range maxPenalty + 1 {
		for i, o := range owners {
			if o != v.cfg.Self && v.penalty(o) == x && !skip.has(i) && v.reaches(o, op.Partition) &&
				(v.hasSpace(o) || !op.Code.Write()) {
				return o, true
			}
		}
	}
	return 0, false
}

// mayBeStale reports whether the local replica is likely to lack writes that were acknowledged elsewhere.
func (v *View) mayBeStale(p ring.Partition, owners []ring.NodeID) bool {
	return owners[0] != v.cfg.Self || v.skewed[v.cfg.Self] || !v.inSync(p) || v.now < v.staleUntil ||
		v.current != nil && !v.current(p)
}

// readsLocally reports whether the local replica alone is a read quorum.
func (v *View) readsLocally(op *wire.Op) bool {
	return v.inSync(op.Partition) && (op.ReadOne || quorum(v.cfg.R, v.ring.OwnersOf(op.Partition)) == 1)
}

// readQuorumsOverlap reports whether a read sees all that an earlier one has returned, wherever it runs.
func (v *View) readQuorumsOverlap(op *wire.Op) bool {
	if !op.Code.Keyed() {
		return true
	}
	owners := v.ring.OwnersOf(op.Partition)
	return !op.ReadOne && 2*quorum(v.cfg.R, owners) > len(owners)
}

// unfitToRead reports whether this owner should not evaluate a read. Its clock, which decides what has expired, is
// skewed; or its disk is full, so its row may stay stale for long, and the read would ask no other owner.
func (v *View) unfitToRead(op *wire.Op) bool {
	return v.skewed[v.cfg.Self] ||
		quorum(v.cfg.R, v.ring.OwnersOf(op.Partition)) == 1 && !op.ReadOne && v.store.Full()
}

// markLagging makes a slow owner the last choice for a while. Otherwise every operation would wait for a hedge.
func (v *View) markLagging(owner ring.NodeID) { v.lagging[owner] = v.now + lagPeriod }

func (v *View) markAllLagging(owners []ring.NodeID, slow ownerSet) {
	for i, owner := range owners {
		if slow.has(i) {
			v.markLagging(owner)
		}
	}
}

// lags reports whether an owner was slow recently.
func (v *View) lags(owner ring.NodeID) bool {
	until, ok := v.lagging[owner]
	if ok && v.now >= until {
		delete(v.lagging, owner)
		ok = false
	}
	return ok
}

// inTurn calls f with the position of each other reachable owner, until f returns false. Owners that lag come last, as
// do those with a full disk, whose rows may be stale.
func (v *View) inTurn(p *operation, f func(i int) bool) {
	for _, last := range []bool{false, true} {
		if last && len(v.lagging) == 0 && len(v.full) == 0 {
			return
		}
		for i, owner := range p.owners {
			if i != p.self && v.reaches(owner, p.op.Partition) &&
				(v.lags(owner) || !v.hasSpace(owner)) == last && !f(i) {
				return
			}
		}
	}
}
