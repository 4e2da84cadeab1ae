package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica is behind another owner when its clock does not cover that owner's GC watermark: its disk was rolled back,
// or the log entries that it lacks were trimmed. Incremental sync cannot help then; it needs a full sync.

// Lag identifies a local replica that is behind a peer's.
type Lag struct {
	Partition ring.Partition
	Peer      ring.NodeID
}

const maxLags = 64 // the next sync finds any excess again

// refuse answers the request of a replica that is behind this one. A partial replica stays silent: it cannot judge, and
// after a long network partition the two sides, each behind the other, need not both run a full sync at once.
func (m *Syncer) refuse(from ring.NodeID, msg *wire.Message, rep *causal.Replica) {
	if rep.Partial() {
		return
	}
	m.out = append(m.out, Out{To: from, Msg: wire.Message{
		Kind: wire.MsgSynced, Flags: wire.FlagRefused, ID: msg.ID, Partition: msg.Partition, ActorID: rep.ActorID,
		Watermark: rep.Watermark,
		Repair:    m.durable(msg.Partition),
	}})
}

// fallBehind handles a peer's GC watermark being above the clock in the request. If writes processed since have closed
// the gap, the sync is simply repeated.
func (m *Syncer) fallBehind(now int64, e *peerSync, rep *causal.Replica, watermark causal.Vector) {
	m.Stats.Behind++
	e.due = now
	x := Lag{e.partition, e.peer}
	if rep.Clock.CoversVector(watermark) || slices.Contains(m.lags, x) {
		return
	}
	e.due = now + m.cfg.Retry
	if len(m.lags) < maxLags && !m.awaitsTurn(now, e, watermark) {
		m.lags = append(m.lags, x)
		m.intact[e.partition] = m.onlyMissedACut(e)
	}
}

// TakeLags returns and clears the replicas that were found to be behind.
func (m *Syncer) TakeLags() []Lag {
	out := m.lags
	m.lags = nil
	return out
}

// Restart marks a replica as not in sync, at the start or end of a full sync. Earlier incremental syncs no longer
// count. An intact replica is in sync again at the end.
func (m *Syncer) Restart(now int64, p ring.Partition) {
	if int(p) >= len(m.syncs) {
		return
	}
	m.inSync[p] = m.intact[p] && !m.inFullSync(p)
	m.isCurrent[p], m.quietUntil = false, 0
	for i := range m.syncs[p] {
		e := &m.syncs[p][i]
		m.close(e)
		e.synced, e.peerInSync, e.current, e.drained, e.noReplica = false, false, false, false, false
		e.idle, e.due, e.remote.clock = 0, now, nil
	}
	if m.allDrained(p) && m.ring.Position(p, m.cfg.Self) >= 0 { // there is no peer to sync from, or all are lost
		m.updateInSync(p)
		m.checkReady(p)
		m.promote(now)
	}
}
