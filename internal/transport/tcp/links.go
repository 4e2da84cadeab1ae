package tcp

import (
	"time"

	"shoal/ring"
)

// Link is a connection with a peer, as CLUSTER LINKS tells of it.
type Link struct {
	Peer    ring.NodeID
	Dialled bool // by this node
	Since   time.Time
	Waiting int // bytes that the peer has not taken yet
	Held    int // bytes of the buffers that they wait in
}

// Links are the connections that are up.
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
