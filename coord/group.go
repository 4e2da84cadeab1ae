package coord

import (
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// group is the extra state of an operation on several keys of a slot (types.Space). It has the same phases as one on a
// single key. An owner answers for all keys at one moment, and the written rows are sent in one message and stored
// atomically. The differences:
//   - Its keys are known only after it has run, and may depend on what it reads. New keys need another read round.
//   - A write reads a quorum first, unless it is conditional on all of its keys. It never uses answerWithRow.
//   - A transaction with WATCH is a conditional write whenever a majority is reachable.
type group struct {
	keys        []wire.KeyRow // the keys it touches, without rows; only grows between rounds
	overlay     []wire.KeyRow // by key: rows to use instead of the stored ones; see findings.overlay
	discovering bool          // this run only finds the keys, and another will follow
	rounds      int           // read rounds so far

	wrote   []bool        // by key; attempt.rows has the rows of these keys, in the same order
	dots    []causal.Dot  // all that it wrote
	creates bool          // it overwrote nothing, so it can be withdrawn
	watched []wire.KeyRow // see noteWatched
	won     bool          // it won its vote, and the watched keys are being read again
}

// maxKeyRounds bounds the read rounds that an operation needs because it finds new keys.
const maxKeyRounds = 16

const errKeys = "the transaction or script accessed new keys on every attempt"

// rowAt is the row that a group uses for its i-th key.
func (e *Evaluator) rowAt(op *wire.Op, g *group, i int) (causal.Row, error) {
	if i < len(g.overlay) {
		return g.overlay[i].Row, nil
	}
	return e.store.Look(op.Ref().WithKey(g.keys[i].Key))
}

// groupRows is the current rows of all of a group's keys, or only of those that it wrote.
func (e *Evaluator) groupRows(p *operation, all bool) (_ rowSet, err error) {
	g := p.group
	list := make([]wire.KeyRow, 0, len(g.keys))
	for i, k := range g.keys {
		if all || g.wrote[i] {
			if k.Row, err = e.rowAt(p.op, g, i); err != nil {
				return rowSet{}, err
			}
			list = append(list, k)
		}
	}
	return rowList(list), nil
}

// startGroup chooses the first round of a group that has just run on the local rows, with the reply res.
//
// A conditional write needs no read round if the owners vote on all of its keys, because a vote reveals anything that
// it had not seen. It must not overwrite, which could not be undone after a lost vote.
func (d *decider) startGroup(p *operation, res wire.Result) step {
	switch s := &d.eval.space; {
	case !p.op.Code.Write():
		p.early, p.result = true, res
	case s.Conditional && !s.Skipped && (s.Creates() || s.Removes()) && len(s.Changes()) == len(p.group.keys) &&
		!d.view.mayBeStale(p.op.Partition, p.owners) && d.view.canVote(p.op.Partition, p.owners):
		return d.commitGroup(p, res, true)
	default:
		d.Stats.ReadFirst++
	}
	return d.readStored(p)
}

// decideGroup evaluates a group after a read round.
func (d *decider) decideGroup(p *operation) step {
	g, s := p.group, &d.eval.space
	if g.won {
		return p.finish(d.eval.checkWatched(p))
	}
	read := len(g.keys)
	if err := d.eval.evaluate(d.evalTime(p), p.op, g); err != nil {
		return p.finish(d.corrupt(err))
	}
	if len(g.keys) > read {
		return stepReread
	}
	res := wire.Reply(s.Reply)
	if p.op.Code.Write() {
		canVote := d.view.canVote(p.op.Partition, p.owners)
		if s.Conditional && !canVote && (d.cfg.Strict || !s.Removes()) {
			return p.finish(d.view.unavailable(p.op, p.owners))
		}
		if len(s.Changes()) > 0 {
			return d.commitGroup(p, res, canVote && (s.Conditional || s.Compares))
		}
		d.out.Events = append(d.out.Events, s.Events...) // a script that only read may have published
	}
	rows, err := d.eval.rowsOf(p)
	if err != nil {
		return p.finish(d.corrupt(err))
	}
	return d.confirm(p, res, rows)
}

// commitGroup stores what the group wrote and replicates it, by a vote if vote is set.
func (d *decider) commitGroup(p *operation, res wire.Result, vote bool) step {
	res, written := d.eval.commitAll(p.op, p.group, res)
	if len(written) == 0 {
		return p.finish(res)
	}
	if vote {
		p.attempt.conditional, p.attempt.dot = true, p.group.dots[0]
	}
	if vote && d.eval.space.Compares {
		if err := d.eval.noteWatched(p); err != nil {
			return p.finish(d.corrupt(err))
		}
	}
	return p.replicate(res, rowList(written))
}

// concedeGroup ends a group that has lost its vote to a rival. rest is its rows without its own versions. A group that
// only created keys is withdrawn if its condition now fails. Any other outcome is uncertain.
func (d *decider) concedeGroup(p *operation, rest []wire.KeyRow) step {
	g := p.group
	g.overlay = rest
	err := d.eval.evaluate(d.evalTime(p), p.op, g)
	g.overlay = nil
	if err != nil || !g.creates || len(d.eval.space.Changes()) > 0 {
		return p.finish(status(wire.Uncertain))
	}
	res := wire.Reply(d.eval.space.Reply)
	if len(g.keys) > len(rest) { // the reply depends on keys that no quorum was asked for
		g.keys, res = g.keys[:len(rest)], status(wire.Uncertain)
	}
	if !d.withdrawGroup(p, rest) {
		res = status(wire.Uncertain)
	}
	return p.finish(res)
}

// withdrawGroup is withdraw for several keys. rest is their rows without the group's versions. It reports false
// if the rows are too large to be written.
func (d *decider) withdrawGroup(p *operation, rest []wire.KeyRow) bool {
	s := &d.eval.space
	s.Begin(p.op.Slot, d.eval.snapshot(d.wall(), p.op))
	for i, k := range p.group.keys {
		if p.group.wrote[i] {
			s.AddRow(k.Key, rest[i].Row)
			s.On(k.Key, (*types.Call).AddTombstone)
		}
	}
	_, written := d.eval.commitAll(p.op, p.group, wire.Result{})
	if len(written) > 0 {
		d.sendWithdrawal(p, rowList(written))
	}
	return len(written) > 0
}
