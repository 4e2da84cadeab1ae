package coord

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// A claim is a write whose "yes" only one client may hear, such as a SET NX that made its key. A majority of owners
// votes on it, and hints never do: an owner takes the row, exactly as it was evaluated, only as a fast-forward, which
// is when the writer had seen all that the owner holds. Two claims that majorities took share an owner; whichever came
// second there had not seen the first, or it would have been refused when it was evaluated. So there is one winner,
// without a lease, a term or a clock, at the price of a plain write.
//
// Who is refused reads a quorum and decides again; see voteAgain.

// maxVotes bounds how often one claim is voted on.
const maxVotes = 10

// claim stores what a command claims, after a quorum was read, and has it voted on.
func (m *Machine) claim(p *pending, c *types.Call) {
	res := wire.Reply(c.Reply)
	if p.wrote() { // it was told
		c.Events = c.Events[:0]
	}
	m.Eval.keep(p.op, c)
	if !p.wrote() && !p.differed && !c.Mixed && len(c.Dots) == 1 &&
		m.answerWithRow(p.op, p.origin(), p.owners, &res, c.After, wire.FlagConditional) {
		m.forget(p)
		return
	}
	p.claim, p.mixed, p.made, p.more = true, c.Mixed, c.Dots[0], slices.Clone(c.Dots[1:])
	m.replicate(p, res, c.After)
}

// mark is the flag of the copies that an operation sends.
func (p *pending) mark() wire.Flags {
	f := wire.Flags(0)
	if p.claim && p.phase == phaseWrite {
		f = wire.FlagConditional
	}
	if p.phase == phaseWriteBack || p.differed {
		f |= wire.FlagPart
	}
	return f
}

// voteAgain goes on with a claim that too few owners took, on the row that a quorum has told since. The version that
// was written may have been seen, so it is never written again under another dot: that would be a second value to
// whoever took the first.
func (m *Machine) voteAgain(now int64, p *pending, row causal.Row) {
	mine := row.Find(p.made)
	if mine == nil || !m.View.majority(p.op.Partition, p.owners) { // somebody built on it, or nobody can decide
		m.finish(p, status(wire.Uncertain))
		return
	}
	if p.mixed { // the row without its versions is not what it found
		if untouched(row, *cmp.Or(p.all, &p.row), p.made.Actor) {
			m.replicate(p, p.result, row)
		} else {
			m.finish(p, status(wire.Uncertain))
		}
		return
	}
	removal := mine.Kind == causal.KindTombstone
	rest := row.Discard(causal.Context{Dots: append([]causal.Dot{p.made}, p.more...)})
	c := m.Eval.run(now+p.drift, p.op, rest)
	res := wire.Reply(c.Reply)
	switch {
	case len(c.Dots) > 0 && overtaken(mine, rest):
		c.Events = c.Events[:0]
		m.withdraw(p, c)
		m.finish(p, status(wire.Uncertain)) // the key is free, so "no" would be untrue
	case len(rest.Versions) == 0, !removal && len(c.Dots) > 0 && sameReply(&res, &p.result):
		m.replicate(p, p.result, row) // nobody else has it: the same version again, beside what was read
	case !removal && len(c.Dots) == 0:
		m.withdraw(p, c)
		m.finish(p, res)
	case removal && len(c.Dots) > 0:
		m.claim(p, c) // another value, which a new tombstone takes
	default: // another's tombstone stands there: who has the value?
		m.finish(p, status(wire.Uncertain))
	}
}

// untouched reports whether a row holds nothing of other lives that a claim had not seen when it was evaluated.
// Its vector alone may have grown by what was reaped here and not yet elsewhere.
func untouched(row, evaluated causal.Row, life causal.Actor) bool {
	unseen := func(d causal.Dot) bool { return d.Actor != life && !evaluated.Vector.Covers(d) }
	return !slices.ContainsFunc(row.Vector, unseen) ||
		slices.EqualFunc(row.Flat().Versions, evaluated.Flat().Versions, func(x, y causal.Version) bool {
			return x.Dot == y.Dot
		})
}

// overtaken reports whether a claimed string is no newer than something that its claim had not seen. That may be what
// another holder of the lock has left, and FENCE would answer no more for this one than it did for that one.
func overtaken(claimed *causal.Version, unseen causal.Row) bool {
	return claimed.Kind == causal.KindString &&
		slices.ContainsFunc(unseen.Versions, func(v causal.Version) bool { return v.HLC >= claimed.HLC })
}

func sameReply(a, b *wire.Result) bool {
	return a.Form == b.Form && a.Int == b.Int && bytes.Equal(a.Value, b.Value)
}

// withdraw takes back the version of a claim that was refused, and nothing else. The call was run on the row without
// it.
func (m *Machine) withdraw(p *pending, c *types.Call) {
	c.Bury()
	m.Eval.keep(p.op, c)
	for _, owner := range p.owners {
		if owner != m.cfg.Self && m.View.reaches(owner, p.op.Partition) && m.View.takes(owner) {
			m.out.sendRow(owner, 0, p.op, c.After)
		}
	}
}
