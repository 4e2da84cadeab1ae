package coord

import (
	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// crossing carries writes between sites. A coordinator sends each write that it stores to one owner in each other site,
// normally its coordinator, which stores it and passes it on to the other owners there. No copy is acknowledged:
// incremental sync brings those that are lost or left out.
type crossing struct {
	*local
	view     *View
	election *Election
	out      *sender
}

// receivers yields the owner in each other site that takes a partition's writes now.
func (x *crossing) receivers(p ring.Partition) func(yield func(ring.NodeID) bool) {
	return func(yield func(ring.NodeID) bool) {
		for i := range x.sites.others {
			to := x.election.coordinatorAmong(p, x.sites.others[i].owners[p], 0)
			if to != 0 && x.view.hasSpace(to) && !yield(to) {
				return
			}
		}
	}
}

// sendRow sends the row that the last Put has stored.
func (x *crossing) sendRow(op *wire.Op, row causal.Row) {
	rows := x.justStored(row)
	x.send(op, &rows)
}

// send sends rows that this node has written and stored.
func (x *crossing) send(op *wire.Op, rows *rowSet) {
	*rows = rows.mapLarge(func(row causal.Row) causal.Row {
		row, _ = wireForm(row, false, x.cfg.HeavyFrom)
		return row
	})
	for to := range x.receivers(op.Partition) {
		if x.cfg.Congested != nil && x.cfg.Congested(to) {
			x.Stats.CopiesLeftOut++
			continue
		}
		x.Stats.CopiesCrossed++
		x.out.sendCopy(to, 0, op, rows, 0)
	}
}

// sendFlush sends a range tombstone that this node has stored, even on a congested link. It leaves no rows, so a
// follower could get it only with the partition's whole backlog.
func (x *crossing) sendFlush(p ring.Partition, f *flushState) {
	for to := range x.receivers(p) {
		x.Stats.CopiesCrossed++
		it := x.out.send(to, wire.MsgFlush, 0)
		it.Partition, it.ActorID, it.Dot, it.Clock = p, f.dot.Actor, f.dot, new(f.clock.Clone())
	}
}

// hasCrossed reports whether a copy with an ID came from another site, and is to be passed on.
func (x *crossing) hasCrossed(from ring.NodeID, id uint64) bool {
	return id == 0 && x.sites.isFar(from)
}

// passOn sends a message from another site to the other owners in this one. f is wire.FlagPassedOn if this node has
// stored it.
func (x *crossing) passOn(it *wire.Message, f wire.Flags) {
	for _, owner := range x.ring.OwnersOf(it.Partition) {
		if !x.view.acceptsCopy(owner, it.Partition) {
			continue
		}
		msg := x.out.send(owner, it.Kind, 0)
		msg.Flags, msg.Partition, msg.Slot, msg.Key = f, it.Partition, it.Slot, it.Key
		msg.ActorID, msg.Dot, msg.Clock = it.ActorID, it.Dot, it.Clock
		x.out.attach(msg, rowsIn(it))
	}
}

// mayBeUnstored reports whether a copy may be another site's write, which a node that could not store it has passed
// on. Its actor ID is then not the sender's.
func (x *crossing) mayBeUnstored(it *wire.Message) bool {
	return x.sites.others != nil && it.ID == 0 && it.Has(wire.FlagMayDepend)
}

// passOnEntry is passOn for a copy that was appended to the log.
func (x *crossing) passOnEntry(c *shipping.Copy) {
	for _, owner := range x.ring.OwnersOf(c.Ref.Partition) {
		if x.view.acceptsCopy(owner, c.Ref.Partition) {
			x.out.ship(owner, 0, wire.FlagPassedOn, &c.Entry, nil)
		}
	}
}

// coordinatorAmong returns the candidate among another site's owners of a partition. If none runs, it returns a
// reachable one, which differs from turn to turn, or 0.
func (e *Election) coordinatorAmong(p ring.Partition, owners []ring.NodeID, turn int) (reachable ring.NodeID) {
	for _, o := range owners {
		if v := voterFor(e.voters, o, p, e.ring.Q); v != nil && v.votes.For(p) == o {
			return o
		}
	}
	for i := range owners {
		if o := owners[(i+turn)%len(owners)]; e.view.reaches(o, p) {
			return o
		}
	}
	return 0
}

// pathThrough returns the way to a partition's coordinator in another site, given a connected owner there. That owner
// is in between if it votes for a node to which the link is broken.
func (e *Election) pathThrough(p ring.Partition, owner ring.NodeID) path {
	if v := voterFor(e.voters, owner, p, e.ring.Q); v != nil {
		if vote := v.votes.For(p); vote != 0 && !e.view.up[vote] {
			return path{node: vote, via: owner}
		}
	}
	return path{node: owner}
}

// Announces reports whether this node is the one coordinator of a partition, among the connected sites, that acts on
// what all owners notice, such as an expiry.
func (e *Election) Announces(p ring.Partition) bool {
	return e.Leads(p) && e.coordinatorAmong(p, e.sites.homeOwners(p), 0) == 0
}
