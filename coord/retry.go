package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// A blind write, such as a plain SET, is evaluated on one owner's row. If a copy meets a value that the write had not
// seen, that value may have been acknowledged earlier through an owner that was unreachable: any two write quorums
// share an owner. So the coordinator reads a quorum and writes again, replacing its first attempt too. A value that the
// second attempt still meets is really concurrent.

// retry leads a stored write into another read round: a blind write after a conflict, a conditional write after a lost
// vote, a transaction that checks its watched keys, or any of them after a change of owners.
func (d *decider) retry(p *operation) step {
	// This node has lost its position, and its successor may read the first attempt.
	if (p.self < 0 || d.replicaOf(p.op.Partition) == nil) && !p.onlyCompares(d.store) {
		return p.finish(status(wire.Uncertain))
	}
	if !p.attempt.conditional {
		d.Stats.RetriedWrites++
	} else if p.group == nil || !p.group.won {
		d.Stats.LostVotes++
	}
	p.attempt.retried = true
	return stepReread
}

// writeAgain makes a blind write's second attempt, on the row that a quorum has reported. The reply stays the same.
func (d *decider) writeAgain(p *operation, row causal.Row) step {
	c, ok := d.eval.repeat(d.evalTime(p), p, row)
	switch {
	case !ok:
		return p.finish(uncertain(1, quorum(d.cfg.W, p.owners)))
	case c == nil:
		return p.complete()
	}
	d.eval.commit(p.op, c)
	return p.replicate(p.result, d.justStored(c.After))
}

// repeat evaluates the second attempt; the call is nil if there is nothing to write. A first attempt that another write
// has seen and replaced is never written again, or it would take effect twice. ok is false if that other write had not
// seen the conflicting value either, which may then survive.
func (e *Evaluator) repeat(at int64, p *operation, row causal.Row) (_ *types.Call, ok bool) {
	c, first := e.run(at, p.op, causal.Row{}), p.attempt.dot // it reads nothing, so this shows what it writes
	written, last := c.After.Flat().Versions, causal.Dot{Actor: first.Actor, Seq: max(first.Seq, p.attempt.lastSeq)}
	switch {
	case len(c.Dots) == 0: // this version of the program cannot run it
		return nil, false
	case c.Renews:
		c.Row = row
		if !c.Renew(written, last) {
			return nil, false
		}
		if len(c.Dots) > 0 {
			return c, true
		}
	case edited(row, written, last), builtOn(row, first, last):
		return nil, false
	case row.Find(first) != nil:
		c = e.run(at, p.op, row)
		c.Events = c.Events[:0]    // the first attempt published them
		res := wire.Reply(c.Reply) // a chain's reply may depend on randomness or on the time
		return c, len(c.Dots) > 0 && sameReply(&res, &p.result)
	}
	now := expiryTime(e.local, at, p.op)
	return nil, !hasSiblings(row, now) || e.othersAreFar(p.op.Partition, row, first.Actor, now)
}

// edited reports whether the first attempt, whose dots end at last, wrote a whole collection (as RESTORE does) that has
// changed since: an element is gone, or the same actor has written another.
func edited(row causal.Row, written []causal.Version, last causal.Dot) bool {
	gone := 0
	for i := range written {
		if written[i].Kind.Element() {
			gone++
		}
	}
	if gone == 0 {
		return false
	}
	for _, v := range row.Flat().Versions {
		if v.Kind.Element() && v.Dot.Actor == last.Actor {
			if v.Dot.Seq > last.Seq {
				return true
			}
			gone--
		}
	}
	return gone > 0
}

// builtOn reports whether another write may have seen the first attempt and changed the key without replacing it: INCR
// leaves a string in place, and EXPIRE leaves elements. A write that has seen the attempt has a later timestamp.
func builtOn(row causal.Row, first, last causal.Dot) bool {
	attempt := row.Find(first)
	return attempt != nil && slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		own := v.Dot.Actor == last.Actor && v.Dot.Seq <= last.Seq
		return (v.Kind == causal.KindCount || v.IsTTL()) && !own && v.HLC > attempt.HLC
	})
}

// mayPrecede reports whether a row has a write that an actor's write, with the vector seen, had not seen, and that may
// have been acknowledged in this site before. The writes of other sites are simply concurrent, and cause no retry.
// Neither does a tombstone, which any owner may write when it merges one of those.
func (l *local) mayPrecede(p ring.Partition, row causal.Row, actor causal.Actor, seen causal.Vector) bool {
	if l.sites.others == nil || l.cfg.IsFar == nil {
		return true
	}
	missed := func(d causal.Dot) bool {
		isTombstone := func(v causal.Version) bool { return v.Dot == d && v.Kind == causal.KindTombstone }
		return d.Actor != actor && !seen.Covers(d) && !l.cfg.IsFar(p, d.Actor) &&
			!slices.ContainsFunc(row.Versions, isTombstone)
	}
	return slices.ContainsFunc(row.Vector.Dots(), missed) ||
		slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return missed(v.Dot) })
}

// othersAreFar reports whether each live value of a row is an actor's own or from another site. None of them was then
// acknowledged in this site before a write of that actor that had not seen it.
func (l *local) othersAreFar(p ring.Partition, row causal.Row, actor causal.Actor, at int64) bool {
	if l.sites.others == nil || l.cfg.IsFar == nil {
		return false
	}
	return !slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		writer := v.Source().Dot.Actor // a TTL change copies the value
		return v.Live(at) && writer != actor && !l.cfg.IsFar(p, writer)
	})
}

// hasSiblings reports whether a row has several live values, not counting the elements of a collection.
func hasSiblings(row causal.Row, at int64) bool {
	n := 0
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Live(at) && !v.Kind.Element() {
			n++
		}
	}
	return n > 1
}

// contested reports whether a row has several live values for an element that a write has set. The write's elements
// are the versions in written that have the actor of from and are not older.
func contested(row, written causal.Row, from causal.Dot, at int64) bool {
	if row.Large() && !row.Elements.HasSiblings() {
		return false
	}
	written, _ = written.ToDelta()
	written = written.Flat()
	var set []causal.Version
	for _, v := range written.Versions {
		if v.Kind.Element() && v.Dot.Actor == from.Actor && v.Dot.Seq >= from.Seq {
			set = append(set, v)
		}
	}
	return len(set) > 0 && row.HasConflict(set, at)
}

// gainedSibling reports whether a row has merged another live value since a blind write replaced the key or some of its
// elements. first is the first of that write's dots.
func gainedSibling(row causal.Row, first causal.Dot, at int64) bool {
	if contested(row, row, first, at) {
		return true
	}
	if row.Large() { // it has no values but its elements
		return false
	}
	own := row.Find(first)
	return own != nil && slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Dot.Actor != first.Actor && v.Live(at) && !(own.Kind.Element() && v.Kind.Element())
	})
}
