package coord

import (
	"bytes"
	"cmp"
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
	if !p.wrote() && !p.found.diverged && !c.Mixed && len(c.Dots) == 1 &&
		d.answerWithRow(p.op, p.origin, p.owners, &res, c.After, wire.FlagConditional) {
		return stepAnswered
	}
	a.conditional, a.mixed, a.dot, a.moreDots = true, c.Mixed, c.Dots[0], slices.Clone(c.Dots[1:])
	return p.replicate(res, oneRow(c.After))
}

// voteAgain continues after a lost vote, on the row that a quorum has reported since. The written version may have been
// read, so it is never written again under another dot: that would be a second value to whoever consumed the first.
func (d *decider) voteAgain(p *operation, row causal.Row) step {
	a := &p.attempt
	mine := row.Find(a.dot)
	if mine == nil || !d.view.canVote(p.op.Partition, p.owners) { // overwritten, or no majority can decide
		return p.finish(status(wire.Uncertain))
	}
	if a.mixed { // removing its versions does not restore the row that it found
		if unchanged(row, cmp.Or(a.full, &a.rows).one, a.dot.Actor) {
			return p.replicate(p.result, oneRow(row))
		}
		return p.finish(status(wire.Uncertain))
	}
	removal := mine.Kind == causal.KindTombstone
	rest := row.Discard(causal.Context{Dots: append([]causal.Dot{a.dot}, a.moreDots...)})
	c := d.eval.run(d.evalTime(p), p.op, rest)
	res := wire.Reply(c.Reply)
	switch {
	case len(c.Dots) > 0 && overtaken(mine, rest):
		c.Events = c.Events[:0]
		d.withdraw(p, c)
		return p.finish(status(wire.Uncertain)) // the key is free, so a refusal would be untrue
	case len(rest.Versions) == 0, !removal && len(c.Dots) > 0 && sameReply(&res, &p.result):
		return p.replicate(p.result, oneRow(row)) // no rival won: propose the same version, merged with what was read
	case !removal && len(c.Dots) == 0:
		d.withdraw(p, c)
		return p.finish(res)
	case removal && len(c.Dots) > 0 && !isCollection(rest, d.evalTime(p)):
		// There is another value, which a new tombstone removes. A collection is different: the first attempt has
		// already removed elements, and the new reply would not return them to anybody.
		return d.propose(p, c)
	}
	return p.finish(status(wire.Uncertain)) // a rival's tombstone is there too, and either may have won the value
}

// unchanged reports whether a row has nothing from other actors that a conditional write had not seen when it was
// evaluated. The vector alone may have grown, by tombstones that were garbage-collected here but not yet elsewhere.
func unchanged(row, evaluated causal.Row, actor causal.Actor) bool {
	unseen := func(d causal.Dot) bool { return d.Actor != actor && !evaluated.Vector.Covers(d) }
	return !slices.ContainsFunc(row.Vector, unseen) ||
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
