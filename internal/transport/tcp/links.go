package tcp

import (
	"time"

	"shoal/ring"
)

// Link describes the connections to a peer, for CLUSTER LINKS.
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
		x := Link{Peer: id, Dialled: l.dialled, Since: l.channels[0].box.born}
		x.Waiting, x.Held = l.queued.bytes(), int(l.queued.large.Load())
		for _, c := range l.channels {
			c.box.mu.Lock()
			x.Held += cap(c.box.small)
			c.box.mu.Unlock()
		}
		all = append(all, x)
	}
	return all
}
