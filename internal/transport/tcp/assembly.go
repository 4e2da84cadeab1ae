package tcp

import (
	"fmt"

	"shoal/internal/causal"
)

// maxStreams bounds the fragmented frames in flight in one direction of a connection.
const maxStreams = 4

// keepBuffer is the largest buffer that a writer keeps for later use.
const keepBuffer = 4 << 20

// assembly reassembles fragments. It holds at most maxStreams frames of at most max bytes, and allocates only for bytes
// that have arrived.
type assembly struct {
	max  int
	open []stream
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
		s.data = causal.GrowBytes(s.data, max(len(s.data), len(payload)))
	}
	s.data = append(s.data, payload...)
	if h.more {
		return nil, nil
	}
	frame := s.data
	a.open = append(a.open[:i], a.open[i+1:]...)
	return frame, nil
}

func (a *assembly) find(id uint16) int {
	for i := range a.open {
		if a.open[i].id == id {
			return i
		}
	}
	return -1
}
