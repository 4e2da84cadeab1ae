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
