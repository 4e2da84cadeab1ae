package strongsim

import (
	"github.com/cespare/xxhash/v2"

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
			if !a.awake() || !b.awake() {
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
	m := peer.disk.ring
	n.post(func(now int64) {
		l.closed(now, side)
		l.known[side] = connection
		n.adopt(now, m)
		if !n.removed {
			n.machine.Up(now, peer.id)
		}
	})
}

// closed tells a node that its connection has ended, if it has one.
func (l *link) closed(now int64, side int) {
	if n, peer := l.nodes[side], l.nodes[1-side]; l.known[side] != 0 {
		l.known[side] = 0
		n.jobs.Drop(peer.id)
		n.machine.Down(now, peer.id)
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

// largeMessage is the size from which later messages may overtake one, in bytes.
const largeMessage = 200

// send transmits a message, with the sender's ring map ahead of it.
func (w *world) send(from *node, out *wire.Out) {
	to := w.node(out.To)
	l, m := w.linkOf(from, to), from.disk.ring
	side, connection := l.side(to), l.connection
	if connection == 0 || l.known[1-side] != connection ||
		w.faulty && w.random.between(0, 999) < w.config.lossPerMille {
		return
	}
	var frame []byte
	w.scratch = wire.AppendFrames(w.scratch, wire.Header{}, wire.Encoded{}, []wire.Message{out.Msg}, wire.MaxFrame, 0,
		func(b []byte) { frame = append(frame, b...) })
	w.digest = mix(mix(w.digest, uint64(w.now)), xxhash.Sum64(frame))
	at := max(l.arrival[side], w.now+w.random.delay(w.config.latency))
	if w.faulty && len(frame) >= largeMessage && w.random.percent(w.config.overtaking) {
		at += w.random.delay(30)
	} else {
		l.arrival[side] = at
	}
	w.after(at-w.now, func() {
		to.post(func(now int64) {
			if l.known[side] == connection {
				to.receive(now, from.id, m, frame)
			}
		})
	})
}

func (n *node) receive(now int64, from ring.NodeID, m *ring.Map, frame []byte) {
	n.adopt(now, m)
	if n.removed {
		return
	}
	_, msgs, err := wire.DecodeFrame(frame)
	require(err == nil, "a frame cannot be decoded: %v", err)
	n.machine.Step(now, from, msgs)
	n.disk.lent = append(n.disk.lent, frame)
}
