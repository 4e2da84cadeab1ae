package pubsub

import (
	"bytes"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// process identifies one boot of a node.
type process struct {
	id   ring.NodeID
	boot uint64
}

// segment is a chunk of a stream, or an acknowledgement of one.
type segment struct {
	session uint64 // see peer.session; 0 from a release that has no sessions
	stream  uint64
	offset  uint64 // of the chunk, or the number of acknowledged bytes
	chunk   []byte // empty in an acknowledgement
}

// cursor is the session and the stream offsets of the next segments on a connection. Both ends track it, so it is sent
// only when it jumps.
type cursor struct {
	session uint64
	offsets [streams]uint64
}

// link is a connection to a peer.
type link struct {
	process
	forwards       bool      // the peer has sent noteHello
	neighbors      []process // to which the peer forwards
	sent, received cursor
}

// router carries segments to the connected nodes and, through them, to their neighbors.
//
// A route delivers segments in order and loses them only when one of its connections ends. The sender always learns of
// that, because a node tells its peers about each connection that begins or ends.
type router struct {
	self  process
	links []*link // in order of connection
	outs  []wire.Out
}

func (r *router) link(id ring.NodeID) *link {
	if i := slices.IndexFunc(r.links, func(l *link) bool { return l.id == id }); i >= 0 {
		return r.links[i]
	}
	return nil
}

// route returns the link that leads to a process, or nil.
func (r *router) route(to process) *link {
	if l := r.link(to.id); l != nil && l.process == to {
		return l
	}
	for _, l := range r.links {
		if slices.Contains(l.neighbors, to) {
			return l
		}
	}
	return nil
}

func (r *router) connect(p process) {
	l := &link{process: p}
	r.links = append(r.links, l)
	r.sendNote(l, note{kind: noteHello}.encode())
}

// disconnect removes a link, and returns the processes whose route may have changed.
func (r *router) disconnect(id ring.NodeID) []process {
	l := r.link(id)
	if l == nil {
		return nil
	}
	r.links = slices.DeleteFunc(r.links, func(x *link) bool { return x == l })
	r.outs = slices.DeleteFunc(r.outs, func(o wire.Out) bool { return o.To == id })
	for _, other := range r.links {
		if l.forwards && other.forwards {
			r.sendNote(other, note{kind: noteUnlinked, node: l.process}.encode())
		}
	}
	return append(l.neighbors, l.process)
}

// send sends a segment to a process over a link.
func (r *router) send(via *link, to process, s segment) {
	if via.process != to {
		r.sendNote(via, note{kind: noteSegment, node: r.self, to: to, segment: s}.encode())
		return
	}
	at := cursor{s.session, via.sent.offsets}
	msg := wire.Message{Kind: wire.MsgStreamAck, ID: s.stream, Digest: s.offset}
	if len(s.chunk) > 0 {
		at.offsets[s.stream] = s.offset
		msg = wire.Message{Kind: wire.MsgStream, ID: s.stream, Blob: s.chunk}
	}
	if at != via.sent {
		r.sendNote(via, note{kind: noteCursor, cursor: at}.encode())
	}
	at.offsets[s.stream] += uint64(len(s.chunk))
	via.sent = at
	r.outs = append(r.outs, wire.Out{To: via.id, Msg: msg})
}

func (r *router) sendNote(to *link, encoded []byte) {
	r.outs = append(r.outs, wire.Out{To: to.id, Msg: wire.Message{Kind: wire.MsgStream, ID: notes, Blob: encoded}})
}

// arrival is the result of a wire message for the user of a router: a segment from a process, or a notice that the
// route to a process may have changed. The zero value is neither.
type arrival struct {
	process  process
	segment  segment
	rerouted bool
}

// receive handles a MsgStream or MsgStreamAck.
func (r *router) receive(l *link, msg *wire.Message) arrival {
	if msg.ID == notes {
		return r.receiveNote(l, msg.Blob)
	}
	if msg.ID >= streams {
		return arrival{}
	}
	s := segment{session: l.received.session, stream: msg.ID, offset: msg.Digest}
	if msg.Kind == wire.MsgStream {
		if len(msg.Blob) == 0 {
			return arrival{}
		}
		s.offset, s.chunk = l.received.offsets[msg.ID], msg.Blob
		l.received.offsets[msg.ID] += uint64(len(msg.Blob))
	}
	return arrival{process: l.process, segment: s}
}

func (r *router) receiveNote(l *link, encoded []byte) arrival {
	n, ok := decodeNote(encoded)
	if !ok {
		return arrival{}
	}
	switch n.kind {
	case noteHello:
		r.introduce(l)
	case noteLinked:
		if n.node.id != r.self.id && len(l.neighbors) < maxNeighbors {
			l.neighbors = append(l.neighbors, n.node)
			return arrival{process: n.node, rerouted: true}
		}
	case noteUnlinked:
		l.neighbors = slices.DeleteFunc(l.neighbors, func(p process) bool { return p == n.node })
		return arrival{process: n.node, rerouted: true}
	case noteCursor:
		l.received = n.cursor
	case noteSegment:
		if n.to == r.self {
			return arrival{process: n.node, segment: n.segment}
		}
		if next := r.link(n.to.id); next != nil && next.forwards {
			r.sendNote(next, bytes.Clone(encoded))
		}
	}
	return arrival{}
}

// maxNeighbors limits what a peer can make this node remember. It is far above the size of any cluster.
const maxNeighbors = 1 << 14

// introduce tells a peer that can forward about the other such peers, and them about it.
func (r *router) introduce(l *link) {
	if l.forwards {
		return
	}
	for _, other := range r.links {
		if other.forwards {
			r.sendNote(other, note{kind: noteLinked, node: l.process}.encode())
			r.sendNote(l, note{kind: noteLinked, node: other.process}.encode())
		}
	}
	l.forwards = true
}
