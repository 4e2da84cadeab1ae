package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica is behind another owner when its clock does not cover that one's horizon: it has gone back in time, or the
// log that would tell it what it lacks was trimmed. Pulls cannot help then: it is filled.

// Lag is a replica of this node that is behind a peer's.
type Lag struct {
	Partition ring.Partition
	Peer      ring.NodeID
}

const maxLags = 64 // the next pull finds again what is beyond

// refuse answers a pull of a replica that is behind this one. While this one is being filled it stays silent: it is not
// the one to judge, and two sides of a long cut, each behind the other, need not both be filled at once.
func (m *Syncer) refuse(from ring.NodeID, it *wire.Item, rep *causal.Replica) {
	if rep.Partial() {
		return
	}
	m.out = append(m.out, Out{To: from, Item: wire.Item{
		Kind: wire.ItemSynced, Flags: wire.FlagRefused, ID: it.ID, Partition: it.Partition, ActorID: rep.ActorID,
		Watermark: rep.Watermark,
		Repair:    m.durable(it.Partition),
	}})
}

// fallBehind takes in that a peer's horizon was above the clock that was shown to it. What was processed meanwhile may
// have closed the gap: then the pull is repeated.
func (m *Syncer) fallBehind(now int64, e *pull, rep *causal.Replica, horizon causal.Vector) {
	m.Stats.Behind++
	e.due = now
	x := Lag{e.partition, e.peer}
	if rep.Clock.CoversVector(horizon) || slices.Contains(m.lags, x) {
		return
	}
	e.due = now + m.cfg.Retry
	if len(m.lags) < maxLags {
		m.lags = append(m.lags, x)
	}
}

// TakeLags hands out which replicas were found to be behind, each once.
func (m *Syncer) TakeLags() []Lag {
	out := m.lags
	m.lags = nil
	return out
}

// Restart makes a replica not whole: it is being filled, or was. What was pulled before counts no more.
func (m *Syncer) Restart(now int64, p ring.Partition) {
	if int(p) >= len(m.pulls) {
		return
	}
	m.whole[p] = false
	for i := range m.pulls[p] {
		e := &m.pulls[p][i]
		m.close(e)
		e.pulled, e.sound, e.current, e.quiet, e.due, e.told, e.none = false, false, false, 0, now, false, false
	}
	if len(m.pulls[p]) == 0 && m.ring.Position(p, m.cfg.Self) >= 0 { // there is nobody to hear
		m.judge(p)
		m.arrive(p)
		m.seat(now)
	}
}
