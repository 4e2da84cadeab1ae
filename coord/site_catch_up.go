package coord

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A command that goes home follows the rows of the node that sends it; see follower. That node may have missed a write
// that its site has acknowledged, as while it was down. So it first reads a quorum of its own site, like a coordinator
// before a read-modify-write.

// mustCatchUp reports whether an operation that is about to go home needs that read. A lease shows what it would.
func (m *Machine) mustCatchUp(op *wire.Op, o *origin) bool {
	if o.caughtUp || !keepsOrder(op) || !m.Remote.namesLocalKey(op) || m.View.readsLocally(op) {
		return false
	}
	return m.View.mayBeStale(op.Partition, m.ring.OwnersOf(op.Partition)) || !m.Leases.use(op.Partition)
}

// catchUp starts the read round for the keys that an operation follows.
func (d *decider) catchUp(p *operation) step {
	d.Stats.ReadFirst++
	p.far.catchingUp = true
	p.beginGroup()
	g := p.group
	g.rounds = 1
	for _, key := range d.sites.followedKeys(p.op).list {
		g.keys = append(g.keys, wire.KeyRow{Slot: p.op.Slot, Key: key})
	}
	rows, err := d.eval.rowsOf(p)
	if err != nil || len(g.keys) == 0 { // remoteCaller.start reports a corrupt row
		return p.caughtUp()
	}
	return p.readQuorum(rows.digest())
}

// noteFlushes keeps the flushes that an owner reports in that round. The round removes their values from the rows, but
// the flushes themselves reach this node only by sync.
func (p *operation) noteFlushes(answer *wire.Message) {
	if !p.far.catchingUp || !answer.Has(wire.FlagFlushed) {
		return
	}
	if p.origin.flushed == nil {
		p.origin.flushed = &causal.Clock{}
	}
	p.origin.flushed.Union(answer.Clock)
}

// caughtUp routes the request again, since the home site may have changed during the round.
func (p *operation) caughtUp() step {
	p.origin.caughtUp = true
	return stepCoordinate
}
