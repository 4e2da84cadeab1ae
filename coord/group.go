package coord

import (
	"bytes"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// group is the extra state of an operation on several keys of a slot (types.Space). It has the same phases as one on a
// single key. An owner answers for all keys at one moment, and the written rows are sent in one message and stored
// atomically. The differences:
//   - Its keys are known only after it has run, and may depend on what it reads. So it passes the read barrier first
//     (see barrier.go). Where that cannot work, it reads a quorum of its keys, and again whenever it finds new ones.
//   - If it writes only the operation's own key, that row travels like the write of a single key. For a vote that
//     needs more; see delegatesVote.
//   - A transaction with WATCH is a conditional write whenever a majority is reachable. It is stored after its vote;
//     see proposal.go. So is a compare-and-swap, which fails without a majority.
type group struct {
	keys    []wire.KeyRow // the keys it touches, without rows; only grows between rounds
	overlay []wire.KeyRow // by key: rows to use instead of the stored ones; see findings.overlay
	rounds  int           // read rounds so far

	barrier barrierState
	gaps    gapState
	current bool             // the replica has every write that was acknowledged before the operation began
	settled bool             // it wrote nothing, and its result stands once R owners hold its rows
	events  []types.KeyEvent // of a settled group or a proposal

	wrote     []bool        // by key; attempt.rows has the rows of these keys, in the same order
	dots      []causal.Dot  // all that it wrote
	creates   bool          // it overwrote nothing, so it can be withdrawn
	delegated bool          // this node forwarded it, and continues its vote; see delegatesVote
	watched   []wire.KeyRow // see noteWatched
	won       bool          // it won its vote, and the watched keys are being read again

	restarts bool // it needs no other node, and begins again without an operation after phaseDisk
	queued   bool // it has waited for a proposal that was then stored
	// collected is the vectors of rows that other owners still hold and this node has garbage-collected. A proposal
	// must cover them to be accepted.
	collected causal.Vector
}

// maxKeptKeys bounds the capacity of the lists that a group keeps for the next operation.
const maxKeptKeys = 4

// clear resets the group for reuse. It keeps its lists if they are short, unless a read request that is still in the
// outbox may point to its keys.
func (g *group) clear() {
	keys, wrote, dots := g.keys[:0], g.wrote[:0], g.dots[:0]
	if g.rounds > 0 || max(cap(keys), cap(dots)) > maxKeptKeys {
		keys, wrote, dots = nil, nil, nil
	}
	clear(keys[:cap(keys)])
	*g = group{}
	g.keys, g.wrote, g.dots = keys, wrote, dots
}

// maxKeyRounds bounds the read rounds that an operation needs because it finds new keys. After half of them it waits at
// the barrier, if that can work.
const maxKeyRounds = 16

const (
	errKeys       = "the transaction or script accessed new keys on every attempt"
	errNotCurrent = "the script lists keys, which needs a quorum of owners that are in sync and have free disk space"
)

// rowAt is the row that a group uses for its i-th key.
func (e *Evaluator) rowAt(op *wire.Op, g *group, i int) (causal.Row, error) {
	if i < len(g.overlay) {
		return g.overlay[i].Row, nil
	}
	ref := op.Ref().WithKey(g.keys[i].Key)
	if e.disk != nil {
		return e.rowInMemory(ref)
	}
	return e.store.Look(ref)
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

// startGroup chooses the first step of a group. A lease shows what the barrier would.
func (d *decider) startGroup(p *operation) step {
	part := p.op.Partition
	if !d.view.mayBeStale(part, p.owners) && !d.view.doubtsVoters(part) && d.leases.use(part) {
		d.Stats.LeaseReads++
		p.group.current = true
		return stepDecide
	}
	if p.op.Code.Write() {
		d.Stats.ReadFirst++
	}
	if d.view.barrierWorks(part, p.owners) {
		return stepBarrier
	}
	return stepDecide
}

// decideGroup evaluates a group after the barrier or a read round.
func (d *decider) decideGroup(p *operation) step {
	g, s := p.group, &d.eval.runner.Space
	read := len(g.keys)
	if !g.current {
		d.eval.noteMissedWrites(p)
	}
	if next := d.evaluateGroup(p); next != stepDecide {
		return next
	}
	if d.sites.usesUndeclaredHomeKey(p.op, g, s) {
		return p.repeatAtHome(s.Compares)
	}
	res := wire.Reply(s.Reply)
	if !g.current && (len(g.keys) > read || s.WantsCurrent) {
		return d.readMoreKeys(p, res)
	}
	if g.gaps.possible {
		if next := d.fillGaps(p, read); next != stepDecide {
			return next
		}
	}
	if d.proposals.blocker(p) != nil {
		return stepHeld
	}
	if p.op.Code.Write() {
		canVote := d.canVote(p)
		if (s.Conditional || s.Compares) && !d.sites.decides(p.op, &p.origin, g) {
			canVote = false
			if next := d.remote.withoutVote(p, s.Compares || s.NeedsMajority()); next != stepDecide {
				return next
			}
		}
		if s.Conditional && !canVote && (d.cfg.Strict || s.NeedsMajority()) {
			return p.finish(d.view.unavailable(p.op, p.owners))
		}
		if s.Writes() {
			return d.commitGroup(p, res, canVote && (s.Conditional || s.Compares))
		}
		g.events = s.Events // a script that only read may have published
	}
	return d.settleGroup(p, res)
}

// evaluateGroup returns stepDecide if the group's outcome is in the Evaluator's Space, and otherwise what must happen
// first.
func (d *decider) evaluateGroup(p *operation) step {
	switch {
	case p.origin.long.known:
		return d.evaluateLong(p)
	case d.long.goesFirst(p.op):
		return stepLock
	}
	switch missed, err := d.disk.evaluate(d.evalTime(p), p.op, p.group, &p.origin); {
	case missed:
		return stepDisk
	case err != nil:
		return d.corruptGroup(p, err)
	case isLong(d.eval.runner.Space.Reply.Err):
		return d.long.detected(p)
	}
	return stepDecide
}

// corruptGroup ends a group that has met a corrupt row. A local client's read goes to another owner.
func (d *decider) corruptGroup(p *operation, err error) step {
	if p.op.Code.Write() {
		return p.finish(d.corrupt(err))
	}
	res := d.corruptRead(err)
	if to, ok := d.view.alternative(p.op, p.owners, 0); ok && p.mayHandOver(to) {
		return p.handOver(to)
	}
	return p.finish(res)
}

// readMoreKeys continues a group whose run, with the reply res, used rows that no quorum was asked for.
func (d *decider) readMoreKeys(p *operation, res wire.Result) step {
	g, wants := p.group, d.eval.runner.Space.WantsCurrent
	switch {
	case (wants || g.rounds >= maxKeyRounds/2) && !g.barrier.patient && p.found.overlay == nil &&
		d.view.barrierWorks(p.op.Partition, p.owners):
		g.barrier.patient = true
		return stepBarrier
	case wants:
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errNotCurrent})
	case !p.op.Code.Write() && !g.gaps.possible:
		p.early, p.result = true, res
	}
	return stepReread
}

// settleGroup fixes the result of a group that wrote nothing. It is returned once R owners hold the rows that it is
// based on, or later states of them, so the group never runs again.
func (d *decider) settleGroup(p *operation, res wire.Result) step {
	g := p.group
	g.settled, p.result = true, res
	if !g.current && len(g.keys) > 0 { // the last round has read these rows
		return d.confirmGroup(p)
	}
	rows, err := d.eval.rowsOf(p)
	if err != nil {
		return p.finish(d.corrupt(err))
	}
	holders := g.barrier.holders(rows.list)
	if holders.count()+1 < quorum(d.cfg.R, p.owners) && !d.leases.allReplicated(p.op.Partition, rows.list) {
		p.early = true
		return stepReread
	}
	p.origin.known = holders.has(0)
	return p.finish(res)
}

// confirmGroup continues a settled group after a read round.
func (d *decider) confirmGroup(p *operation) step {
	if p.early {
		return p.finish(p.result)
	}
	rows, err := d.eval.rowsOf(p)
	if err != nil {
		return p.finish(d.corrupt(err))
	}
	return d.confirm(p, p.result, rows)
}

// commitGroup replicates what the group wrote, by a vote if vote is set.
func (d *decider) commitGroup(p *operation, res wire.Result, vote bool) step {
	res, changes := d.eval.issueAll(p.op, p.group, res)
	if len(changes) == 0 {
		return p.finish(res)
	}
	if vote {
		p.attempt.conditional, p.attempt.dot = true, p.group.dots[0]
	}
	if vote && d.eval.runner.Space.Compares {
		d.eval.noteWatched(p)
	}
	if vote && d.proposer.defers(p, changes) {
		return p.replicate(res, rowList(d.proposer.hold(p, changes)))
	}
	d.eval.storeAll(p.op, changes)
	if len(changes) > 1 || !bytes.Equal(changes[0].Key, p.op.Key) {
		return p.replicate(res, rowList(changedRows(p.op, changes)))
	}
	rows := d.justStored(changes[0].After)
	f := wire.FlagComplete
	if vote {
		f = wire.FlagConditional
	}
	if !p.found.diverged && (!vote || d.delegatesVote(p, rows.one)) &&
		d.answerWithRow(p.op, p.origin, p.owners, &res, rows, f) {
		return stepAnswered
	}
	return p.replicate(res, rows)
}

// concedeGroup ends a group that has lost its vote to a rival. rest is its rows without its own versions. A group that
// only created keys is withdrawn if its condition now fails. Any other outcome is uncertain.
func (d *decider) concedeGroup(p *operation, rest []wire.KeyRow) step {
	g := p.group
	g.overlay = rest
	err := d.eval.evaluate(d.evalTime(p), p.op, g)
	g.overlay = nil
	if err != nil || isLong(d.eval.runner.Space.Reply.Err) || !g.creates || len(d.eval.runner.Space.Changes()) > 0 {
		return p.finish(status(wire.Uncertain))
	}
	res := wire.Reply(d.eval.runner.Space.Reply)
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
	s := &d.eval.runner.Space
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
