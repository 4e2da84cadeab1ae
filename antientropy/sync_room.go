package antientropy

import "shoal/ring"

// minFarAnswer is the size, in bytes, of an answer on a link that is full. Syncs go on, but cannot flood it.
const minFarAnswer = 4 << 10

// answerLimit returns the approximate bytes of rows that an answer to a peer may have.
func (m *Syncer) answerLimit(peer ring.NodeID) int {
	if m.cfg.Room == nil || m.ring.Near(peer, m.cfg.Self) {
		return m.cfg.MaxBytes
	}
	room := m.cfg.Room(peer)
	for i := range m.out {
		if o := &m.out[i]; o.To == peer {
			for j := range o.Msg.Rows {
				room -= o.Msg.Rows[j].Row.Size()
			}
		}
	}
	return min(m.cfg.MaxBytes, max(room, minFarAnswer))
}

// The answer to a request for rows may be queued behind many others on a slow link, and each repeated answer would
// delay the next. So the request is repeated only when no rows have come from its peer for a while.
const (
	farRetry    = 8   // that while, in units of Retry
	maxFarRetry = 256 // the longest wait for an answer while other rows arrive, in units of Retry
)

// noteCrossing records that rows have arrived from a peer in another site.
func (m *Syncer) noteCrossing(now int64, from ring.NodeID) {
	m.each(from, func(e *peerSync) { e.remote.crossedAt = now })
}

// awaitsLink reports whether a sync that is due is put off, because the answer to its open request may be queued.
func (m *Syncer) awaitsLink(now int64, e *peerSync) bool {
	quietAt := max(e.sentAt, e.remote.crossedAt) + farRetry*m.cfg.Retry
	repeatAt := min(quietAt, e.sentAt+maxFarRetry*m.cfg.Retry)
	if e.id == 0 || e.remote.clockOnly || now >= repeatAt {
		return false
	}
	m.park(e)
	e.due = repeatAt
	return true
}
