package node

import (
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"

	"shoal/internal/transport/tcp"
	"shoal/ring"
	"shoal/ring/gossip"
)

// The ring map lists members with the addresses that they had when they came. Where they live today they say
// themselves, by gossip and when they knock; it is passed on, and kept in the folder, so that a cluster whose machines
// have moved one after the other finds itself again after all were down.

// place is where a member is reached.
type place struct {
	Boot   uint64 `json:"Boot"` // of the member when it said so: a larger one is newer
	Client string `json:"Client"`
	Peer   string `json:"Peer"`
	TLS    uint16 `json:"TLS,omitempty"`
}

// placeOf is where a member that has spoken lives.
func placeOf(x ring.Member, boot uint64) place { return place{boot, x.Client, x.Peer, x.TLS} }

const metaPlaces = "places"

// directory knows where the members live. It has a lock of its own, and never takes the node's.
type directory struct {
	self    ring.Member
	store   *store
	log     *slog.Logger
	changed func()                                 // is called when shown has changed, and must not wait
	remote  func(ring.NodeID) (tcp.Identity, bool) // the process of a member that this node is connected with
	shown   atomic.Pointer[ring.Map]               // the map as others are told it, with the addresses of today

	mu       sync.Mutex
	ring     *ring.Map // as it was decided
	known    map[ring.NodeID]place
	unsaved  bool // not all that is known is in the folder
	undialed bool // the transport has not been told of all
}

// install takes in a ring map.
func (d *directory) install(m *ring.Map) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ring = m
	d.show()
}

// onAlive is told by gossip.
func (d *directory) onAlive(id ring.NodeID, meta gossip.Meta) {
	d.learn(map[ring.NodeID]place{id: {meta.Boot, meta.Client, meta.Peer, meta.TLS}})
}

// learn takes in what others say of where members live.
func (d *directory) learn(places map[ring.NodeID]place) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, p := range places {
		if p.Boot > d.known[id].Boot {
			d.move(id, p)
		}
	}
}

// learnFrom takes in what a member says of itself.
func (d *directory) learnFrom(id ring.NodeID, p place) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.move(id, p)
}

// move notes where a member lives. The lock is held.
func (d *directory) move(id ring.NodeID, p place) {
	if d.ring == nil || d.known[id] == p {
		return
	}
	if connected, ok := d.remote(id); ok && connected.Incarnation != p.Boot {
		return // a copy of the member's data directory must not take over the address of a process that answers
	}
	x, ok := d.ring.Member(id)
	if x.Client, x.Peer = p.Client, p.Peer; !ok || x.Validate() != nil {
		return
	}
	d.known[id], d.unsaved = p, true
	d.show()
}

// lastAddress is the peer address at which this node ran before this boot; "" if it had no ring map.
func (d *directory) lastAddress(m *ring.Map) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p, ok := d.known[d.self.ID]; ok || m == nil {
		return p.Peer
	}
	self, _ := m.Member(d.self.ID)
	return self.Peer
}

// places is what this node knows, for others.
func (d *directory) places() map[ring.NodeID]place {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := maps.Clone(d.known)
	out[d.self.ID] = placeOf(d.self, uint64(d.store.Incarnation()))
	return out
}

// recover reads what was known before. Without it the map's own addresses are tried.
func (d *directory) recover() {
	d.known = map[ring.NodeID]place{}
	if err := readJSON(d.store, metaPlaces, &d.known); err != nil {
		d.log.Warn("where the other members lived last cannot be read", "err", err)
	}
}

// keep writes down what is known by now, if that is more than before.
func (d *directory) keep() {
	d.mu.Lock()
	moved := d.unsaved
	d.unsaved = false
	d.mu.Unlock()
	if !moved {
		return
	}
	places := d.places()
	if err := writeJSON(d.store, metaPlaces, &places); err != nil {
		d.log.Warn("where the other members live is not kept for the next start", "err", err)
	}
}

// show publishes the map with the addresses of today. The lock is held.
func (d *directory) show() {
	if d.ring == nil {
		return
	}
	m := *d.ring
	m.Members = append([]ring.Member(nil), m.Members...)
	for i := range m.Members {
		x := &m.Members[i]
		if p, ok := d.known[x.ID]; ok {
			x.Client, x.Peer, x.TLS = p.Client, p.Peer, p.TLS
		}
		if x.ID == d.self.ID {
			x.Client, x.Peer, x.TLS = d.self.Client, d.self.Peer, d.self.TLS
		}
	}
	d.shown.Store(&m)
	d.undialed = true
	d.changed()
}

// redial gives the transport the members' addresses when they changed.
func (d *directory) redial(t *tcp.Transport) {
	d.mu.Lock()
	due := d.undialed
	d.undialed = false
	d.mu.Unlock()
	if !due {
		return
	}
	var peers []tcp.Peer
	for _, x := range d.shown.Load().Members {
		if x.ID != d.self.ID {
			peers = append(peers, tcp.Peer{ID: x.ID, Addr: x.Peer})
		}
	}
	t.SetPeers(peers)
}

// nameOf is a node's name, or its id when the map does not know it.
func (d *directory) nameOf(id ring.NodeID) string {
	if m := d.shown.Load(); m != nil {
		if x, ok := m.Member(id); ok {
			return x.Name
		}
	}
	return id.Hex()
}
