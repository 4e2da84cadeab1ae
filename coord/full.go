package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A node whose disk is full answers reads for ever and stores nothing: it coordinates no write and takes no copy. Peers
// that know count it as an owner whose word is good and which is no place; who does not know yet is refused, with
// nothing done, and asks the next owner. What it missed it pulls when there is room again.

// DiskFull is answered to a write that would find W places if there were room on disks. Nothing was written.
const DiskFull = "MISCONF the disks of this key's owners are full: writes are refused until there is room again; " +
	"reads go on"

// pardon lets owners be asked again that refused a copy for want of room and have some now: a large value may be on
// its way for longer than a disk is full. Each is pardoned once.
func (p *pending) pardon(v *View) {
	if p.noRoom&^p.pardoned == 0 {
		return
	}
	for i, owner := range p.owners {
		if p.noRoom.has(i) && !p.pardoned.has(i) && v.takes(owner) {
			p.pardoned.add(i)
			p.refused.drop(i)
		}
	}
}

// setApart takes an answer in without storing the outcome, which lasts as long as the operation. This node's own row,
// which the clock speaks of, stays what it is; it is not the one that is shown then and does not count any more: R
// others must hold that, and who is asked from now on is asked for it.
func (m *Machine) setApart(rep *causal.Replica, p *pending, own causal.Row, it *wire.Item) {
	own = own.Flat()
	was := own
	own = p.unflushed(own, it)
	a := rep.Admit(own, it.Row)
	if a.TwoValues {
		m.Stats.TwoValues++
	}
	row := own
	if a.Changed {
		row = a.Row
	}
	if p.apart != nil {
		was = *p.apart
		row = p.unflushed(causal.Merge(was, row), it)
	}
	if causal.Same(was, row) {
		return
	}
	m.retains = true // the answer's bytes
	p.apart = new(detached(row))
	p.digest = row.Digest()
	p.answered.drop(p.self)
	p.whole.drop(p.self)
}

// rowOf is the row that an operation goes by.
func (e *Evaluator) rowOf(p *pending) (causal.Row, error) {
	if p.group != nil {
		return causal.Row{}, e.refresh(p)
	}
	if p.apart != nil {
		return *p.apart, nil
	}
	if p.claim || p.differs {
		return p.row, nil
	}
	return e.store.Look(p.op.Ref())
}

// unflushed is a row without what flushes have dropped at the owners that have answered. Who answers later may not have
// heard of them.
func (p *pending) unflushed(row causal.Row, it *wire.Item) causal.Row {
	if it.Has(wire.FlagFlushed) {
		p.dropped.Union(it.Clock)
	}
	if p.dropped.IsZero() {
		return row
	}
	return undropped(row, &p.dropped)
}

// undropped is a row without what flushes dropped at another owner.
func undropped(row causal.Row, dropped *causal.Clock) causal.Row {
	row = row.Flat()
	kept := slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool {
		return dropped.Contains(v.Dot)
	})
	if len(kept) < len(row.Versions) {
		row.Versions = kept
	}
	return row
}
