package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// A coordinator first evaluates a request on its own rows. It begins an operation only if other nodes must be asked.

// startRead starts a read of one key.
func (m *Machine) startRead(op *wire.Op, o origin) {
	row, ok := m.lookToRead(op, &o)
	switch {
	case !ok:
	case m.View.readsLocally(op):
		m.deliver(o, m.Eval.evalRead(m.wall(), op, row))
	case m.Leases.use(op.Partition) && m.Leases.replicated(op.Partition, op.Key, &row):
		m.Stats.LeaseReads++
		m.deliver(o, m.Eval.evalRead(m.wall(), op, row))
	default:
		p := m.begin(op, o)
		p.leaseTag = m.Leases.watch(op, &row)
		p.early, p.result = true, m.Eval.evalRead(m.wall(), op, row)
		m.advance(p, p.readQuorum(row.Digest()))
	}
}

// lookToRead returns the local row of a read. If that is corrupt, it passes the read on and returns false.
func (m *Machine) lookToRead(op *wire.Op, o *origin) (row causal.Row, ok bool) {
	row, err := m.store.Look(op.Ref())
	switch {
	case err != nil:
		m.rerouteCorrupt(op, *o, err)
	case row.Visible(m.wall()) != nil:
		m.Stats.Hits++
	default:
		m.Stats.Misses++
	}
	return row, err == nil
}

// startWrite starts a write of one key.
func (m *Machine) startWrite(op *wire.Op, o origin, owners []ring.NodeID) {
	row, err := m.store.Look(op.Ref())
	if err != nil {
		m.deliver(o, m.corrupt(err))
		return
	}
	replicated := len(owners) > 1
	if replicated && m.View.mayBeStale(op.Partition, owners) || m.proposals.holds(op.Key) {
		m.readFirst(op, o, row, nil)
		return
	}
	c := m.Eval.run(m.wall(), op, row)
	// A mixed write could not be evaluated again after a lost vote.
	if replicated && c.Mixed || c.Conditional && (!m.sites.decides(op, &o, nil) || m.View.doubtsVoters(op.Partition)) {
		m.readFirst(op, o, row, c)
		return
	}
	vote := replicated && c.Conditional && m.View.canVote(op.Partition, owners, 0)
	if replicated && c.ReadsState && !vote { // a vote reveals what a quorum read would
		if !m.Leases.use(op.Partition) || len(c.Dots) == 0 && !m.Leases.replicated(op.Partition, op.Key, &row) {
			m.readFirst(op, o, row, c)
			return
		}
		m.Stats.LeaseReads++
	}
	res := wire.Reply(c.Reply)
	if len(c.Dots) > 0 {
		if !m.Eval.claimRoom(op, c) {
			m.deliver(o, noRoom())
			return
		}
		m.Eval.commit(op, c)
	}
	if len(c.Dots) == 0 || !replicated {
		m.deliver(o, res)
		return
	}
	rows, dot, f := m.justStored(c.After), causal.Dot{}, wire.FlagComplete
	if vote {
		dot, f = c.Dots[0], wire.FlagConditional
	} else if (c.Replaces || c.Renews) && !c.ReadsState {
		dot, f = c.Dots[0], 0
	}
	if !(vote && len(c.Dots) > 1) && m.decider.answerWithRow(op, o, owners, &res, rows, f) {
		return
	}
	leaseTag, lastSeq := m.Leases.watch(op, &rows.one), c.Dots[len(c.Dots)-1].Seq
	if !vote {
		if b := m.replicateBriefly(op, &o, owners, &rows); b != nil {
			b.dot, b.lastSeq, b.leaseTag, b.result = dot, lastSeq, leaseTag, res
			return
		}
	}
	p := m.begin(op, o)
	a := &p.attempt
	a.dot, a.lastSeq, a.conditional, p.leaseTag = dot, lastSeq, vote, leaseTag
	if vote {
		a.moreDots = slices.Clone(c.Dots[1:])
	}
	m.advance(p, p.replicate(res, rows))
}

// readFirst reads a quorum before a write. That is needed when the replica may be stale, and for a read-modify-write:
// on a stale row its reply would be wrong, and it could resurrect an old value. c is the evaluation on the local row,
// or nil. If it wrote nothing, its reply stands like that of a read; see decider.decide.
func (m *Machine) readFirst(op *wire.Op, o origin, row causal.Row, c *types.Call) {
	m.Stats.ReadFirst++
	p := m.begin(op, o)
	if c != nil && len(c.Dots) == 0 {
		p.early, p.result = true, wire.Reply(c.Reply)
	}
	m.advance(p, p.readQuorum(row.Digest()))
}

// startGroup starts an operation on several keys.
func (m *Machine) startGroup(op *wire.Op, o origin) {
	owners, writes := m.ring.OwnersOf(op.Partition), op.Code.Write()
	alone := writes && len(owners) == 1 && !m.sites.away || !writes && m.View.readsLocally(op)
	if !alone || o.long.known || m.Long.goesFirst(op) {
		p := m.newOperation(op, o)
		p.beginGroup()
		m.advance(p, m.decider.startGroup(p))
		m.retains = m.retains || o.from != 0 && p.op == op // under a lease it has usually ended
		return
	}
	g := &group{current: true}
	missed, err := m.Disk.evaluate(m.wall(), op, g, &o)
	switch res := wire.Reply(m.Eval.runner.Space.Reply); {
	case missed:
		g.restarts = o.claim == nil // a restart would give the claim up
		p := m.begin(op, o)
		p.group = g
		m.advance(p, stepDisk)
	case err != nil && !writes:
		m.rerouteCorrupt(op, o, err)
	case err != nil:
		m.deliver(o, m.corrupt(err))
	case isLong(res.Err):
		p := m.begin(op, o)
		p.group = g
		m.advance(p, m.Long.detected(p))
	case g.gaps.possible && len(owners) > 1, m.sites.usesUndeclaredHomeKey(op, g, &m.Eval.runner.Space):
		p := m.begin(op, o)
		p.group = g
		m.advance(p, stepDecide)
	case writes:
		res, _ = m.Eval.commitAll(op, g, res)
		m.deliver(o, res)
	default:
		m.reportGroup(op, g)
		m.deliver(o, res)
	}
}
