package node

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"shoal/internal/discovery"
	"shoal/internal/process"
	"shoal/internal/transport/tcp"
	"shoal/ring"
	"shoal/ring/gossip"
)

type addresses = map[ring.NodeID]discovery.Address

// addressBook knows the members' current addresses. The ring map has only those with which they joined. Members
// announce new ones by gossip and in probes. The book is passed on and saved, so that a cluster whose machines have
// moved one by one finds itself again after all were down.
type addressBook struct {
	env
	store     metaStore
	transport *tcp.Transport
	undialed  chan struct{}            // holds a token when current has changed since the last redial
	installed func(*ring.Map)          // is given each agreed map, and must not block
	recheck   chan struct{}            // holds a token when an address has changed or a connection has broken
	current   atomic.Pointer[ring.Map] // the ring map with current addresses, as clients and peers are shown it

	dialing sync.Mutex // keeps older addresses from replacing newer ones in the transport

	mu      sync.Mutex
	agreed  *ring.Map
	known   addresses
	unsaved bool // known has changed since the last save
}

// loadAddressBook reads the saved addresses. If it cannot, those of the ring map are tried.
func loadAddressBook(e env, s metaStore) *addressBook {
	b := &addressBook{env: e, store: s, known: addresses{}}
	b.recheck, b.undialed = make(chan struct{}, 1), make(chan struct{}, 1)
	if err := readJSON(s, metaAddresses, &b.known); err != nil {
		b.log.Warn("cannot read the saved addresses of the other members", "err", err)
	}
	return b
}

func (b *addressBook) install(m *ring.Map) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.agreed = m
	b.publish()
	b.installed(m)
}

// onAlive records an address from gossip.
func (b *addressBook) onAlive(id ring.NodeID, meta gossip.Meta) {
	b.merge(addresses{id: {Boot: meta.Boot, Client: meta.Client, Peer: meta.Peer, TLS: meta.TLS}})
}

// merge records second-hand addresses, if they are from a later boot than the known ones.
func (b *addressBook) merge(learned addresses) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, a := range learned {
		if a.Boot > b.known[id].Boot {
			b.update(id, a)
		}
	}
}

// set records the address that a member has announced itself.
func (b *addressBook) set(id ring.NodeID, a discovery.Address) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.update(id, a)
}

// update changes one address. b.mu is held.
func (b *addressBook) update(id ring.NodeID, a discovery.Address) {
	if b.agreed == nil || b.known[id] == a {
		return
	}
	if connected, ok := b.transport.Remote(id); ok && connected.Incarnation != a.Boot {
		return // a copy of the member's data directory must not take over the address of a process that answers
	}
	x, ok := b.agreed.Member(id)
	x.Client, x.Peer = a.Client, a.Peer
	if !ok || x.Validate() != nil {
		return
	}
	b.known[id], b.unsaved = a, true
	b.publish()
}

// lastAddress returns the peer address at which this node ran before this boot; "" if it had no ring map.
func (b *addressBook) lastAddress(m *ring.Map) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if a, ok := b.known[b.self.ID]; ok || m == nil {
		return a.Peer
	}
	self, _ := m.Member(b.self.ID)
	return self.Peer
}

// others returns the other members of a map that is not installed yet, with their last known peer addresses.
func (b *addressBook) others(m *ring.Map) (members []ring.Member) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, x := range m.Members {
		if a, ok := b.known[x.ID]; ok {
			x.Peer = a.Peer
		}
		if x.ID != b.self.ID {
			members = append(members, x)
		}
	}
	return members
}

// all returns the known addresses, including this node's.
func (b *addressBook) all() addresses {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := maps.Clone(b.known)
	out[b.self.ID] = discovery.AddressOf(b.self, b.boot)
	return out
}

// save stores the addresses if they have changed.
func (b *addressBook) save() {
	b.mu.Lock()
	due := b.unsaved
	b.unsaved = false
	b.mu.Unlock()
	if !due {
		return
	}
	all := b.all()
	if err := writeJSON(b.store, metaAddresses, &all); err != nil {
		b.log.Warn("cannot save the addresses of the other members for the next start", "err", err)
	}
}

// publish rebuilds current. b.mu is held.
func (b *addressBook) publish() {
	m := *b.agreed
	m.Members = slices.Clone(m.Members)
	for i := range m.Members {
		x := &m.Members[i]
		if a, ok := b.known[x.ID]; ok {
			x.Client, x.Peer, x.TLS = a.Client, a.Peer, a.TLS
		}
		if x.ID == b.self.ID {
			x.Client, x.Peer, x.TLS = b.self.Client, b.self.Peer, b.self.TLS
		}
	}
	b.current.Store(&m)
	process.Wake(b.recheck)
	process.Wake(b.undialed)
}

// keepDialing calls redial after each change until the node stops. A change may come under an executor's lock, where
// redial must not run.
func (b *addressBook) keepDialing() {
	for {
		select {
		case <-b.tasks.Ctx.Done():
			return
		case <-b.undialed:
			b.redial()
		}
	}
}

// redial gives the transport the members' current addresses. The node must have a ring map.
func (b *addressBook) redial() {
	b.dialing.Lock()
	defer b.dialing.Unlock()
	var peers []tcp.Peer
	m := b.current.Load()
	for _, x := range m.Members {
		if x.ID != b.self.ID {
			peers = append(peers, tcp.Peer{ID: x.ID, Addr: x.Peer, Far: !m.Near(x.ID, b.self.ID)})
		}
	}
	b.transport.SetPeers(peers)
}

// nameOf returns a node's name, or its ID if the map does not list it.
func (b *addressBook) nameOf(id ring.NodeID) string {
	if m := b.current.Load(); m != nil {
		if x, ok := m.Member(id); ok {
			return x.Name
		}
	}
	return id.Hex()
}
