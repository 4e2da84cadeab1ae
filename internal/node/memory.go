package node

import (
	"slices"

	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
)

// memory holds what peers said until the tick that took it in has ended: their frames' bytes, and the items decoded
// from them. Then it is used again, unless something was handed out that lasts longer.
type memory struct {
	decoder wire.Decoder
	chunk   []byte // bytes of frames, one after another
	lasting bool   // a result handed to a client points into it
}

// memoryChunk is enough for the frames of most ticks, bytes, and for any that is copied.
const memoryChunk = tcp.FragmentSize

// take copies a frame, unless it is large and ours (see tcp.Config), and decodes it. Bytes and items are valid until
// release.
func (m *memory) take(frame []byte) (wire.Header, []wire.Item, error) {
	if len(frame) <= tcp.FragmentSize {
		if cap(m.chunk)-len(m.chunk) < len(frame) {
			m.chunk = make([]byte, 0, memoryChunk) // what is in the old one stays there
		}
		at := len(m.chunk)
		m.chunk = append(m.chunk, frame...)
		frame = slices.Clip(m.chunk[at:])
	}
	h, items, err := m.decoder.Decode(frame)
	for i := range items {
		r := items[i].Result
		m.lasting = m.lasting || r != nil && r.Value != nil
	}
	return h, items, err
}

// release ends the tick. retained says that somebody still holds what items point to. Only what is held is left to the
// collector: with clients whose operations are forwarded, something is in nearly every tick.
func (m *memory) release(retained bool) {
	if retained || m.lasting {
		m.chunk, m.lasting = m.chunk[len(m.chunk):], false
	}
	if retained {
		m.decoder.Detach()
	}
	if poison {
		for i := range m.chunk {
			m.chunk[i] = 0xdb
		}
	}
	m.chunk = m.chunk[:0]
	m.decoder.Reset()
}
