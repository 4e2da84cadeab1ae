package coord

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// A conditional write must succeed for only one client, such as a SET NX that creates its key. A majority of owners
// votes on it; fallbacks never do. An owner accepts the row exactly as it was evaluated, and only as a fast-forward:
// the writer must have seen everything that the owner holds. Two majorities share an owner. The write that reached it
// second either had not seen the first and is refused, or had seen it and failed its condition. So there is one
// winner, without a lease, a term or a clock, at the cost of a plain write.

// maxVotes bounds the votes on one conditional write. Forwarding it counts as a vote.
const maxVotes = 10

// propose stores a conditional write that was evaluated after a read round, and starts the vote.
func (d *decider) propose(p *operation, c *types.Call) step {
	res, a := wire.Reply(c.Reply), &p.attempt
	if p.wrote() { // the first attempt published the events
		c.Events = c.Events[:0]
	}
	d.eval.commit(p.op, c)
	rows := d.justStored(c.After)
	if !p.wrote() && !p.found.diverged && !c.Mixed && len(c.Dots) == 1 &&
		d.answerWithRow(p.op, p.origin, p.owners, &res, rows, wire.FlagConditional) {
		return stepAnswered
	}
	a.conditional, a.mixed, a.dot, a.moreDots = true, c.Mixed, c.Dots[0], slices.Clone(c.Dots[1:])
	return p.replicate(res, rows)
}

// voteAgain continues after a lost vote, on the rows that a quorum has reported since. The written versions may have
// been read, so they are never written again under other dots: that would be a second value to a client that consumed
// the first. If no other operation wrote to the keys, the same versions are proposed again, merged with what was read.
func (d *decider) voteAgain(p *operation) step {
	rows, err := d.eval.rowsOf(p)
	if err != nil {
		return p.finish(d.corrupt(err))
	}
	a, rest, own := &p.attempt, rows.clone(), causal.Context{Dots: p.proposedDots()}
	a.useFullState()
	found := 0
	for i := range rows.len() {
		row := detached(rows.at(i).Flat())
		*rows.at(i), *rest.at(i) = row, row.Discard(own)
		found += len(row.Versions) - len(rest.at(i).Versions)
	}
	overwritten := found < len(own.Dots)
	if p.group == nil { // evaluating it again accounts for its other dots
		overwritten = rows.one.Find(a.dot) == nil
	}
	if overwritten || !d.canVote(p) || !d.sites.decides(p.op, &p.origin, p.group) {
		return p.finish(status(wire.Uncertain))
	}
	if p.group == nil && !a.mixed {
		return d.reevaluate(p, rows.one, rest.one)
	}
	switch written := p.writtenOf(rows); {
	case unrivaled(written, a.rows, a.dot.Actor):
		return p.replicate(p.result, written)
	case p.group != nil && p.group.delegated && vacated(*rest.at(0), rows.at(0).Find(a.dot), d.liveAt(p)):
		return p.replicate(p.result, written) // the key is absent, as the group found it
	case p.group != nil:
		return d.concedeGroup(p, rest.list)
	}
	return p.finish(status(wire.Uncertain)) // removing a mixed write's versions does not restore the row that it found
}

// proposedDots is the dots of all versions of a conditional write.
func (p *operation) proposedDots() []causal.Dot {
	if p.group != nil {
		return p.group.dots
	}
	return append([]causal.Dot{p.attempt.dot}, p.attempt.moreDots...)
}

// writtenOf selects the rows that the operation wrote from the rows of all of its keys.
func (p *operation) writtenOf(rows rowSet) rowSet {
	all := rows.list
	rows.list = nil
	for i := range all {
		if p.group.wrote[i] {
			rows.list = append(rows.list, all[i])
		}
	}
	return rows
}

// unrivaled reports whether no other actor has written to the rows since they were proposed. The rows of a transaction
// must not have gained or lost a version by its own actor either.
func unrivaled(rows, proposed rowSet, actor causal.Actor) bool {
	for i := range rows.len() {
		row, was := rows.at(i), proposed.at(i)
		if !unchanged(*row, *was, actor) || rows.multi && len(row.Versions) != len(was.Flat().Versions) {
			return false
		}
	}
	return true
}

// reevaluate decides a lost vote on a single command by running it on rest, which is row without the write's versions.
func (d *decider) reevaluate(p *operation, row, rest causal.Row) step {
	mine := row.Find(p.attempt.dot)
	removal := mine.Kind == causal.KindTombstone
	c := d.eval.run(d.evalTime(p), p.op, rest)
	res := wire.Reply(c.Reply)
	switch {
	case len(c.Dots) > 0 && overtaken(mine, rest):
		c.Events = c.Events[:0]
		d.withdraw(p, c)
		return p.finish(status(wire.Uncertain)) // the key is free, so a refusal would be untrue
	case len(rest.Versions) == 0, removal && seenBy(p.attempt.rows.one.Vector, rest),
		!removal && len(c.Dots) > 0 && sameReply(&res, &p.result):
		return p.replicate(p.result, oneRow(row)) // no rival won: propose the same version, merged with what was read
	case !removal && len(c.Dots) == 0:
		d.withdraw(p, c)
		return p.finish(res)
	case removal && len(c.Dots) > 0 && !isCollection(rest, d.liveAt(p)):
		// There is another value, which a new tombstone removes. A collection is different: the first attempt has
		// already removed elements, and the new reply would not return them to any client.
		return d.propose(p, c)
	}
	return p.finish(status(wire.Uncertain)) // a rival's tombstone is there too, and either may have won the value
}

// seenBy reports whether a write with this vector had seen all versions of a row. The row's vector may be larger, by
// writes that were garbage-collected at the writer but not yet elsewhere.
func seenBy(vector causal.Vector, row causal.Row) bool {
	return !slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return !vector.Covers(v.Dot) })
}

// unchanged reports whether a row has nothing from other actors that a conditional write had not seen when it was
// evaluated. The vector alone may have grown, by tombstones that were garbage-collected here but not yet elsewhere.
func unchanged(row, evaluated causal.Row, actor causal.Actor) bool {
	unseen := func(d causal.Dot) bool { return d.Actor != actor && !evaluated.Vector.Covers(d) }
	return !slices.ContainsFunc(row.Vector.Dots(), unseen) ||
		slices.EqualFunc(row.Flat().Versions, evaluated.Flat().Versions, func(x, y causal.Version) bool {
			return x.Dot == y.Dot
		})
}

// overtaken reports whether a conditionally written string is no newer than a version that the write had not seen. That
// version may be from another holder of the lock, and FENCE would not return a larger token for this one.
func overtaken(written *causal.Version, unseen causal.Row) bool {
	return written.Kind == causal.KindString &&
		slices.ContainsFunc(unseen.Versions, func(v causal.Version) bool { return v.HLC >= written.HLC })
}

// vacated reports whether the rest of a row has no value, and nothing as new as a conditionally written version. That
// is so if the writer had garbage-collected an earlier value sooner than this node.
func vacated(rest causal.Row, written *causal.Version, at int64) bool {
	return rest.LiveCount(at) == 0 &&
		!slices.ContainsFunc(rest.Versions, func(v causal.Version) bool { return v.HLC >= written.HLC })
}

func isCollection(row causal.Row, at int64) bool {
	v := row.Visible(at)
	return v != nil && v.Kind.Element()
}

func sameReply(a, b *wire.Result) bool {
	return a.Form == b.Form && a.Int == b.Int && bytes.Equal(a.Value, b.Value)
}

// withdraw deletes the version of a conditional write that lost, and nothing else. c was run on the row without it.
func (d *decider) withdraw(p *operation, c *types.Call) {
	c.AddTombstone()
	d.eval.commit(p.op, c)
	d.sendWithdrawal(p, oneRow(c.After))
}

// sendWithdrawal sends a withdrawal to the other owners, without waiting for them.
func (d *decider) sendWithdrawal(p *operation, rows rowSet) {
	for _, owner := range p.owners {
		if d.view.acceptsCopy(owner, p.op.Partition) {
			d.out.sendRows(owner, 0, p.op, rows)
		}
	}
}
