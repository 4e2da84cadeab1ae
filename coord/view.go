package coord

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// View is what this node believes of the others: who is up, is being filled, has room, lags behind or has a wrong
// clock; and from that, who coordinates and whether a quorum can be had. It sends nothing and stores nothing.
type View struct {
	*local
	fallbacks [][]ring.NodeID           // by partition, as far as they were needed: see fallbacksOf
	current   func(ring.Partition) bool // see ReadFirstUnless; nil: always

	up         map[ring.NodeID]bool
	lost       map[ring.NodeID]int64        // when the connection went
	passedOver map[ring.NodeID]bool         // skewed clocks: alive, but not to coordinate
	filling    map[ring.NodeID]wire.Syncing // peers' replicas that are being filled, as they said in this connection
	full       map[ring.NodeID]bool         // peers whose disk is full, no others: see Full
	ahead      map[ring.NodeID]lead         // peers' clocks: see Heard
	lagging    map[ring.NodeID]int64        // until when: see late

	ticked      int64 // when Machine.Tick was called last
	stoodUntil  int64 // see hopes
	doubtsUntil int64 // it has stood still, and may not have heard yet that the others went on without it
	mapped      int64 // when the ring map came
}

func newView(l *local) View {
	return View{
		local:      l,
		up:         map[ring.NodeID]bool{},
		lost:       map[ring.NodeID]int64{},
		passedOver: map[ring.NodeID]bool{},
		filling:    map[ring.NodeID]wire.Syncing{},
		full:       map[ring.NodeID]bool{},
		ahead:      map[ring.NodeID]lead{},
		lagging:    map[ring.NodeID]int64{},
	}
}

// connected notes that the connection to a peer stands, or is gone. What the peer said in another one counts no more.
func (v *View) connected(peer ring.NodeID, up bool) {
	if v.up[peer] = up; !up {
		v.lost[peer] = v.now
		delete(v.ahead, peer)
	}
	delete(v.filling, peer)
	delete(v.full, peer)
}

// PassOver says whether a node's clock is too far off for it to coordinate.
func (v *View) PassOver(node ring.NodeID, skewed bool) {
	if skewed {
		v.passedOver[node] = true
	} else {
		delete(v.passedOver, node) // every operation looks there, and an empty map answers at once
	}
}

// ReadFirstUnless makes the first owner, too, read a quorum before it writes to a partition for which current is false:
// after a boot or a cut others may have coordinated, and a write that has not seen theirs would stay beside it.
func (v *View) ReadFirstUnless(current func(ring.Partition) bool) { v.current = current }

// lead is by how many ms a peer's clock is ahead of ours, and how often it had jumped when that was found.
type lead struct {
	ms    int64
	jumps uint16
}

// Heard takes in the hybrid logical clock that a frame's header carries, before the frame's items. Deadlines are by
// the sender's clock: the smallest delay seen in this connection says how far that is ahead of ours (or less, by the
// fastest frame's time on the way), so that a late frame still looks late. The counter in the low bits changes when the
// sender's clock has jumped: what was seen before says nothing then.
func (v *View) Heard(now int64, peer ring.NodeID, hlc uint64) {
	x := lead{int64(hlc>>16) - now, uint16(hlc)}
	if was, ok := v.ahead[peer]; !ok || x.jumps != was.jumps || x.ms > was.ms {
		v.ahead[peer] = x
	}
}

// Full says whether a peer's disk is full, as each of its frames tells.
func (v *View) Full(peer ring.NodeID, full bool) {
	if full {
		v.full[peer] = true
	} else if len(v.full) > 0 {
		delete(v.full, peer)
	}
}

// takes reports whether a node has room for what is written, as far as this one knows.
func (v *View) takes(n ring.NodeID) bool {
	if n == v.cfg.Self {
		return !v.store.Full()
	}
	return len(v.full) == 0 || !v.full[n]
}

// unfit is 0 for a node that is to coordinate; of others the one with the least is the best.
func (v *View) unfit(n ring.NodeID) (x int) {
	if v.passedOver[n] {
		x = 1
	}
	if !v.takes(n) {
		x += 2
	}
	return x
}

const fitness = 4 // values of unfit

// live reports whether an owner can coordinate or hold a copy of the partition, as far as this node knows.
func (v *View) live(n ring.NodeID, p ring.Partition) bool {
	if n == v.cfg.Self {
		return !v.selfFilling(p)
	}
	return v.reaches(n, p)
}

// first is the owner that should coordinate: the first live one that has room and whose clock can be trusted, else the
// first of those that are next best.
func (v *View) first(p ring.Partition, owners []ring.NodeID) (ring.NodeID, bool) {
	for x := range fitness {
		for _, o := range owners {
			if v.live(o, p) && v.unfit(o) == x {
				return o, true
			}
		}
	}
	return 0, false
}

// First is the owner that coordinates a partition at present, false when there is none.
func (v *View) First(p ring.Partition) (ring.NodeID, bool) { return v.first(p, v.ring.OwnersOf(p)) }

// Leads reports whether this node would coordinate a write to the partition.
func (v *View) Leads(p ring.Partition) bool {
	first, ok := v.first(p, v.ring.OwnersOf(p))
	return ok && first == v.cfg.Self
}

// other is the owner beside this node that is best asked for an operation and is not among those passed over.
func (v *View) other(op *wire.Op, owners []ring.NodeID, over set) (ring.NodeID, bool) {
	for x := range fitness {
		for i, o := range owners {
			if o != v.cfg.Self && v.unfit(o) == x && !over.has(i) && v.reaches(o, op.Partition) &&
				(v.takes(o) || !op.Code.Write()) {
				return o, true
			}
		}
	}
	return 0, false
}

// lacksSome reports whether this replica's rows probably lack writes that were acknowledged elsewhere.
func (v *View) lacksSome(p ring.Partition, owners []ring.NodeID) bool {
	return owners[0] != v.cfg.Self || v.passedOver[v.cfg.Self] || !v.whole(p) || v.now < v.doubtsUntil ||
		v.current != nil && !v.current(p)
}

// misleads reports whether a read must not go by what this owner has: its clock, which decides what has expired, is
// off; or its disk is full, so that its row may be old for long, and no other owner would be asked.
func (v *View) misleads(op *wire.Op) bool {
	return v.passedOver[v.cfg.Self] ||
		quorum(v.cfg.R, v.ring.OwnersOf(op.Partition)) == 1 && !op.ReadOne && v.store.Full()
}

// late notes that the owners which were asked and have not answered lag behind: for a while others are asked first, or
// each operation that they are asked for would wait for a hedge.
func (v *View) late(p *pending) {
	for i, owner := range p.owners {
		if p.asked.has(i) {
			v.lagging[owner] = v.now + lagsFor
		}
	}
}

// lags reports whether an owner had to be hedged around lately.
func (v *View) lags(owner ring.NodeID) bool {
	until, ok := v.lagging[owner]
	if ok && v.now >= until {
		delete(v.lagging, owner)
		ok = false
	}
	return ok
}

// inTurn calls f with the position of each owner that can be asked, this node apart, until it returns false: those that
// lag behind, or whose disk is full and rows may be old, come last.
func (v *View) inTurn(p *pending, f func(i int) bool) {
	for _, last := range []bool{false, true} {
		if last && len(v.lagging) == 0 && len(v.full) == 0 {
			return
		}
		for i, owner := range p.owners {
			if i != p.self && v.reaches(owner, p.op.Partition) && (v.lags(owner) || !v.takes(owner)) == last && !f(i) {
				return
			}
		}
	}
}
