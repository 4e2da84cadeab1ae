package antientropy

import (
	"slices"

	"shoal/ring"
)

// retiredExchanges bounds how often a retired replica is compared with an owner that keeps differing. They may never
// match: the owner fetches what it lacks after an exchange, but meanwhile takes writes and garbage-collects rows that
// the retired replica still has.
const retiredExchanges = 3

// Compared reports whether an owner has had the chance to fetch what only this node's retired replica has. A partial
// replica cannot be compared, and counts as done. So does one that the owner has outrun.
func (m *Comparer) Compared(p ring.Partition, owner ring.NodeID) bool {
	if rep := m.store.Replica(p); rep != nil && (rep.Partial() || m.outrun(p, owner)) {
		return true
	}
	i := slices.IndexFunc(m.pairs, func(x pair) bool { return x.partition == p && x.peer == owner && x.retired })
	return i >= 0 && m.pairs[i].enough()
}

// outrunAfter is the number of writes by which an owner outruns a retired replica.
const outrunAfter = 16 * maxMissing

// outrun reports whether an owner has so many writes that this node's retired replica lacks that it would restore
// nothing from that replica: see settled. A comparison would scan the partition again and again for keys that were
// merely written since.
func (m *Comparer) outrun(p ring.Partition, owner ring.NodeID) bool {
	return m.ahead(p, owner) > outrunAfter
}

// ahead counts an owner's durable writes that this node's replica lacks. A sole owner is never ahead in this sense,
// because it may take a last copy: see lastCopyAt.
func (m *Comparer) ahead(p ring.Partition, owner ring.NodeID) (writes uint64) {
	if m.DurableAt == nil || len(m.ring.OwnersOf(p)) == 1 {
		return 0
	}
	rep, theirs := m.store.Replica(p), m.DurableAt(p, owner)
	if rep == nil || theirs == nil {
		return 0
	}
	for e := range theirs.Entries() {
		writes += e.Base - min(e.Base, rep.Clock.Max(e.Actor))
	}
	return writes
}

func (x *pair) enough() bool {
	return x.exchanges > 0 && x.differed == 0 && !x.incomplete || x.exchanges >= retiredExchanges
}
