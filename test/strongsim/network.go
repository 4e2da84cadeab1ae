package strongsim

import (
	"bytes"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// link is the network between two nodes. It carries at most one connection at a time.
type link struct {
	nodes      [2]*node
	connection int      // its number; 0: there is none
	known      [2]int   // the connection that each node believes it has
	arrival    [2]int64 // by receiver: no later packet arrives before this time
	cutUntil   int64    // no connection is made before this time
}

func (w *world) linkOf(a, b *node) *link {
	if a.id > b.id {
		a, b = b, a
	}
	pair := [2]*node{a, b}
	if w.links[pair] == nil {
		w.links[pair] = &link{nodes: pair}
	}
	return w.links[pair]
}

func (l *link) side(n *node) int {
	if l.nodes[0] == n {
		return 0
	}
	return 1
}

// connectAll connects the nodes that can reach each other.
func (w *world) connectAll() {
	for i, a := range w.nodes {
		for _, b := range w.nodes[:i] {
			if !a.awake() || !b.awake() || w.now < max(a.undiscoveredUntil, b.undiscoveredUntil) {
				continue
			}
			if l := w.linkOf(a, b); l.connection == 0 && l.cutUntil <= w.now && (!w.faulty || w.random.percent(60)) {
				w.connections++
				l.connection, l.arrival = w.connections, [2]int64{}
				l.connected(0)
				l.connected(1)
			}
		}
	}
}

func (l *link) connected(side int) {
	n, peer, connection := l.nodes[side], l.nodes[1-side], l.connection
	boot := peer.boot
	n.post(func(now int64) {
		l.closed(now, side)
		l.known[side] = connection
		n.member.Up(now, peer.id, boot, ring.LatestLevel)
	})
}

// closed tells a node that its connection has ended, if it has one.
func (l *link) closed(now int64, side int) {
	if n, peer := l.nodes[side], l.nodes[1-side]; l.known[side] != 0 {
		l.known[side] = 0
		n.member.Down(now, peer.id)
	}
}

// disconnect ends the connection. Each node notices within its time, and receives packets until then.
func (w *world) disconnect(l *link, notices func(*node) int) {
	connection := l.connection
	l.connection = 0
	if connection == 0 {
		return
	}
	for side, n := range l.nodes {
		w.after(w.random.ms(notices(n)/2, notices(n)), func() {
			n.post(func(now int64) {
				if l.known[side] == connection {
					l.closed(now, side)
				}
			})
		})
	}
}

func within(ms int) func(*node) int { return func(*node) int { return ms } }

// cut stops the packets to the given receivers for some time. Either the connection survives that, or it is closed.
func (w *world) cut(l *link, duration int64, receivers ...int) {
	for _, side := range receivers {
		l.arrival[side] = max(l.arrival[side], w.now+duration)
	}
	l.cutUntil = max(l.cutUntil, w.now+duration)
	if duration < 1200 && w.random.percent(50) {
		return
	}
	connection := l.connection
	w.after(w.random.ms(0, int(min(duration, 1500))), func() {
		if l.connection == connection {
			w.disconnect(l, within(20))
		}
	})
}

// largeFrame is the size from which later frames may overtake one, in bytes.
const largeFrame = 200

// send transmits a frame that the member has emitted.
func (n *node) send(receiver ring.NodeID, _ ring.Span, frame []byte) {
	w, to, boot := n.w, n.w.node(receiver), n.boot
	l := w.linkOf(n, to)
	side, connection := l.side(to), l.connection
	if connection == 0 || l.known[1-side] != connection ||
		w.faulty && w.random.between(0, 999) < w.config.lossPerMille {
		return
	}
	frame = bytes.Clone(frame)
	w.digest = mix(mix(w.digest, uint64(w.now)), xxhash.Sum64(frame))
	delay := w.random.delay(w.config.latency) + max(n.linkLag, to.linkLag) + w.config.distanceBetween(n, to)
	at := max(l.arrival[side], w.now+delay)
	overtaken := w.faulty && len(frame) >= largeFrame && w.random.percent(w.config.overtaking)
	if overtaken {
		at += w.random.delay(30)
	} else {
		l.arrival[side] = at
	}
	w.after(at-w.now, func() {
		to.post(func(now int64) {
			if l.known[side] == connection {
				to.receive(now, n.id, boot, frame, !overtaken)
			}
		})
	})
}

// receive passes a frame to the member. For quick, see member.Member.OnHeader.
func (n *node) receive(now int64, from ring.NodeID, boot causal.Actor, frame []byte, quick bool) {
	m := n.member
	if m.Fenced(from, boot) {
		return
	}
	header, msgs, err := wire.DecodeFrame(frame)
	require(err == nil, "a frame cannot be decoded: %v", err)
	n.frames = append(n.frames, frame)
	m.OnHeader(now, from, header, quick)
	if m.Admit(now, from, header.Epoch, msgs) {
		m.Step(now, from, msgs)
	}
}
