package executor

import (
	"slices"

	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
)

// frameBuffer holds the frames received in a tick, and the messages decoded from them. It is reused after the tick,
// unless something still points into it.
type frameBuffer struct {
	decoder wire.Decoder
	chunk   []byte // bytes of frames, one after another
	lasting bool   // a result handed to a client points into it

	// What the decoder has detached shares arrays with what it decodes next, so the decoder keeps those frames alive.
	detached bool
	movedOn  bool // a frame of this tick is not in the previous chunk
}

// frameChunk is the size of a chunk in bytes. It fits the frames of most ticks, and any frame that is copied.
const frameChunk = tcp.FragmentSize

// take copies a frame, unless it is large and therefore ours to keep (see tcp.Config), and decodes it. The messages are
// valid until release.
func (m *frameBuffer) take(frame []byte) (wire.Header, []wire.Message, error) {
	if len(frame) <= tcp.FragmentSize {
		if cap(m.chunk)-len(m.chunk) < len(frame) {
			m.chunk = make([]byte, 0, frameChunk) // what is in the old one stays there
			m.movedOn = true
		}
		at := len(m.chunk)
		m.chunk = append(m.chunk, frame...)
		frame = slices.Clip(m.chunk[at:])
	} else {
		m.movedOn = true
	}
	return m.decoder.Decode(frame)
}

// noteResults must be told of the messages that are passed on, because clients get their results after the tick.
func (m *frameBuffer) noteResults(msgs []wire.Message) {
	for i := range msgs {
		r := msgs[i].Result
		m.lasting = m.lasting || r != nil && r.Value != nil
	}
}

// release ends the tick. retained says that a state machine still holds the decoded messages. Only the part in use is
// left to the garbage collector, because nearly every tick has one when operations are forwarded.
func (m *frameBuffer) release(retained bool) {
	if retained || m.lasting {
		m.chunk, m.lasting = m.chunk[len(m.chunk):], false
	}
	if retained {
		m.decoder.Detach()
		m.detached = true
	}
	if m.detached && m.movedOn {
		m.decoder, m.detached = wire.Decoder{}, false
	}
	m.movedOn = false
	if poison {
		for i := range m.chunk {
			m.chunk[i] = 0xdb
		}
	}
	m.chunk = m.chunk[:0]
	m.decoder.Reset()
}
