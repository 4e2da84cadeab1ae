package coord

import (
	"slices"

	"shoal/causal"
	"shoal/ring"
	"shoal/wire"
)

// A node whose disk is full answers reads for ever and stores nothing: it coordinates no write and takes no copy. Peers
// that know count it as an owner whose word is good and which is no place; who does not know yet is refused, with
// nothing done, and asks the next owner. What it missed it pulls when there is room again.

// DiskFull is answered to a write that would find W places if there were room on disks. Nothing was written.
const DiskFull = "MISCONF the disks of this key's owners are full: writes are refused until there is room again; " +
	"reads go on"

// Full says whether a peer's disk is full, as each of its frames tells.
func (m *Machine) Full(peer ring.NodeID, full bool) {
	if full {
		m.full[peer] = true
	} else if len(m.full) > 0 {
		delete(m.full, peer)
	}
}

// takes reports whether a node has room for what is written, as far as this one knows.
func (m *Machine) takes(n ring.NodeID) bool {
	if n == m.cfg.Self {
		return !m.store.Full()
	}
	return len(m.full) == 0 || !m.full[n]
}

// unfit is 0 for a node that is to coordinate; of others the one with the least is the best.
func (m *Machine) unfit(n ring.NodeID) (x int) {
	if m.passedOver[n] {
		x = 1
	}
	if !m.takes(n) {
		x += 2
	}
	return x
}

const fitness = 4 // values of unfit

// places is how many owners can take a copy.
func (m *Machine) places(p ring.Partition, owners []ring.NodeID) (n int) {
	for _, o := range owners {
		if m.live(o, p) && m.takes(o) {
			n++
		}
	}
	return n
}

// unreachable is the answer to an operation that no owner can be asked for, or that too few can take.
func (m *Machine) unreachable(op *wire.Op, owners []ring.NodeID) wire.Result {
	if !op.Code.Write() {
		return status(wire.ClusterDown)
	}
	live := 0
	for _, o := range owners {
		if m.live(o, op.Partition) {
			live++
		}
	}
	if live >= quorum(m.cfg.W, owners) && m.places(op.Partition, owners) < live {
		return wire.Result{Status: wire.Failed, Err: DiskFull}
	}
	return status(wire.NoReplicas)
}

// hidesWrites reports whether fewer than W owners have room and others may keep hints for them: then a write may stand
// on one owner alone, and R full ones, which answer like any other, would not know of it. So a read asks them all.
func (m *Machine) hidesWrites(p *pending) bool {
	return !m.cfg.Strict && (len(m.full) > 0 || m.store.Full()) &&
		m.places(p.op.Partition, p.owners) < quorum(m.cfg.W, p.owners)
}

// lastCopies is how many bytes of copies are still taken that were under way when the disk was found to be full: writes
// that this node forwarded, and that count on it.
const lastCopies = 256 << 10

// lastCopy reports whether there is room for one more.
func (m *Machine) lastCopy(bytes int) bool {
	if !m.store.Full() {
		m.overdrawn = 0
		return true
	}
	m.overdrawn += bytes
	return m.overdrawn <= lastCopies
}

// setApart takes an answer in without storing the outcome, which lasts as long as the operation. This node's own row,
// which the clock speaks of, stays what it is; it is not the one that is shown then and does not count any more: R
// others must hold that, and who is asked from now on is asked for it.
func (m *Machine) setApart(rep *causal.Replica, p *pending, own causal.Container, it *wire.Item) {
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
	p.apart = &causal.Container{Versions: slices.Clone(row.Versions), Vector: slices.Clone(row.Vector)}
	p.digest = row.Digest()
	p.answered.drop(p.self)
	p.whole.drop(p.self)
}

// rowOf is the row that an operation goes by.
func (m *Machine) rowOf(p *pending) (causal.Container, error) {
	if p.group != nil {
		return causal.Container{}, m.refresh(p)
	}
	if p.apart != nil {
		return *p.apart, nil
	}
	if p.claim || p.differs {
		return p.row, nil
	}
	return m.store.Look(p.op.Partition, p.op.Slot, p.op.Key)
}

// unflushed is a row without what flushes have dropped at the owners that have answered. Who answers later may not have
// heard of them.
func (p *pending) unflushed(row causal.Container, it *wire.Item) causal.Container {
	if it.Has(wire.FlagFlushed) {
		p.dropped.Union(it.Clock)
	}
	if p.dropped.IsZero() {
		return row
	}
	return undropped(row, &p.dropped)
}

// undropped is a row without what flushes dropped at another owner.
func undropped(row causal.Container, dropped *causal.Clock) causal.Container {
	row = row.Flat()
	kept := slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool {
		return dropped.Contains(v.Dot)
	})
	if len(kept) < len(row.Versions) {
		row.Versions = kept
	}
	return row
}
