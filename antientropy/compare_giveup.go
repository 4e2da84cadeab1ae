package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica without other owners cannot repair a corrupt row. Its key can be neither read nor written until an operator
// gives it up.

// purge is a search for the corrupt rows of one partition. A deep scan reports a corrupt page only to later reads, so a
// plain scan follows it.
type purge struct {
	partition ring.Partition
	alone     func(ring.Partition) bool
	walk      Walk // nil: the next scan has not begun
	verified  bool // the deep scan is over
}

// GiveUp gives up what is corrupt in partition p, or in all if p < 0, for as long as alone confirms that no other owner
// has a copy. Holes close at once. Corrupt rows become empty as a scan finds them: see TakeLastResorts.
func (m *Comparer) GiveUp(p int, alone func(ring.Partition) bool) {
	m.Refills.giveUp(p, alone)
	if m.ring == nil {
		return
	}
	chosen := func(partition ring.Partition) bool { return p < 0 || partition == ring.Partition(p) }
	m.purges = slices.DeleteFunc(m.purges, func(x *purge) bool { return chosen(x.partition) })
	for partition := range ring.Partition(m.ring.Q) {
		if x := (&purge{partition: partition, alone: alone}); chosen(partition) && m.mayPurge(x) {
			m.purges = append(m.purges, x)
		}
	}
}

func (m *Comparer) mayPurge(x *purge) bool {
	return m.replicaOf(x.partition) != nil && !m.isRetired(x.partition) && x.alone(x.partition)
}

// tickPurges continues the first purge, unless an exchange is running.
func (m *Comparer) tickPurges(now int64) {
	if len(m.purges) == 0 || m.active != nil || m.store.Full() {
		return
	}
	x := m.purges[0]
	if !m.mayPurge(x) {
		m.purges = slices.Delete(m.purges, 0, 1)
		return
	}
	if x.walk == nil {
		x.walk = m.store.Walk(x.partition, !x.verified)
	}
	var corrupt []wire.KeyRow
	done := x.walk.Next(m.left, func(slot ring.Slot, key []byte, _ causal.Row, err error) {
		m.left--
		m.Stats.Rows++
		if err != nil && x.verified {
			corrupt = append(corrupt, wire.KeyRow{Slot: slot, Key: slices.Clone(key)})
		}
	})
	m.emptyRows(now, x.partition, corrupt)
	switch {
	case done && x.verified:
		m.purges = slices.Delete(m.purges, 0, 1)
	case done:
		x.walk, x.verified = nil, true
	}
}

// emptyRows gives up those of some rows that are still corrupt, like a rescue that has run out of sources.
func (m *Comparer) emptyRows(now int64, p ring.Partition, rows []wire.KeyRow) {
	if len(rows) == 0 {
		return
	}
	m.Stats.Unreadable += uint64(len(rows))
	rep := m.replicaOf(p)
	m.active = &exchange{partition: p, rescue: &rescue{partition: p}, at: now + m.drift}
	for i := range rows {
		m.repair(now, rep, &rows[i], &rep.Clock, false, nil)
	}
	m.active = nil
}
