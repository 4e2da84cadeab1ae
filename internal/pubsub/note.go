package pubsub

import (
	"encoding/binary"

	"shoal/ring"
)

// notes is the ID of a wire.MsgStream that holds one note instead of a chunk. Releases that cannot forward ignore it.
const notes = streams

// A note is a message between routers. It consists of one of these kinds and the fields named next to it, all as
// varints. A note of an unknown kind is ignored.
const (
	noteHello    = iota // the sender forwards segments and accepts forwarded ones
	noteLinked          // node: the sender now forwards to it
	noteUnlinked        // node: the sender's connection to it has ended
	noteCursor          // cursor: it applies to the chunks and acknowledgements that follow on this connection
	noteSegment         // node (the origin), to, segment; the chunk takes the remaining bytes
)

type note struct {
	kind     uint64
	node, to process
	cursor   cursor
	segment  segment
}

// numbers calls fn with each field of the note's kind, in wire order.
func (n *note) numbers(fn func(*uint64)) {
	visit := func(p *process) {
		id := uint64(p.id)
		fn(&id)
		p.id = ring.NodeID(id)
		fn(&p.boot)
	}
	fn(&n.kind)
	switch n.kind {
	case noteLinked, noteUnlinked:
		visit(&n.node)
	case noteCursor:
		fn(&n.cursor.session)
		fn(&n.cursor.offsets[control])
		fn(&n.cursor.offsets[messages])
	case noteSegment:
		visit(&n.node)
		visit(&n.to)
		fn(&n.segment.session)
		fn(&n.segment.stream)
		fn(&n.segment.offset)
	}
}

func (n note) encode() []byte {
	b := make([]byte, 0, 64+len(n.segment.chunk))
	n.numbers(func(x *uint64) { b = binary.AppendUvarint(b, *x) })
	return append(b, n.segment.chunk...)
}

// decodeNote decodes arbitrary bytes. The chunk points into them.
func decodeNote(b []byte) (n note, ok bool) {
	ok = true
	n.numbers(func(x *uint64) {
		var size int
		if *x, size = binary.Uvarint(b); size <= 0 {
			ok = false
			return
		}
		b = b[size:]
	})
	if n.kind == noteSegment {
		n.segment.chunk = b
	}
	return n, ok && n.segment.stream < streams
}
