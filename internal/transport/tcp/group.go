package tcp

import (
	"cmp"
	"fmt"
	"net"
	"sync"
	"time"

	"shoal/internal/transport/loop"
	"shoal/ring"
)

// Two nodes have one connection for each executor of the one with more, so that each joins exactly two executors. The
// connections form a group: the peer is up once all have finished their handshake, and down as soon as one ends.
//
// The first connection tells the dialler how many there are. Its hellos say which one each is, and number the group,
// so that a connection of an earlier attempt cannot join a later one.

// The capability bits that describe executors and groups. Releases before 0.4.0 leave them zero, and ignore them.
const (
	executorsShift = 8  // 8 bits: the sender's executors, less 1
	indexShift     = 16 // 8 bits: the connection's place in its group
	groupShift     = 24 // 32 bits: the group's number
)

// Executors returns the number of executors that a peer announces.
func (id Identity) Executors() int { return int(uint8(id.Capabilities>>executorsShift)) + 1 }

// place is a connection's place in a group.
type place struct {
	group uint32
	index uint8
}

func (at place) capabilities() uint64 {
	return uint64(at.index)<<indexShift | uint64(at.group)<<groupShift
}

func placeOf(dialler Identity) place {
	return place{uint32(dialler.Capabilities >> groupShift), uint8(dialler.Capabilities >> indexShift)}
}

// groupSize returns the number of connections to a peer.
func (t *Transport) groupSize(remote Identity) (int, error) {
	if !ring.ValidSpanCount(remote.Executors()) {
		return 0, fmt.Errorf("%w: %d executors", ErrProtocol, remote.Executors())
	}
	return max(remote.Executors(), t.executors), nil
}

// loopOf returns the loop of the executor that has a span, or nil.
func (t *Transport) loopOf(span ring.Span) *loop.Loop {
	if len(t.cfg.Loops) == 0 {
		return nil
	}
	return t.cfg.Loops[ring.SpanIndex(span.First(), len(t.cfg.Loops))]
}

// newGroup returns the link of connections whose handshakes are done.
func (t *Transport) newGroup(conns []net.Conn, remote Identity) *link {
	l := &link{remote: remote, queued: newBacklog(t.cfg.MaxQueued), done: make(chan struct{})}
	for i, conn := range conns {
		span := ring.SpanAt(i, len(conns))
		l.channels = append(l.channels, newChannel(t.adopt(conn, t.loopOf(span)), span, l.queued))
	}
	return l
}

// dialGroup opens all connections to a peer at an address.
func (t *Transport) dialGroup(p *peer, addr string) (*link, error) {
	p.groups++
	first, remote, err := t.dialPlace(p, addr, place{group: p.groups})
	if err != nil {
		return nil, err
	}
	size, err := t.groupSize(remote)
	if err != nil {
		t.drop(first)
		return nil, err
	}
	conns, errs := make([]net.Conn, size), make([]error, size)
	conns[0] = first
	var dialling sync.WaitGroup
	for i := 1; i < size; i++ {
		dialling.Go(func() {
			var other Identity
			conns[i], other, errs[i] = t.dialPlace(p, addr, place{p.groups, uint8(i)})
			if errs[i] == nil && other.Incarnation != remote.Incarnation {
				errs[i] = ErrStale
			}
		})
	}
	dialling.Wait()
	if err := cmp.Or(errs...); err != nil {
		t.dropAll(conns)
		return nil, err
	}
	l := t.newGroup(conns, remote)
	l.dialled = true
	return l, nil
}

func (t *Transport) dialPlace(p *peer, addr string, at place) (net.Conn, Identity, error) {
	conn, limit, err := t.dial(p.ctx, addr)
	if err != nil {
		return nil, Identity{}, err
	}
	_ = conn.SetDeadline(time.Now().Add(limit))
	remote, err := t.greet(conn, preamblePeer, p.id, at)
	if err == nil {
		err = conn.SetDeadline(time.Time{})
	}
	if err != nil {
		t.drop(conn)
		return nil, Identity{}, err
	}
	return conn, remote, nil
}

func (t *Transport) dropAll(conns []net.Conn) {
	for _, conn := range conns {
		if conn != nil {
			t.drop(conn)
		}
	}
}

// gathering is the accepted connections of a group that is not complete.
type gathering struct {
	incarnation uint64
	group       uint32
	conns       []net.Conn
	missing     int
	complete    chan struct{}
}

// gather adds an accepted connection to its group. It returns the link to the caller that completes the group, and nil
// to the others. The first of those waits, and closes the group if it stays incomplete.
func (t *Transport) gather(p *peer, conn net.Conn, remote Identity) (*link, error) {
	size, err := t.groupSize(remote)
	at := placeOf(remote)
	if err == nil && int(at.index) >= size {
		err = fmt.Errorf("%w: connection %d of %d", ErrProtocol, at.index+1, size)
	}
	if err != nil {
		return nil, err
	}
	g, missing, err := p.join(conn, remote.Incarnation, at, size)
	switch {
	case err != nil:
		return nil, err
	case missing == 0:
		return t.newGroup(g.conns, remote), nil
	case missing == size-1:
		t.awaitGroup(p, g)
	}
	return nil, nil
}

func (t *Transport) awaitGroup(p *peer, g *gathering) {
	late := time.NewTimer(3 * t.acceptLimit()) // opening a connection, TLS and the handshake
	defer late.Stop()
	select {
	case <-g.complete:
	case <-late.C:
	case <-p.ctx.Done():
	}
	t.dropAll(p.abandon(g))
}

// maxGatherings bounds the incomplete groups of one peer.
const maxGatherings = 8

// join adds a connection to its gathering, and returns how many that still lacks.
func (p *peer) join(conn net.Conn, incarnation uint64, at place, size int) (g *gathering, missing int, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for other := range p.gatherings {
		if other.incarnation == incarnation && other.group == at.group && len(other.conns) == size {
			g = other
		}
	}
	switch {
	case g != nil && g.conns[at.index] != nil:
		return nil, 0, fmt.Errorf("%w: connection %d of a group arrived twice", ErrProtocol, at.index+1)
	case g == nil && len(p.gatherings) == maxGatherings:
		return nil, 0, ErrBusy
	case g == nil:
		g = &gathering{incarnation, at.group, make([]net.Conn, size), size, make(chan struct{})}
		p.gatherings[g] = struct{}{}
	}
	g.conns[at.index] = conn
	g.missing--
	if g.missing == 0 {
		delete(p.gatherings, g)
		close(g.complete)
	}
	return g, g.missing, nil
}

// abandon ends a gathering that is still incomplete, and returns its connections.
func (p *peer) abandon(g *gathering) []net.Conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	if g.missing == 0 {
		return nil
	}
	delete(p.gatherings, g)
	return g.conns
}

// MostExecutors returns the most executors that this node or a reachable peer has. relayed reports whether a peer
// without a connection is reachable through another. Its number is that of its last connection, if it has had one.
func (t *Transport) MostExecutors(relayed func(ring.NodeID) bool) (most int) {
	most = t.executors
	for _, p := range *t.table.Load() {
		if n := int(p.executors.Load()); n > most && (p.link.Load() != nil || relayed(p.id)) {
			most = n
		}
	}
	return most
}
