package coord

import (
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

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
	overlay     []causal.Row  // by key: rows to use instead of the stored ones; see findings.overlay
	discovering bool          // this run only finds the keys, and another will follow
	rounds      int           // read rounds so far

	copies []wire.KeyRow // the rows that other owners are sent, in the order of keys
	copyOf []int         // by key: its index in copies, or -1
	delta  bool          // some copies are deltas
	full   []wire.KeyRow // conditional and delta: see attempt.full

	dots    []causal.Dot  // all that it wrote
	creates bool          // it overwrote nothing, so it can be withdrawn
	watched []wire.KeyRow // see noteWatched
	won     bool          // it won its vote, and the watched keys are being read again
}

// maxKeyRounds bounds the read rounds that an operation needs because it finds new keys.
const maxKeyRounds = 16

const errKeys = "the operation finds ever more keys to look at"

// rowAt is the row that a group uses for its i-th key.
func (e *Evaluator) rowAt(op *wire.Op, g *group, i int) (causal.Row, error) {
	if i < len(g.overlay) {
		return g.overlay[i], nil
	}
	return e.store.Look(op.Ref().Beside(g.keys[i].Key))
}

// rowsOf is a group's keys with the rows that it uses.
func (e *Evaluator) rowsOf(p *operation) (rows []wire.KeyRow, err error) {
	rows = slices.Clone(p.group.keys)
	for i := range rows {
		if rows[i].Row, err = e.rowAt(p.op, p.group, i); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// digestAll is the combined digest of several rows.
func digestAll(rows []wire.KeyRow) uint64 {
	b := make([]byte, 0, 8*len(rows))
	for i := range rows {
		b = binary.BigEndian.AppendUint64(b, rows[i].Row.Digest())
	}
	return xxhash.Sum64(b)
}

// digestOf is the digest of an answer's rows.
func digestOf(it *wire.Item) uint64 {
	if it.Kind == wire.ItemRowAll {
		return digestAll(it.Rows)
	}
	return it.Row.Digest()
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
	if p.attempt.conditional {
		return d.voteOnGroupAgain(p)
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
	g.setCopies(rows)
	return d.confirm(p, res, digestAll(rows), causal.Row{})
}

// commitGroup stores what the group wrote and replicates it, by a vote if vote is set.
func (d *decider) commitGroup(p *operation, res wire.Result, vote bool) step {
	g := p.group
	if res = d.eval.commitAll(p.op, g, res); len(g.copies) == 0 {
		return p.finish(res)
	}
	if vote {
		p.attempt.conditional, p.attempt.dot = true, g.dots[0]
	}
	if vote && d.eval.space.Compares {
		if err := d.eval.noteWatched(p); err != nil {
			return p.finish(d.corrupt(err))
		}
	}
	g.toWireForm(vote)
	return p.replicate(res, causal.Row{})
}

// refresh updates a group's copies to the current rows. Deltas and the copies of a conditional write are kept.
func (e *Evaluator) refresh(p *operation) (err error) {
	g := p.group
	if p.attempt.conditional || g.delta {
		return nil
	}
	copies := slices.Clone(g.copies) // an outgoing message may point to the old ones
	for i, at := range g.copyOf {
		if at < 0 {
			continue
		}
		if copies[at].Row, err = e.rowAt(p.op, g, i); err != nil {
			return err
		}
	}
	g.copies = copies
	return nil
}

// setCopies sets the rows to send, which are in the same order as the keys.
func (g *group) setCopies(copies []wire.KeyRow) {
	g.copies, g.copyOf = copies, g.copyOf[:0]
	next := 0
	for i := range g.keys {
		at := -1
		if next < len(copies) && string(copies[next].Key) == string(g.keys[i].Key) {
			at = next
			next++
		}
		g.copyOf = append(g.copyOf, at)
	}
}

// toWireForm applies wireForm to the copies.
func (g *group) toWireForm(vote bool) {
	g.delta, g.full = false, nil
	full := slices.Clone(g.copies)
	for i := range g.copies {
		row, delta := wireForm(full[i].Row, vote)
		g.copies[i].Row, g.delta = row, g.delta || delta
	}
	if vote && g.delta {
		g.full = full
	}
}

// useFullState stops sending deltas.
func (g *group) useFullState() {
	if g.delta = false; g.full != nil {
		g.copies, g.full = flat(g.full), nil
	}
}

// flat is the full state of rows, as it is sent.
func flat(rows []wire.KeyRow) []wire.KeyRow { return mapLarge(rows, causal.Row.Flat) }

// mapLarge converts rows with a function that changes only large ones. It copies the list only if it has any.
func mapLarge(rows []wire.KeyRow, convert func(causal.Row) causal.Row) []wire.KeyRow {
	if !slices.ContainsFunc(rows, isLarge) {
		return rows
	}
	rows = slices.Clone(rows)
	for i := range rows {
		rows[i].Row = convert(rows[i].Row)
	}
	return rows
}

func isLarge(r wire.KeyRow) bool { return r.Row.Large() }

// voteOnGroupAgain is voteAgain for several keys. If nobody else wrote to any of them, the same versions are proposed
// again, merged with what was read. A group that only created keys is withdrawn if its condition now fails. Any other
// outcome is uncertain.
func (d *decider) voteOnGroupAgain(p *operation) step {
	g := p.group
	g.useFullState()
	rest := make([]causal.Row, len(g.keys))
	copies, found, unrivaled := slices.Clone(g.copies), 0, true
	for i := range g.keys {
		row, err := d.store.Row(p.op.Ref().Beside(g.keys[i].Key))
		if err != nil {
			return p.finish(d.corrupt(err))
		}
		rest[i] = row.Discard(causal.Context{Dots: g.dots})
		found += len(row.Versions) - len(rest[i].Versions)
		if at := g.copyOf[i]; at >= 0 {
			unrivaled = unrivaled && len(row.Versions) == len(copies[at].Row.Versions) &&
				unchanged(row, copies[at].Row, p.attempt.dot.Actor)
			copies[at].Row = detached(row)
		}
	}
	if found < len(g.dots) || !d.view.canVote(p.op.Partition, p.owners) { // overwritten, or no majority can decide
		return p.finish(status(wire.Uncertain))
	}
	if unrivaled {
		g.copies = copies
		return p.replicate(p.result, causal.Row{})
	}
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
	d.withdrawGroup(p, rest)
	return p.finish(res)
}

// withdrawGroup is withdraw for several keys. rest is their rows without the group's versions.
func (d *decider) withdrawGroup(p *operation, rest []causal.Row) {
	s := &d.eval.space
	s.Begin(p.op.Slot, d.eval.snapshot(d.wall(), p.op))
	for i, k := range p.group.keys {
		if p.group.copyOf[i] >= 0 {
			s.Give(k.Key, rest[i])
			s.On(k.Key, (*types.Call).Bury)
		}
	}
	d.eval.commitAll(p.op, p.group, wire.Result{})
	d.sendWithdrawal(p, causal.Row{})
}
