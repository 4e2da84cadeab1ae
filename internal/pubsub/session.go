package pubsub

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// The streams between two processes belong to a session, which lasts while there is any route between them. When the
// route changes, the sender repeats what is not acknowledged, and the receiver skips what it has. So no record is lost,
// repeated or reordered within a session, and a new session inherits nothing from the old one.
//
// Each end opens a session when it gains a route, with a number above all that it has used. An end that sees a higher
// number abandons its session and joins that one.

// peer is this node's view of one process. After a restart, a node is briefly two peers.
type peer struct {
	process
	via        *link
	session    uint64
	everything bool // the node asked for every message
	announcing bool // it is between a recordReset and the recordEvents that ends its announcement
	out        [streams]outflow
	in         [streams]inflow
	receivers  int // announced subscribers of the message that is being published
}

// getsEverything reports whether the peer may have subscriptions that this node does not know.
func (p *peer) getsEverything() bool { return p.everything || p.announcing }

func (r *Relay) peer(x process) *peer {
	if i := slices.IndexFunc(r.peers, func(p *peer) bool { return p.process == x }); i >= 0 {
		return r.peers[i]
	}
	return nil
}

// Connected records a connection to a boot of a peer.
func (r *Relay) Connected(id ring.NodeID, boot uint64) {
	r.router.connect(process{id, boot})
	r.reroute(process{id, boot})
}

// Up does nothing, because it lacks the peer's boot. The driver calls Connected as well.
func (r *Relay) Up(int64, ring.NodeID) {}

// Down records that a connection has ended. For each node that can no longer be reached, it discards the subscriptions
// and everything that was queued.
func (r *Relay) Down(_ int64, id ring.NodeID) {
	for _, affected := range r.router.disconnect(id) {
		r.reroute(affected)
	}
}

// Via returns the connected peer through which a node is reached: the node itself, another one, or 0 if there is none.
func (r *Relay) Via(id ring.NodeID) ring.NodeID {
	if r.router.link(id) != nil {
		return id
	}
	for _, p := range r.peers {
		if p.id == id {
			return p.via.id
		}
	}
	return 0
}

// HasSubscriptionsOf reports whether Publish can reach a node's subscribers: there is a route to the node, and its
// subscriptions have arrived in the current session. Until the last of them has, it gets every message.
func (r *Relay) HasSubscriptionsOf(id ring.NodeID) bool {
	return id == r.self.id ||
		slices.ContainsFunc(r.peers, func(p *peer) bool { return p.id == id && p.in[control].taken > 0 })
}

// reroute opens, moves or ends the session with a process, according to its current route.
func (r *Relay) reroute(to process) {
	switch p, via := r.peer(to), r.router.route(to); {
	case p == nil && via != nil:
		p = &peer{process: to, via: via}
		r.peers = append(r.peers, p)
		r.begin(p, r.lastSession+1)
	case p == nil:
	case via == nil:
		r.index.Drop(p)
		r.noteGap(p.id)
		r.peers = slices.DeleteFunc(r.peers, func(x *peer) bool { return x == p })
		r.settle(0)
	case via != p.via:
		p.via = via
		for s := range streams { // chunks and acknowledgements may have been lost on the old route
			p.out[s].rewind()
			p.in[s].confirmed = 0
		}
	}
}

// begin starts a session with empty streams, and announces the local subscriptions in it.
func (r *Relay) begin(p *peer, session uint64) {
	r.index.Drop(p)
	r.noteGap(p.id)
	*p = peer{process: p.process, via: p.via, session: session}
	r.lastSession = max(r.lastSession, session)
	r.announceAgain(p)
}

// Step processes the wire messages received from a peer.
func (r *Relay) Step(_ int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		if msgs[i].Kind != wire.MsgStream && msgs[i].Kind != wire.MsgStreamAck {
			continue
		}
		l := r.router.link(from)
		if l == nil {
			return
		}
		if a := r.router.receive(l, &msgs[i]); a.rerouted {
			r.reroute(a.process)
		} else if p := r.peer(a.process); p != nil {
			r.receive(p, a.segment)
		}
	}
}

func (r *Relay) receive(p *peer, s segment) {
	if s.session > p.session {
		r.begin(p, s.session)
	}
	if s.session != p.session && s.session != 0 {
		return
	}
	if len(s.chunk) == 0 {
		p.out[s.stream].acknowledge(s.offset)
		if s.stream == control {
			r.settle(0)
		}
	} else if in := &p.in[s.stream]; s.offset == in.taken {
		in.take(s.chunk, func(b []byte) bool { return r.applyRecord(p, b) })
	}
}

// Outs returns the wire messages to send.
func (r *Relay) Outs() []wire.Out {
	for _, p := range r.peers {
		for s := range uint64(streams) {
			if in := &p.in[s]; in.taken > in.confirmed && (s == control || in.taken-in.confirmed >= ackInterval) {
				in.confirmed = in.taken
				r.router.send(p.via, p.process, segment{session: p.session, stream: s, offset: in.taken})
			}
			for c, ok := p.out[s].next(); ok; c, ok = p.out[s].next() {
				r.router.send(p.via, p.process, segment{p.session, s, c.offset, c.bytes})
			}
		}
	}
	return r.router.outs
}
