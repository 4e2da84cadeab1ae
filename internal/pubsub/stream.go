package pubsub

import "encoding/binary"

// What a node says to another one leaves in two streams of records, of which only so much is under way as the other one
// has confirmed that it takes: messages must not fill the connection that data needs. The first stream says what the
// node's clients listen to and never waits for messages.
const (
	words = iota
	messages
	streams
)

// Bounds of a stream, bytes.
const (
	window    = 1 << 20  // under way and not confirmed
	pieceMost = 64 << 10 // of an item
	confirm   = 128 << 10
	// of messages that wait for one node, as of messages that wait for a client (see client-output-buffer-limit)
	waitMost   = 32 << 20
	recordMost = waitMost + 100 // a larger one cannot be
)

// outflow is the sending end of a stream.
type outflow struct {
	pieces  [][]byte // what has not left yet. They never change, and may wait for several nodes
	at      int      // what has left of the first
	waiting int      // bytes
	pushed  uint64   // bytes, since the connection began
	taken   uint64   // as the other node has confirmed
}

func (f *outflow) push(record []byte) {
	f.pieces = append(f.pieces, record)
	f.waiting += len(record)
	f.pushed += uint64(len(record))
}

// forget drops what waits, but for a record of which some has left.
func (f *outflow) forget() {
	kept := 0
	if f.at > 0 {
		kept = len(f.pieces[0]) - f.at
		clear(f.pieces[1:])
		f.pieces = f.pieces[:1]
	} else {
		f.pieces = nil
	}
	f.pushed -= uint64(f.waiting - kept)
	f.waiting = kept
}

// next is what is to leave now, nil when there is nothing or too much is under way.
func (f *outflow) next() []byte {
	underWay := int(f.pushed-f.taken) - f.waiting
	n := min(f.waiting, pieceMost, window-underWay)
	if n <= 0 {
		return nil
	}
	f.waiting -= n
	if first := f.pieces[0][f.at:]; len(first) >= n {
		f.advance(n)
		return first[:n:n]
	}
	b := make([]byte, 0, n)
	for len(b) < n {
		first := f.pieces[0][f.at:]
		first = first[:min(len(first), n-len(b))]
		b = append(b, first...)
		f.advance(len(first))
	}
	return b
}

func (f *outflow) advance(n int) {
	if f.at += n; f.at == len(f.pieces[0]) {
		f.pieces[0], f.at = nil, 0
		if f.pieces = f.pieces[1:]; len(f.pieces) == 0 {
			f.pieces = nil
		}
	}
}

// inflow is the receiving end.
type inflow struct {
	rest      []byte // of a record that has not come as a whole
	taken     uint64 // bytes, since the connection began
	confirmed uint64
	broken    bool
}

// take calls fn with each record that is whole now. What fn gets is its own.
func (f *inflow) take(b []byte, fn func(record []byte) bool) {
	f.taken += uint64(len(b))
	if f.broken {
		return
	}
	f.rest = append(f.rest, b...) // of which nobody has a part: see below
	whole := f.rest
	for {
		size, n := binary.Uvarint(whole)
		if n < 0 || n > 0 && size > recordMost {
			f.broken, f.rest = true, nil
			return
		}
		if n == 0 || uint64(len(whole)-n) < size {
			break
		}
		if !fn(whole[n : n+int(size) : n+int(size)]) {
			f.broken, f.rest = true, nil
			return
		}
		whole = whole[n+int(size):]
	}
	if len(whole) < len(f.rest) {
		f.rest = append([]byte(nil), whole...)
	}
}
