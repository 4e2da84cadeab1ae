package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onHint stores a write for owners that its coordinator could not reach.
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

// keepAll stores each row of a message as a separate hint.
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

// keep merges a row into the key's hint, and reports whether it succeeded.
func (m *Keeper) keep(now int64, it *wire.Item) bool {
	if m.ring == nil || int(it.Partition) >= m.ring.Q || m.ring.Position(it.Partition, m.cfg.Self) >= 0 ||
		m.store.Full() {
		return false
	}
	// A leaving node takes no hints, because it would have to deliver them before it can leave.
	if x, _ := m.ring.Member(m.cfg.Self); x.State != ring.Staying {
		return false
	}
	if len(it.Row.Versions) == 0 { // a flush has dropped the write in the meantime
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
	m.schedule(now, it.Partition)
	return true
}

// schedule plans a pass for a partition that received a hint. The first pass is immediate, because owners that the
// coordinator could not reach may be reachable from here.
func (m *Keeper) schedule(now int64, p ring.Partition) {
	i, found := m.find(p)
	if !found {
		m.parts = slices.Insert(m.parts, i, &part{partition: p, due: now})
		return
	}
	m.parts[i].idle = 0
	m.parts[i].due = min(m.parts[i].due, now+m.cfg.Every)
}

func (m *Keeper) find(p ring.Partition) (int, bool) {
	return slices.BinarySearchFunc(m.parts, p, func(x *part, p ring.Partition) int { return int(x.partition) - int(p) })
}

// onDurable answers with the durable clock of this node's replica.
func (m *Keeper) onDurable(from ring.NodeID, it *wire.Item) {
	answer := wire.Item{Kind: wire.ItemAdvert, ID: it.ID, Partition: it.Partition, Flags: wire.FlagRefused}
	if clock := m.durable(it.Partition); clock != nil {
		c := clock.Clone()
		answer.ActorID, answer.Flags = m.store.Replica(it.Partition).ActorID, 0
		answer.Repair = &wire.Repair{Durable: &c}
	}
	m.send(from, answer)
}

// durable returns the durable clock of this node's replica, or nil if this node is not an owner or is syncing.
func (m *Keeper) durable(p ring.Partition) *causal.Clock {
	if m.ring == nil || int(p) >= m.ring.Q || m.ring.Position(p, m.cfg.Self) < 0 {
		return nil
	}
	if rep := m.store.Replica(p); rep == nil || rep.Syncing {
		return nil
	}
	return m.store.Durable(p)
}
