package coord

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// An operation on several keys of a slot (types.Space) goes the way of one on a single key, with the rows of all its
// keys where that has one: an owner answers for them at one moment, and what is written travels in one item and is
// stored in one piece, so that each owner has all of it or nothing. Differences are few:
//   - Which keys it touches is known after it has run, and may change with what it reads; then a quorum is asked once
//     more.
//   - A write reads a quorum first, unless it is a claim on all keys that it touches, and an owner that forwarded it is
//     sent its copy like any other.
//   - One that was done because keys were as a client had seen them (WATCH) is a claim where a majority answers.
type group struct {
	keys []wire.KeyRow // that it touches, without their rows
	// their rows as they are shown, where there was no room to store them; nil: they are in the store
	apart   []causal.Row
	copies  []wire.KeyRow // what other owners are sent
	copied  []int         // by key: its place in copies, -1: none
	made    []causal.Dot  // of a claim: what it wrote
	creates bool          // of a claim: it wrote over nothing that was there
	quorums int           // quorums asked
	differs bool          // copies are differences, where that is possible
	// of a claim whose copies differ: all of what was evaluated, for who lacks what those follow
	all []wire.KeyRow

	unwritten []wire.KeyRow // of a claim by WATCH: see noteUnwritten
	won       bool          // its vote; those are being read again

	searches bool // it runs only to find its keys, and will once more
}

// maxQuorums bounds the quorums that are asked since an operation touches other keys than before.
const maxQuorums = 16

var errKeys = errors.New("the operation finds ever more keys to look at")

// rowIn is the row of the i-th key that an operation goes by.
func (e *Evaluator) rowIn(op *wire.Op, g *group, i int) (causal.Row, error) {
	if i < len(g.apart) {
		return g.apart[i], nil
	}
	return e.store.Look(op.Ref().Beside(g.keys[i].Key))
}

// startGroup begins an operation on several keys at an owner.
func (m *Machine) startGroup(now int64, op *wire.Op, o origin) {
	owners, writes := m.ring.OwnersOf(op.Partition), op.Code.Write()
	g := &group{searches: writes && len(owners) > 1}
	err := m.Eval.evaluate(m.wall(now), op, g)
	g.searches = false
	switch {
	case err != nil && !writes:
		m.readElsewhere(now, op, o, err)
		return
	case err != nil:
		m.deliver(o, m.unreadable(err))
		return
	}
	res := wire.Reply(m.Eval.space.Reply)
	if len(owners) == 1 && writes {
		m.deliver(o, m.Eval.keepAll(op, g, res))
		return
	}
	if !writes && m.whole(op.Partition) && (op.ReadOne || quorum(m.cfg.R, owners) == 1) {
		m.deliver(o, res)
		return
	}
	claims := writes && m.votesAtOnce(op, g, owners)
	p := m.begin(now, op, o)
	p.group = g
	if claims {
		m.keepGroup(p, res, true)
		return
	}
	if writes {
		m.Stats.ReadFirst++
	} else {
		p.early, p.result = true, res
	}
	m.askGroup(p)
}

// votesAtOnce reports whether what just ran on the rows of this node is a claim that no quorum has to be read for: each
// owner that votes on it tells whether it holds something of a key that was not seen. So all keys must be among those
// that it votes on. What overwrites could not be taken back if it was refused.
func (m *Machine) votesAtOnce(op *wire.Op, g *group, owners []ring.NodeID) bool {
	s := &m.Eval.space
	return s.Conditional && !s.Skipped && (s.Creates() || s.Removes()) && len(s.Changes()) == len(g.keys) &&
		!m.View.lacksSome(op.Partition, owners) && m.View.majority(op.Partition, owners)
}

// askGroup begins to collect the rows of all keys.
func (m *Machine) askGroup(p *pending) {
	g := p.group
	if g.quorums++; g.quorums > maxQuorums+maxVotes {
		m.finish(p, wire.Result{Status: wire.TryAgain, Err: errKeys.Error()})
		return
	}
	rows, err := m.Eval.rowsOf(p)
	if err != nil {
		m.finish(p, m.unreadable(err))
		return
	}
	m.ask(m.now, p, digestAll(rows))
}

// rowsOf is the keys with the rows that the operation goes by.
func (e *Evaluator) rowsOf(p *pending) ([]wire.KeyRow, error) {
	rows := slices.Clone(p.group.keys)
	for i := range rows {
		var err error
		if rows[i].Row, err = e.rowIn(p.op, p.group, i); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// digestAll is the digest of rows together.
func digestAll(rows []wire.KeyRow) uint64 {
	b := make([]byte, 0, 8*len(rows))
	for i := range rows {
		b = binary.BigEndian.AppendUint64(b, rows[i].Row.Digest())
	}
	return xxhash.Sum64(b)
}

// digestOf is the digest of what an owner answers.
func digestOf(it *wire.Item) uint64 {
	if it.Kind == wire.ItemRowAll {
		return digestAll(it.Rows)
	}
	return it.Row.Digest()
}

// takeRows is takeAnswer for several keys.
func (m *Machine) takeRows(rep *causal.Replica, p *pending, it *wire.Item) bool {
	if len(it.Rows) != len(p.group.keys) {
		m.finish(p, status(wire.ClusterDown))
		return false
	}
	own, err := m.Eval.rowsOf(p)
	if err != nil {
		m.finish(p, status(wire.ClusterDown))
		return false
	}
	if p.apart != nil || m.store.Full() {
		m.setRowsApart(rep, p, own, it)
		return true
	}
	changed := false
	m.store.Together(func() {
		for i := range own {
			key, row := own[i].Key, own[i].Row
			if it.Has(wire.FlagFlushed) {
				row = m.owner.strip(p.op, key, row, it.Clock)
			}
			changed = m.owner.admit(rep, p.op.Ref().Beside(key), row, it.Rows[i].Row).Changed || changed
		}
	})
	if changed {
		m.Stats.ReadRepairs++
	}
	return true
}

// setRowsApart is setApart for several keys.
func (m *Machine) setRowsApart(rep *causal.Replica, p *pending, shown []wire.KeyRow, it *wire.Item) {
	apart := make([]causal.Row, len(shown))
	for i := range shown {
		own, err := m.store.Row(p.op.Ref().Beside(shown[i].Key))
		if err != nil {
			own = causal.Row{}
		}
		row := p.unflushed(causal.Merge(shown[i].Row, rep.Admit(own, it.Rows[i].Row).Row), it)
		apart[i] = detached(row)
	}
	before := digestAll(shown)
	for i := range shown {
		shown[i].Row = apart[i]
	}
	if p.digest = digestAll(shown); p.digest == before {
		return
	}
	m.retains = true // the answer's bytes
	p.apart, p.group.apart = new(causal.Row), apart
	p.answered.drop(p.self)
	p.whole.drop(p.self)
}

// showGroup answers a read of several keys, after R owners have said what they hold.
func (m *Machine) showGroup(now int64, p *pending) {
	if res, done := m.evaluateAsked(now, p); !done {
		m.confirmGroup(p, res)
	}
}

// confirmGroup answers what a read of several keys, or a write that has only looked, came to.
func (m *Machine) confirmGroup(p *pending, res wire.Result) {
	rows, err := m.Eval.rowsOf(p)
	if err != nil {
		m.finish(p, m.unreadable(err))
		return
	}
	p.group.copies = rows
	p.group.match()
	m.confirm(p, res, digestAll(rows), causal.Row{})
}

// evaluateAsked runs an operation after a quorum has answered. It reports done when there is nothing more to do: if the
// operation touches keys that nobody was asked for, a quorum is asked again.
func (m *Machine) evaluateAsked(now int64, p *pending) (res wire.Result, done bool) {
	asked := len(p.group.keys)
	if err := m.Eval.evaluate(now+p.drift, p.op, p.group); err != nil {
		m.finish(p, m.unreadable(err))
		return res, true
	}
	if len(p.group.keys) > asked {
		m.askAgain(p)
		return res, true
	}
	return wire.Reply(m.Eval.space.Reply), false
}

// writeGroup evaluates a write of several keys whose quorum read is done.
func (m *Machine) writeGroup(now int64, p *pending) {
	if p.group.won {
		m.finish(p, m.Eval.verdict(p))
		return
	}
	if p.claim {
		m.voteOnGroupAgain(now, p)
		return
	}
	res, done := m.evaluateAsked(now, p)
	if done {
		return
	}
	votes := m.View.majority(p.op.Partition, p.owners)
	if m.Eval.space.Conditional && !votes && (m.cfg.Strict || !m.Eval.space.Removes()) {
		m.finish(p, m.View.unreachable(p.op, p.owners))
		return
	}
	claims := votes && (m.Eval.space.Conditional || m.Eval.space.Compares)
	if len(m.Eval.space.Changes()) == 0 { // it has only looked
		m.out.Events = append(m.out.Events, m.Eval.space.Events...) // a script may have published something
		m.confirmGroup(p, res)
		return
	}
	m.keepGroup(p, res, claims)
}

// keepGroup stores what ran, and sends it to the others.
func (m *Machine) keepGroup(p *pending, res wire.Result, claims bool) {
	if res = m.Eval.keepAll(p.op, p.group, res); len(p.group.copies) == 0 {
		m.finish(p, res)
		return
	}
	if claims {
		p.claim, p.made = true, p.group.made[0]
	}
	if claims && m.Eval.space.Compares {
		if err := m.Eval.noteUnwritten(p); err != nil {
			m.finish(p, m.unreadable(err))
			return
		}
	}
	p.group.travel(claims)
	m.replicate(p, res, causal.Row{})
}

// refresh makes the copies that are sent what the rows are now; those of a claim stay as they were evaluated.
func (e *Evaluator) refresh(p *pending) error {
	g := p.group
	if p.claim || g.differs {
		return nil
	}
	copies := slices.Clone(g.copies) // the old ones may be in an item
	for i, c := range g.copied {
		if c < 0 {
			continue
		}
		row, err := e.rowIn(p.op, g, i)
		if err != nil {
			return err
		}
		copies[c].Row = row
	}
	g.copies = copies
	return nil
}

// travel makes the copies what other owners are sent: see travels.
func (g *group) travel(vote bool) {
	g.differs, g.all = false, nil
	all := slices.Clone(g.copies)
	for i := range g.copies {
		row, differs := travels(all[i].Row, vote)
		g.copies[i].Row, g.differs = row, g.differs || differs
	}
	if vote && g.differs {
		g.all = all
	}
}

// whole makes the copies of a claim all of what was evaluated.
func (g *group) whole() {
	if g.differs = false; g.all != nil {
		g.copies, g.all = flat(g.all), nil
	}
}

// flat is rows as they travel.
func flat(rows []wire.KeyRow) []wire.KeyRow { return largeAs(rows, causal.Row.Flat) }

// largeAs is rows with the large ones in another form, which leaves small ones as they are.
func largeAs(rows []wire.KeyRow, form func(causal.Row) causal.Row) []wire.KeyRow {
	if !slices.ContainsFunc(rows, isLarge) {
		return rows
	}
	rows = slices.Clone(rows)
	for i := range rows {
		rows[i].Row = form(rows[i].Row)
	}
	return rows
}

func isLarge(r wire.KeyRow) bool { return r.Row.Large() }

// match finds the copies' places among the keys, which are in the same order.
func (g *group) match() {
	g.copied = g.copied[:0]
	next := 0
	for i := range g.keys {
		at := -1
		if next < len(g.copies) && string(g.copies[next].Key) == string(g.keys[i].Key) {
			at = next
			next++
		}
		g.copied = append(g.copied, at)
	}
}

// voteOnGroupAgain is voteAgain for several keys. If nobody else has written to any of them, the same versions go once
// more, beside what was read. A group that only created is taken back when it must be refused. Of others nobody can
// tell.
func (m *Machine) voteOnGroupAgain(now int64, p *pending) {
	g := p.group
	g.whole()
	ours, alone := causal.Context{Dots: g.made}, true
	rest := make([]causal.Row, len(g.keys))
	copies, found := slices.Clone(g.copies), 0
	for i := range g.keys {
		row, err := m.store.Row(p.op.Ref().Beside(g.keys[i].Key))
		if err != nil {
			m.finish(p, m.unreadable(err))
			return
		}
		rest[i] = row.Discard(ours)
		found += len(row.Versions) - len(rest[i].Versions)
		if at := g.copied[i]; at >= 0 {
			alone = alone && len(row.Versions) == len(copies[at].Row.Versions) &&
				untouched(row, copies[at].Row, p.made.Actor)
			copies[at].Row = detached(row)
		}
	}
	switch {
	case found < len(g.made) || !m.View.majority(p.op.Partition, p.owners):
		// somebody built on it, or nobody can decide
		m.finish(p, status(wire.Uncertain))
		return
	case alone:
		g.copies = copies
		m.replicate(p, p.result, causal.Row{})
		return
	}
	g.apart = rest
	err := m.Eval.evaluate(now+p.drift, p.op, g)
	g.apart = nil
	if err != nil || !g.creates || len(m.Eval.space.Changes()) > 0 {
		m.finish(p, status(wire.Uncertain))
		return
	}
	res := wire.Reply(m.Eval.space.Reply)
	if len(g.keys) > len(rest) { // the reply goes by keys that no quorum was asked for
		g.keys, res = g.keys[:len(rest)], status(wire.Uncertain)
	}
	m.withdrawGroup(p, rest)
	m.finish(p, res)
}

// withdrawGroup takes back the versions of a claim that was refused, and nothing else.
func (m *Machine) withdrawGroup(p *pending, rest []causal.Row) {
	rep := m.store.Replica(p.op.Partition)
	m.Eval.space.Begin(p.op.Slot, types.Picture{
		Now: m.wall(m.now), HLC: m.Eval.hlc, Last: causal.Dot{Actor: rep.ActorID, Seq: rep.Seq}, Clock: &rep.Clock,
	})
	for i, k := range p.group.keys {
		if p.group.copied[i] >= 0 {
			m.Eval.space.Give(k.Key, rest[i])
			m.Eval.space.On(k.Key, (*types.Call).Bury)
		}
	}
	m.Eval.keepAll(p.op, p.group, wire.Result{})
	for _, owner := range p.owners {
		if owner != m.cfg.Self && m.View.reaches(owner, p.op.Partition) && m.View.takes(owner) {
			m.out.sendCopy(p, owner, 0, causal.Row{})
		}
	}
}
