package wire

import (
	"encoding/binary"
	"errors"

	"shoal/internal/causal"
)

// ProtocolVersion is the newest protocol version that this release supports, and the first byte of every frame.
// OldestVersion is the oldest. Two nodes use the newest version that both support, and do not connect if there is none.
// New message kinds, and new fields at the end of a message, need no new version: see Message.Append.
const (
	OldestVersion   = 1
	ProtocolVersion = 1
)

// ErrMalformed is wrapped by every decoding error of this package.
var ErrMalformed = errors.New("malformed frame")

// Header precedes the messages of a frame. It holds the protocol version, the sender's state bits (StateNoCoordinate
// and so on), ring epoch and hybrid logical clock, and the deadline of the frame's operations (Unix ms by the sender's
// clock; 0: none). Fragmentation is handled by the transport, in its own header.
type Header struct {
	Version  uint8
	State    uint32
	Epoch    uint64
	HLC      uint64
	Deadline int64
}

const headerSize = 1 + 4 + 8 + 8 + 8

// StateNoCoordinate means that the sender must not coordinate, because its clock is skewed or it is about to stop.
const StateNoCoordinate uint32 = 1 << 0

// StateDiskFull means that the sender's disk is full, so it neither accepts nor coordinates writes.
const StateDiskFull uint32 = 1 << 1

// StateOutOfMemory means that the sender is over its memory limit and can evict nothing, so it refuses writes that
// would grow its data.
const StateOutOfMemory uint32 = 1 << 2

// StateBusy means that the sender has clients, so background repair should be throttled.
const StateBusy uint32 = 1 << 3

// StateEvicts means that the sender has keys to evict, and obeys a Quota.
const StateEvicts uint32 = 1 << 4

// StateOverfull means that eviction has fallen behind at the sender, so writes that add data should wait.
const StateOverfull uint32 = 1 << 5

// The state bits of a cluster with sites.
const (
	StateTakeover  uint32 = 1 << 16 // the sender lets another site act as home
	StateReturning uint32 = 1 << 17 // the sender is in the home site, and may lack the writes of a takeover
	StateAlone     uint32 = 1 << 18 // it is returning, and no other member of its site is connected

	StateOfSites = StateTakeover | StateReturning | StateAlone
)

// MaxMessages bounds the messages in a frame. One takes at least 7 bytes on the wire, but a few hundred in memory.
const MaxMessages = 1 << 14

// MaxArgs bounds the arguments of a frame's operations. One takes at least 1 byte on the wire, but 24 in memory.
const MaxArgs = 1 << 21

// Encoded is a sequence of messages encoded by Message.Append.
type Encoded struct {
	Bytes []byte
	Count int
}

// AppendFrames encodes the messages of first and then items, in order, into as few frames as maxBytes, MaxMessages and
// their deadlines allow. It passes each frame to emit, preceded by room bytes that emit may use for its own header.
// first must be smaller than maxBytes, and have at most MaxMessages messages, none with a deadline.
//
// Only a frame with a single message may exceed maxBytes, not counting room. emit may keep such a frame; any other is
// valid only during the call. If it is an awaited answer, a frame that announces it is emitted first. AppendFrames
// returns the scratch buffer for the next call.
func AppendFrames(
	scratch []byte, h Header, first Encoded, msgs []Message, maxBytes, room int, emit func(unit []byte),
) []byte {
	head := room + headerSize
	b, n := scratch[:0], 0
	h.Deadline = 0
	flush := func(end int) {
		binary.BigEndian.PutUint64(b[head-8:], uint64(h.Deadline))
		emit(b[:end:end])
		n, h.Deadline = 0, 0
	}
	if first.Count > 0 {
		b = append(h.append(append(b, make([]byte, room)...)), first.Bytes...)
		n = first.Count
	}
	for i := range msgs {
		msg := &msgs[i]
		if n >= MaxMessages || n > 0 && msg.Kind == MsgOp && h.Deadline != 0 && msg.Deadline != h.Deadline {
			flush(len(b))
			b = b[:0]
		}
		if n == 0 {
			b = h.append(append(b[:0], make([]byte, room)...))
		}
		start := len(b)
		b = msg.Append(b)
		large := len(b)-start+headerSize > maxBytes
		if n > 0 && len(b)-room > maxBytes {
			flush(start)
			if large { // avoid a copy: write its header over the end of the emitted frame
				b = b[start-head:]
				h.append(b[:room])
			} else {
				b = b[:head+copy(b[head:], b[start:])]
			}
		}
		n++
		if msg.Kind == MsgOp {
			h.Deadline = msg.Deadline
		}
		if large {
			if msg.answers() {
				c := AnnounceLarge(msg.Kind, msg.ID, len(b)-head)
				emit(c.Append(h.append(make([]byte, room))))
			}
			flush(len(b))
			b = nil
		}
	}
	if n > 0 {
		flush(len(b))
	}
	return b
}

func (h Header) append(b []byte) []byte {
	b = append(b, ProtocolVersion)
	b = binary.BigEndian.AppendUint32(b, h.State)
	b = binary.BigEndian.AppendUint64(b, h.Epoch)
	b = binary.BigEndian.AppendUint64(b, h.HLC)
	return binary.BigEndian.AppendUint64(b, uint64(h.Deadline))
}

// Decoder decodes frames into memory that it reuses.
type Decoder struct {
	items   []Message
	ops     []Op
	args    [][]byte
	results []Result
	rows    causal.Arena
	skipRow func([]byte) // if set, it is given the rows, and they are not decoded: see HeavyFrame
}

// Decode decodes a frame's header and messages. It accepts arbitrary bytes, and allocates in proportion to their
// number: at worst one list element, such as a KeyRow, per byte. The messages alias frame. The slice is valid until the
// next Decode, and what the messages point to until Reset. The error wraps ErrMalformed. An unknown message from a
// later release is returned as MsgInvalid: see Message.Unsupported.
func (d *Decoder) Decode(frame []byte) (Header, []Message, error) {
	clear(d.items)
	r := reader{b: frame, memory: d}
	h := Header{
		Version: r.byte(), State: r.uint32(), Epoch: r.uint64(), HLC: r.uint64(), Deadline: int64(r.uint64()),
	}
	if r.err == nil && (h.Version < OldestVersion || h.Version > ProtocolVersion) {
		r.fail("protocol version %d, this node supports %d to %d", h.Version, OldestVersion, ProtocolVersion)
	}
	msgs := d.items[:0]
	for r.err == nil && len(r.b) > 0 {
		if len(msgs) == MaxMessages {
			r.fail("more than %d items", MaxMessages)
			break
		}
		msgs = append(msgs, Message{})
		r.item(&msgs[len(msgs)-1])
		msgs[len(msgs)-1].Deadline = h.Deadline
	}
	d.items = msgs
	if r.err != nil {
		return h, nil, r.err
	}
	return h, msgs, nil
}

// Reset makes the memory available again. Nothing that earlier messages point to may still be in use.
func (d *Decoder) Reset() {
	if cap(d.items) > keepItems || cap(d.ops) > keepItems || cap(d.args) > keepItems || cap(d.results) > keepItems {
		*d = Decoder{}
		return
	}
	clear(d.items)
	clear(d.ops)
	clear(d.args)
	clear(d.results)
	d.items, d.ops, d.args, d.results = d.items[:0], d.ops[:0], d.args[:0], d.results[:0]
	d.rows.Reset()
}

// Detach hands what the decoded messages point to over to its holders, so that Reset no longer affects it.
func (d *Decoder) Detach() {
	d.ops, d.args, d.results = d.ops[len(d.ops):], d.args[len(d.args):], d.results[len(d.results):]
	d.rows.Detach()
}

// keepItems bounds the capacity that a Decoder keeps across Reset.
const keepItems = 4096

// DecodeFrame is Decoder.Decode with freshly allocated memory.
func DecodeFrame(frame []byte) (Header, []Message, error) { return new(Decoder).Decode(frame) }
