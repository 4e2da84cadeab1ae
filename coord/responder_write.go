package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onWrite takes in a container that a peer coordinated, or writes back. Id 0: nobody waits for the acknowledgement.
func (r *responder) onWrite(from ring.NodeID, it *wire.Item) {
	rep := r.replicaOf(it.Partition)
	if rep == nil || r.store.Full() && !(r.held.awaited(it.Key) && r.lastCopy(it.Row.Size())) {
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	row, err := r.store.Look(it.Ref())
	if err != nil {
		r.Stats.Unreadable++
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	if it.Has(wire.FlagPart) && rep.Voids(row, it.Row) {
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	r.promises.heardLife(from, it.Partition, it.ActorID)
	if it.Row.IsReference() {
		r.takeReference(from, it, row)
		return
	}
	if !it.Has(wire.FlagConditional) && r.hold(from, it, row) {
		return
	}
	if it.Has(wire.FlagConditional) {
		switch {
		case !r.whole(it.Partition): // it may have forgotten what forbids this
			r.acknowledge(from, it, wire.FlagRefused)
		case r.accepts(rep, it.Ref(), row, it.Row):
			r.acknowledge(from, it, 0)
		case it.Row.Delta != nil && !row.Vector.CoversAll(it.Row.Delta.From):
			r.acknowledge(from, it, wire.FlagRefused|wire.FlagLacks)
		default:
			r.acknowledge(from, it, wire.FlagRefused|wire.FlagUncovered)
		}
		return
	}
	r.takeCopy(from, it, rep, row)
	r.release(it.Key)
}

// takeReference tells who writes back whether this node has all that a reference stands for.
func (r *responder) takeReference(from ring.NodeID, it *wire.Item, row causal.Row) {
	if row.Resolves(it.Row) {
		r.acknowledge(from, it, 0)
	} else {
		r.acknowledge(from, it, wire.FlagRefused|wire.FlagLacks)
	}
}

// takeCopy merges a copy into the row, and returns the outcome.
func (r *responder) takeCopy(
	from ring.NodeID, it *wire.Item, rep *causal.Replica, row causal.Row,
) causal.Row {
	a := r.admit(rep, it.Ref(), row, it.Row)
	switch {
	case !r.beside(&a, it.ActorID, it.Row):
		r.acknowledge(from, it, 0)
	case it.ID == 0 && len(a.Fresh) > 0:
		r.Stats.Conflicts++ // nobody waits to be told
	default:
		r.acknowledge(from, it, wire.FlagUncovered)
	}
	return a.Row
}

// onWriteAll takes in rows that a peer coordinated, or writes back, in one piece.
func (r *responder) onWriteAll(from ring.NodeID, it *wire.Item) {
	rep := r.replicaOf(it.Partition)
	if rep == nil || r.store.Full() || it.Has(wire.FlagConditional) && !r.whole(it.Partition) {
		r.acknowledge(from, it, wire.FlagRefused)
		return
	}
	r.promises.heardLife(from, it.Partition, it.ActorID)
	own := make([]causal.Row, len(it.Rows))
	for i := range it.Rows {
		var err error
		if own[i], err = r.store.Look(it.Rows[i].In(it.Partition)); err != nil {
			r.Stats.Unreadable++
			r.acknowledge(from, it, wire.FlagRefused)
			return
		}
		if d := it.Rows[i].Row.Delta; d != nil && !own[i].Vector.CoversAll(d.From) ||
			!own[i].Resolves(it.Rows[i].Row) {
			r.lacks(from, it)
			return
		}
		if it.Has(wire.FlagPart) && rep.Voids(own[i], it.Rows[i].Row) {
			r.acknowledge(from, it, wire.FlagRefused)
			return
		}
		if !it.Has(wire.FlagConditional) {
			continue
		}
		if _, ok := rep.FastForward(own[i], it.Rows[i].Row); !ok {
			r.acknowledge(from, it, wire.FlagRefused|wire.FlagUncovered)
			return
		}
	}
	f := wire.Flags(0)
	r.store.Together(func() {
		for i := range it.Rows {
			x := &it.Rows[i]
			if a := r.admit(rep, x.In(it.Partition), own[i], x.Row); r.beside(&a, it.ActorID, x.Row) {
				f = wire.FlagUncovered
			}
		}
	})
	r.acknowledge(from, it, f)
}

// onFlush takes in a range tombstone.
func (r *responder) onFlush(from ring.NodeID, it *wire.Item) {
	rep := r.replicaOf(it.Partition)
	if rep == nil || r.store.Full() {
		r.out.send(from, wire.ItemAck, it.ID).Flags = wire.FlagRefused
		return
	}
	r.promises.heardLife(from, it.Partition, it.ActorID)
	Drop(r.store, rep, it.Partition, it.Dot, it.Clock)
	r.acknowledge(from, it, 0)
}

// acknowledge answers a copy if anybody waits for that.
func (r *responder) acknowledge(from ring.NodeID, it *wire.Item, f wire.Flags) {
	if f&wire.FlagRefused != 0 && r.replicaOf(it.Partition) != nil {
		r.refused.note(it.Partition, it)
	}
	switch {
	case it.ID == 0:
	case f&wire.FlagRefused == 0 && r.promises.Quiet(it.Partition, false) &&
		r.promises.postpone(from, it.Partition, &wire.Item{Kind: wire.ItemAck, ID: it.ID, Flags: f}):
	default:
		r.out.send(from, wire.ItemAck, it.ID).Flags = f
	}
}

// admit merges a container into the row by the late-message rule and stores the outcome.
func (r *responder) admit(
	rep *causal.Replica, ref wire.Ref, row, in causal.Row,
) causal.Admitted {
	if in.IsReference() { // the row Resolves it
		return causal.Admitted{Row: row}
	}
	a := rep.Admit(row, in)
	if a.TwoValues {
		r.Stats.TwoValues++
	}
	if a.Changed || len(a.Fresh) > 0 {
		r.store.Put(ref, a.Row, a.Fresh)
	}
	return a
}

// accepts votes on a claim: it is stored, exactly as it came, or not at all.
func (r *responder) accepts(
	rep *causal.Replica, ref wire.Ref, row, in causal.Row,
) bool {
	if !r.whole(ref.Partition) {
		return false
	}
	a, ok := rep.FastForward(row, in)
	if ok && (a.Changed || len(a.Fresh) > 0) {
		r.store.Put(ref, a.Row, a.Fresh)
	}
	return ok
}

// strip takes from the local row what flushes dropped at another owner. The flush itself comes by pull.
func (r *responder) strip(op *wire.Op, key []byte, row causal.Row, dropped *causal.Clock) causal.Row {
	if rep := r.store.Replica(op.Partition); row.Large() && rep.Flushed.Covers(dropped) {
		return row
	}
	large := row.Large()
	row = row.Flat()
	left := undropped(row, dropped)
	if len(left.Versions) < len(row.Versions) {
		if large && len(left.Versions) > 0 {
			r.stripped = r.now + heldFor
		}
		r.store.Put(op.Ref().Beside(key), left, nil)
	}
	return left
}

// beside reports whether what a container brought stands beside a value that it had not seen. What came first, but was
// written later, is none: it had seen the container, or is of the same life, which knows what it wrote before. Nor is a
// value that has ended for everybody: owners reap it at different moments, so that what is written at one after that
// has not seen what another still has. Elements of one collection are not beside each other, but together, unless they
// are values of the same one.
func (r *responder) beside(a *causal.Admitted, life causal.Actor, in causal.Row) bool {
	if !a.Uncovered {
		return false
	}
	ended := r.wall(r.now) - 2*causal.SkewBound
	if a.Row.AnySibling(in.Versions, life, in.Vector, ended) {
		return true
	}
	elements := in.Delta != nil ||
		slices.ContainsFunc(in.Versions, func(v causal.Version) bool { return v.Kind.Element() })
	unseen := func(v causal.Version) bool {
		return v.Dot.Actor != life && v.Live(ended) && !in.Vector.Covers(v.Dot) && !(elements && v.Kind.Element())
	}
	brought := func(v causal.Version) bool { return in.Find(v.Dot) != nil }
	return slices.ContainsFunc(a.Row.Versions, unseen) && slices.ContainsFunc(a.Row.Versions, brought)
}

// joined reports whether this node's row has taken in a value since a write replaced all that it held, of a key or of
// an element.
func (r *responder) joined(row causal.Row, made causal.Dot) bool {
	// made is only the first of the elements that were written
	if contested(row, row, made, r.wall(r.now)-2*causal.SkewBound) {
		return true
	}
	own := row.Find(made)
	return own != nil && slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Dot.Actor != made.Actor && v.Live(r.wall(r.now)-2*causal.SkewBound) &&
			!(own.Kind.Element() && v.Kind.Element())
	})
}

// lastCopies is how many bytes of copies are still taken that were under way when the disk was found to be full: writes
// that this node forwarded, and that count on it.
const lastCopies = 256 << 10

// lastCopy reports whether there is room for one more copy of so many bytes.
func (r *responder) lastCopy(bytes int) bool {
	if !r.store.Full() {
		r.overdrawn = 0
		return true
	}
	r.overdrawn += bytes
	return r.overdrawn <= lastCopies
}
