package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onHint takes in a copy for owners that its coordinator could not reach.
func (m *Keeper) onHint(now int64, from ring.NodeID, it *wire.Item) {
	answer := wire.Item{Kind: wire.ItemAck, ID: it.ID}
	if !m.keepAll(now, it) {
		m.Stats.Refused++
		answer.Flags = wire.FlagRefused
	}
	if it.ID != 0 {
		m.send(from, answer)
	}
}

// keepAll stores the copies of an item. They are kept and handed over one by one.
func (m *Keeper) keepAll(now int64, it *wire.Item) bool {
	if it.Kind == wire.ItemHint {
		return m.keep(now, it)
	}
	for _, x := range it.Rows {
		if !m.keep(now, &wire.Item{Partition: it.Partition, Slot: x.Slot, Key: x.Key, Row: x.Row}) {
			return false
		}
	}
	return true
}

// keep stores the copy beside what is kept of the key already, and reports whether it could.
func (m *Keeper) keep(now int64, it *wire.Item) bool {
	if m.ring == nil || int(it.Partition) >= m.ring.Q || m.ring.Position(it.Partition, m.cfg.Self) >= 0 ||
		m.store.Full() {
		return false
	}
	// it would have to hand over its hints before it goes
	if x, _ := m.ring.Member(m.cfg.Self); x.State != ring.Staying {
		return false
	}
	if len(it.Row.Versions) == 0 { // a flush has dropped meanwhile what was to be kept
		return true
	}
	have, err := m.store.Hint(it.Ref())
	if err != nil {
		m.Stats.Unreadable++
		return false
	}
	row := causal.Merge(have, it.Row)
	if !causal.Same(have, row) {
		more := row.Size() - have.Size()
		if have.Empty() {
			more = row.Size() + len(it.Key)
		}
		if _, bytes := m.store.HintStats(); more > 0 && bytes+int64(more) > m.cfg.MaxBytes {
			return false
		}
		m.store.PutHint(it.Ref(), row)
	}
	m.Stats.Taken++
	m.expect(now, it.Partition)
	return true
}

// expect plans a pass for a partition that has a hint: the first at once, since the owners that its coordinator could
// not reach may be reachable from here.
func (m *Keeper) expect(now int64, p ring.Partition) {
	i, found := m.find(p)
	if !found {
		m.parts = slices.Insert(m.parts, i, &part{partition: p, due: now})
		return
	}
	m.parts[i].quiet = 0
	m.parts[i].due = min(m.parts[i].due, now+m.cfg.Every)
}

func (m *Keeper) find(p ring.Partition) (int, bool) {
	return slices.BinarySearchFunc(m.parts, p, func(x *part, p ring.Partition) int { return int(x.partition) - int(p) })
}

// onDurable answers what a power cut would leave of this node's replica.
func (m *Keeper) onDurable(from ring.NodeID, it *wire.Item) {
	answer := wire.Item{Kind: wire.ItemAdvert, ID: it.ID, Partition: it.Partition, Flags: wire.FlagRefused}
	if clock := m.durable(it.Partition); clock != nil {
		c := clock.Clone()
		answer.ActorID, answer.Flags = m.store.Replica(it.Partition).ActorID, 0
		answer.Repair = &wire.Repair{Durable: &c}
	}
	m.send(from, answer)
}

// durable is the durable clock of this node's replica, nil where this node is no owner or its replica is being filled.
func (m *Keeper) durable(p ring.Partition) *causal.Clock {
	if m.ring == nil || int(p) >= m.ring.Q || m.ring.Position(p, m.cfg.Self) < 0 {
		return nil
	}
	if rep := m.store.Replica(p); rep == nil || rep.Syncing {
		return nil
	}
	return m.store.Durable(p)
}
