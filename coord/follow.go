package coord

import (
	"bytes"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// A large collection that is written to all the time is never the same on two owners at one moment, and whoever asked
// for it would be sent all of it for each read. So the owner that coordinates its writes says instead that the read is
// better done there: the others have what it sent them before it asked.

// mayGoTo reports whether a read that has asked an owner what it holds may be handed over to it.
func (p *pending) mayGoTo(owner ring.NodeID) bool {
	return !p.op.Code.Write() && p.from == 0 && !p.handed && position(p.owners, owner) >= 0
}

// handOver lets another owner do a client's read, and those that follow it.
func (m *Machine) handOver(now int64, p *pending, to ring.NodeID) {
	op, followers := p.op, p.followers
	m.Stats.HandedOver++
	m.forwardTo(m.begin(now, op, m.forget(p)), to, wire.FlagHandedOver)
	for i := range followers {
		m.Stats.HandedOver++
		m.forwardTo(m.begin(now, followers[i].op, followers[i].origin), to, wire.FlagHandedOver)
	}
}

// Reads of one key that begin in one tick share a quorum read: the questions of the first have not left yet, so their
// answers are from after the others began, too. A read that begins later must not join: it would miss a write that was
// acknowledged in between.
type sharedReads map[uint64]*pending

// follower is a client's read that another one collects the rows for.
type follower struct {
	op     *wire.Op
	origin origin
	result wire.Result // on the row that its leader has read, while that is early
}

// follow lets a read wait for one of this tick and reports whether it does. row is what this owner has now.
func (m *Machine) follow(now int64, op *wire.Op, o origin, row causal.Row) bool {
	if o.from != 0 || op.ReadOne {
		return false
	}
	p := m.sharedReads[xxhash.Sum64(op.Key)]
	if p == nil || !bytes.Equal(p.op.Key, op.Key) || p.op.Code.Write() || p.op.ReadOne {
		return false
	}
	f := follower{op: op, origin: o}
	switch same := row.Digest() == p.digest; {
	case same && p.early:
		f.result = m.Eval.evalRead(m.wall(now), op, row)
	case row.Large():
		return false // what is larger by now would have to be compared, and sent, once more
	default:
		p.early = false
	}
	m.Stats.SharedReads++
	p.followers = append(p.followers, f)
	return true
}

// lead lets later reads of this tick follow a client's read.
func (s sharedReads) lead(p *pending) {
	if p.from == 0 {
		s[xxhash.Sum64(p.op.Key)] = p
	}
}

// leave lets no more reads follow an operation.
func (s sharedReads) leave(p *pending) {
	if len(s) == 0 || p.phase == phaseForward || !p.op.Code.Keyed() {
		return
	}
	if h := xxhash.Sum64(p.op.Key); s[h] == p {
		delete(s, h)
	}
}

// evalFollowers evaluates the reads that follow on the row that their leader is about to show.
func (e *Evaluator) evalFollowers(now int64, p *pending, row causal.Row) {
	for i := range p.followers {
		p.followers[i].result = e.evalRead(now, p.followers[i].op, row)
	}
}

// deliverFollowers ends the reads that follow as their leader ends.
func (m *Machine) deliverFollowers(followers []follower, r *wire.Result) {
	for i := range followers {
		f := &followers[i]
		if r.Status != wire.OK && r.Form != types.Error { // which is what the leader's command came to
			f.result = *r
		}
		m.deliver(f.origin, f.result)
	}
}
