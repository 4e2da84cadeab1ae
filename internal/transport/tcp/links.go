package tcp

import (
	"time"

	"shoal/ring"
)

// Link describes a peer connection, for CLUSTER LINKS.
type Link struct {
	Peer    ring.NodeID
	Dialled bool // by this node
	Since   time.Time
	Waiting int // bytes queued for the peer
	Held    int // bytes allocated for the queue
}

// Links returns the connections that are up.
func (t *Transport) Links() (all []Link) {
	for id, p := range *t.table.Load() {
		l := p.link.Load()
		if l == nil {
			continue
		}
		l.box.mu.Lock()
		waiting, held := l.box.queued+l.box.bulk, cap(l.box.small)+l.box.bulk
		l.box.mu.Unlock()
		all = append(all, Link{Peer: id, Dialled: l.dialled, Since: l.box.born, Waiting: waiting, Held: held})
	}
	return all
}
