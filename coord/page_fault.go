package coord

import (
	"errors"

	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/wire"
)

// A paged row loads its pages when they are read, which can fail anywhere in the handling of a request or a message;
// see causal.Try. That handling then stops. It has stored nothing in part, because rows are evaluated or merged in full
// before they are stored. From then on the store reports a corrupt row as unreadable, so the usual rules apply.

// tryPages runs f, and returns the error of a page that has ended it. It discards what f had half built.
func (m *Machine) tryPages(f func()) error {
	err := causal.Try(f)
	if err != nil {
		m.responder.unstage()
		m.out.dropUnfinished()
	}
	return err
}

// startGuarded starts a request on this node, and ends it if a page fails.
func (m *Machine) startGuarded(op *wire.Op, o origin, start func()) {
	err := m.tryPages(start)
	switch p := m.ops.newest; {
	case err == nil:
	case p != nil && p.op == op:
		m.failOperation(p, err)
	case op.Code.Write():
		m.deliver(o, m.failedWrite(op, err))
	default:
		m.rerouteCorrupt(op, o, err)
	}
}

// guardOperation runs f, which works on an operation, and ends the operation if a page fails.
func (m *Machine) guardOperation(p *operation, f func()) {
	op := p.op
	if err := m.tryPages(f); err != nil && p.op == op {
		m.failOperation(p, err)
	}
}

// failOperation ends an operation that cannot read a page.
func (m *Machine) failOperation(p *operation, err error) {
	switch op := p.op; {
	case p.attempt.proposal != nil && p.writing():
		p.origin.deadline = m.now // the proposal must be resolved, as after a timeout
	case op.Code.Write():
		p.outcome = m.failedWrite(op, err)
		m.finish(p)
	default:
		m.rerouteCorrupt(op, m.release(p), err)
	}
}

// failedWrite is the result of a write that could not read a page.
func (m *Machine) failedWrite(op *wire.Op, err error) wire.Result {
	if res := m.corrupt(err); errors.As(err, new(runner.Unwritten)) {
		return res
	}
	return uncertain(1, quorum(m.cfg.W, m.ring.OwnersOf(op.Partition)))
}

// respondGuarded runs respond, which answers a read or a copy. If a page fails, it runs it again, which refuses the
// message if the row has become unreadable. After a second failure the peer gets no answer.
func (m *Machine) respondGuarded(respond func()) {
	if m.tryPages(respond) != nil {
		_ = m.tryPages(respond)
	}
}
