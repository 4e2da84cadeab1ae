package pubsub

import (
	"bytes"
	"encoding/binary"
)

// A node sends two streams of records to each peer. Both limit their unacknowledged bytes, so that pub/sub cannot
// saturate the connection that replication needs. The control stream carries subscriptions and never waits for
// messages.
const (
	control = iota
	messages
	streams
)

// Stream limits, in bytes.
const (
	window        = 1 << 20  // sent but not acknowledged
	maxChunkBytes = 64 << 10 // per wire message
	ackInterval   = 128 << 10
	// messages queued for one peer; the same limit as for a client (see client-output-buffer-limit)
	maxQueuedBytes = 32 << 20
	maxRecordBytes = maxQueuedBytes + 100 // no valid record is larger
)

// outflow is the sending end of a stream.
type outflow struct {
	pieces  [][]byte // unsent records; immutable, because the queues of several peers may share them
	at      int      // bytes of the first record that were sent
	waiting int      // bytes
	pushed  uint64   // bytes, since the session began
	taken   uint64   // bytes that the peer has acknowledged

	unacknowledged []chunk // kept for a change of route; at most a window
	onRoute        int     // how many of them were sent on the current route
}

// chunk is a part of a stream. It is repeated unchanged, so the receiver has either all of it or nothing.
type chunk struct {
	offset uint64
	bytes  []byte
}

func (f *outflow) push(record []byte) {
	f.pieces = append(f.pieces, record)
	f.waiting += len(record)
	f.pushed += uint64(len(record))
}

// forget drops the queued records, except one that is partly sent.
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

// acknowledge records that the peer has the first n bytes.
func (f *outflow) acknowledge(n uint64) {
	f.taken = max(f.taken, min(n, f.pushed-uint64(f.waiting)))
	done := 0
	for done < len(f.unacknowledged) && f.unacknowledged[done].offset < f.taken {
		done++
	}
	clear(f.unacknowledged[:done])
	f.unacknowledged, f.onRoute = f.unacknowledged[done:], max(0, f.onRoute-done)
}

// rewind makes next return the unacknowledged chunks again.
func (f *outflow) rewind() { f.onRoute = 0 }

// next returns the next chunk to send, unless the queue is empty or the window is full.
func (f *outflow) next() (c chunk, ok bool) {
	if f.onRoute == len(f.unacknowledged) {
		c.offset = f.pushed - uint64(f.waiting)
		if c.bytes = f.dequeue(); c.bytes == nil {
			return c, false
		}
		f.unacknowledged = append(f.unacknowledged, c)
	}
	f.onRoute++
	return f.unacknowledged[f.onRoute-1], true
}

// dequeue takes as many bytes from the queue as a chunk and the window allow. It returns nil for none.
func (f *outflow) dequeue() []byte {
	inFlight := int(f.pushed-f.taken) - f.waiting
	n := min(f.waiting, maxChunkBytes, window-inFlight)
	if n <= 0 {
		return nil
	}
	f.waiting -= n
	if first := f.pieces[0][f.at:]; len(first) >= n {
		whole := f.at == 0 && len(first) == n
		f.advance(n)
		if whole {
			return first
		}
		return bytes.Clone(first[:n]) // a chunk that is kept must not pin a large record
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
	f.at += n
	if f.at == len(f.pieces[0]) {
		f.pieces[0], f.at = nil, 0
		if f.pieces = f.pieces[1:]; len(f.pieces) == 0 {
			f.pieces = nil
		}
	}
}

// inflow is the receiving end of a stream.
type inflow struct {
	rest      []byte // the start of an incomplete record
	taken     uint64 // bytes, since the session began
	confirmed uint64
	broken    bool
}

// take appends received bytes and calls fn with each record that is now complete. fn may keep the record.
func (f *inflow) take(b []byte, fn func(record []byte) bool) {
	f.taken += uint64(len(b))
	if f.broken {
		return
	}
	f.rest = append(f.rest, b...) // no caller shares this buffer: see the copy below
	unparsed := f.rest
	for {
		size, n := binary.Uvarint(unparsed)
		if n < 0 || n > 0 && size > maxRecordBytes {
			f.broken, f.rest = true, nil
			return
		}
		if n == 0 || uint64(len(unparsed)-n) < size {
			break
		}
		if !fn(unparsed[n : n+int(size) : n+int(size)]) {
			f.broken, f.rest = true, nil
			return
		}
		unparsed = unparsed[n+int(size):]
	}
	if len(unparsed) < len(f.rest) {
		f.rest = append([]byte(nil), unparsed...)
	}
}
