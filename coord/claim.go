package coord

import (
	"bytes"
	"slices"

	"shoal/causal"
	"shoal/ring"
	"shoal/types"
	"shoal/wire"
)

// A claim is a write whose "yes" only one client may hear, such as a SET NX that made its key. A majority of owners
// votes on it, and hints never do: an owner takes the row, exactly as it was evaluated, only as a fast-forward, which
// is when the writer had seen all that the owner holds. Two claims that majorities took share an owner; whichever came
// second there had not seen the first, or it would have been refused when it was evaluated. So there is one winner,
// without a lease, a term or a clock, at the price of a plain write.
//
// Who is refused reads a quorum and decides again; see voteAgain.

// votes is how many owners must take a claim. Any so many share an owner with those of every other claim, and with
// those that hold an acknowledged plain write.
func (m *Machine) votes(owners []ring.NodeID) int {
	return max(quorum(m.cfg.R, owners), quorum(m.cfg.W, owners), len(owners)/2+1)
}

// maxVotes bounds how often one claim is voted on.
const maxVotes = 10

// majority reports whether enough owners can be expected to vote.
func (m *Machine) majority(p ring.Partition, owners []ring.NodeID) bool {
	n := m.places(p, owners)
	if !m.whole(p) {
		n-- // this one may have forgotten what forbids the claim
	}
	return n >= m.votes(owners)
}

// claim stores what a command claims, after a quorum was read, and has it voted on.
func (m *Machine) claim(p *pending, c *types.Call) {
	res := wire.Reply(c.Reply)
	if p.wrote() { // it was told
		c.Events = c.Events[:0]
	}
	m.keep(p.op, c)
	if !p.wrote() && !p.differed && len(c.Dots) == 1 &&
		m.answerWithRow(p.op, p.origin(), p.owners, &res, c.After, wire.FlagClaim) {
		m.forget(p)
		return
	}
	p.claim, p.made, p.more = true, c.Dots[0], slices.Clone(c.Dots[1:])
	m.replicate(p, res, c.After)
}

// mark is the flag of the copies that an operation sends.
func (p *pending) mark() wire.Flags {
	f := wire.Flags(0)
	if p.claim && p.phase == phaseWrite {
		f = wire.FlagClaim
	}
	if p.phase == phaseWriteBack || p.differed {
		f |= wire.FlagPart
	}
	return f
}

// accepts votes on a claim: it is stored, exactly as it came, or not at all.
func (m *Machine) accepts(
	rep *causal.Replica, p ring.Partition, s ring.Slot, key []byte, row, in causal.Container,
) bool {
	if !m.whole(p) {
		return false
	}
	a, ok := rep.FastForward(row, in)
	if ok && (a.Changed || len(a.Fresh) > 0) {
		m.store.Put(p, s, key, a.Row, a.Fresh)
	}
	return ok
}

// voteAgain goes on with a claim that too few owners took, on the row that a quorum has told since. The version that
// was written may have been seen, so it is never written again under another dot: that would be a second value to
// whoever took the first.
func (m *Machine) voteAgain(now int64, p *pending, row causal.Container) {
	mine := row.Find(p.made)
	if mine == nil || !m.majority(p.op.Partition, p.owners) { // somebody built on it, or nobody can decide
		m.finish(p, status(wire.Uncertain))
		return
	}
	removal := mine.Kind == causal.KindTombstone
	rest := row.Discard(causal.Context{Dots: append([]causal.Dot{p.made}, p.more...)})
	c := m.run(now+p.drift, p.op, rest)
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

// overtaken reports whether a claimed string is no newer than something that its claim had not seen. That may be what
// another holder of the lock has left, and FENCE would answer no more for this one than it did for that one.
func overtaken(claimed *causal.Version, unseen causal.Container) bool {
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
	m.keep(p.op, c)
	for _, owner := range p.owners {
		if owner != m.cfg.Self && m.reaches(owner, p.op.Partition) && m.takes(owner) {
			m.sendRow(owner, 0, p.op, c.After)
		}
	}
}
