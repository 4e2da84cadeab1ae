package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// onHint stores a write for owners that its coordinator could not reach.
func (m *Keeper) onHint(now int64, from ring.NodeID, msg *wire.Message) {
	answer := wire.Message{Kind: wire.MsgAck, ID: msg.ID}
	if !m.keepAll(now, msg) {
		m.Stats.Refused++
		answer.Flags = wire.FlagRefused
	}
	if msg.ID != 0 {
		m.send(from, answer)
	}
}

// keepAll stores each row of a message as a separate hint.
func (m *Keeper) keepAll(now int64, msg *wire.Message) bool {
	if msg.Kind == wire.MsgHint {
		return m.keep(now, msg)
	}
	for _, x := range msg.Rows {
		if !m.keep(now, &wire.Message{Partition: msg.Partition, Slot: x.Slot, Key: x.Key, Row: x.Row}) {
			return false
		}
	}
	return true
}

// keep merges a row into the key's hint, and reports whether it succeeded.
func (m *Keeper) keep(now int64, msg *wire.Message) bool {
	if m.ring == nil || int(msg.Partition) >= m.ring.Q || m.ring.Position(msg.Partition, m.cfg.Self) >= 0 ||
		m.store.Full() {
		return false
	}
	// A leaving node takes no hints, because it would have to deliver them before it can leave.
	if x, _ := m.ring.Member(m.cfg.Self); x.State != ring.Staying {
		return false
	}
	// A fallback has no row to apply a delta to, and the owner may lack its predecessors too.
	if invariant.Enabled {
		invariant.Check(msg.Row.Delta == nil, "a hint holds full state")
	}
	if len(msg.Row.Versions) == 0 { // a flush has dropped the write in the meantime
		return true
	}
	have, err := m.store.Hint(msg.Ref())
	if err != nil {
		m.Stats.Unreadable++
		return false
	}
	if have.AltersUnseen(msg.Row) { // the hint may be outdated
		return false
	}
	row := causal.Merge(have, msg.Row)
	if !causal.Same(have, row) {
		more := row.Size() - have.Size()
		if have.Empty() {
			more = row.Size() + len(msg.Key)
		}
		if _, bytes := m.store.HintStats(); more > 0 && bytes+int64(more) > m.cfg.MaxBytes {
			return false
		}
		m.store.PutHint(msg.Ref(), row)
	}
	m.Stats.Taken++
	m.schedule(now, msg.Partition)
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
func (m *Keeper) onDurable(from ring.NodeID, msg *wire.Message) {
	answer := wire.Message{Kind: wire.MsgAdvert, ID: msg.ID, Partition: msg.Partition, Flags: wire.FlagRefused}
	if clock := m.durable(msg.Partition); clock != nil {
		c := clock.Clone()
		answer.ActorID, answer.Flags = m.store.Replica(msg.Partition).ActorID, 0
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
