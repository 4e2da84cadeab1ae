package tcp

import (
	"fmt"
	"slices"

	"shoal/internal/causal"
)

// maxStreams bounds the fragmented frames in flight in one direction of a connection.
const maxStreams = 4

// keepBuffer is the largest buffer that a writer keeps for later use.
const keepBuffer = 4 << 20

// assembly reassembles fragments. It holds at most maxStreams frames of at most max bytes, and allocates in proportion
// to the bytes that have arrived.
type assembly struct {
	max    int
	sizeOf func(start []byte) int // see Config.FrameSize
	open   []stream
}

type stream struct {
	id   uint16
	data []byte
}

// add adds a fragment. If that completes a frame, add returns it, and the caller owns it.
func (a *assembly) add(h header, payload []byte) ([]byte, error) {
	i := a.find(h.stream)
	if i < 0 {
		if len(a.open) == maxStreams {
			return nil, fmt.Errorf("%w: too many fragmented frames at once", ErrProtocol)
		}
		i = len(a.open)
		a.open = append(a.open, stream{id: h.stream})
	}
	s := &a.open[i]
	if len(payload) > a.max-len(s.data) {
		return nil, fmt.Errorf("%w: %w", ErrProtocol, ErrFrameSize)
	}
	// Growing by append would copy a large frame five times.
	if len(s.data) > 0 && cap(s.data)-len(s.data) < len(payload) {
		s.data = causal.GrowBytes(s.data, max(a.expected(s.data), len(payload)))
	}
	s.data = append(s.data, payload...)
	if h.more {
		return nil, nil
	}
	frame := s.data
	a.open = slices.Delete(a.open, i, i+1)
	return frame, nil
}

// maxGrowth bounds the room for a frame, as a multiple of what has arrived.
const maxGrowth = 32

// expected returns how many more bytes to make room for. Growing stalls the event loop while it copies, so a frame gets
// its announced size early.
func (a *assembly) expected(start []byte) int {
	if a.sizeOf != nil {
		if size := a.sizeOf(start); size > len(start) && size <= min(a.max, maxGrowth*len(start)) {
			return size - len(start)
		}
	}
	return len(start)
}

func (a *assembly) find(id uint16) int {
	for i := range a.open {
		if a.open[i].id == id {
			return i
		}
	}
	return -1
}
