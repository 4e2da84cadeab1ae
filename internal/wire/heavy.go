package wire

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
)

// Inside a node, a message may hold a heavy collection in the large form. On the wire every row is flat or a delta, so
// all releases can read it.

// EachRow yields pointers to the message's rows.
func (msg *Message) EachRow(yield func(*causal.Row) bool) {
	for ok, i := yield(&msg.Row), 0; ok && i < len(msg.Rows); i++ {
		ok = yield(&msg.Rows[i].Row)
	}
}

// HasLargeRow reports whether any row of the message is in the large form.
func (msg *Message) HasLargeRow() bool {
	for i := range msg.Rows {
		if msg.Rows[i].Row.Large() {
			return true
		}
	}
	return msg.Row.Large()
}

// Flatten makes all rows flat. It does not modify what the message points to.
func (msg *Message) Flatten() {
	msg.Rows = slices.Clone(msg.Rows)
	for row := range msg.EachRow {
		*row = row.Flat()
	}
}

// Kept returns a copy of the message that stays valid after the tick. It shares only the immutable trees of large rows,
// so its cost does not depend on their size.
func (msg *Message) Kept() Message {
	light := *msg
	light.Rows = slices.Clone(msg.Rows)
	for row := range light.EachRow {
		if row.Large() {
			*row = causal.Row{}
		}
	}
	var kept Message
	r := reader{b: light.Append(nil), memory: new(Decoder)}
	r.item(&kept) // cannot fail: this node encoded it
	if msg.Row.Large() {
		kept.Row = causal.Keep(msg.Row)
	}
	for i := range kept.Rows {
		if row := msg.Rows[i].Row; row.Large() {
			kept.Rows[i].Row = causal.Keep(row)
		}
	}
	return kept
}

// Announcement returns the message that tells the receiver to wait longer for msg, if it is an awaited answer.
func (msg *Message) Announcement(bytes int) (_ Message, ok bool) {
	return AnnounceLarge(msg.Kind, msg.ID, bytes), msg.answers()
}

// Frame returns a frame with only this message, after room bytes. Header.Stamp completes it.
func (msg *Message) Frame(room int) []byte { return msg.Append(make([]byte, room+headerSize)) }

// Stamp writes the header of a frame that Message.Frame made.
func (h Header) Stamp(frame []byte, room int) {
	h.Deadline = 0
	h.append(frame[:room])
}

// firstBodyAt is the offset of the first message's body in a frame, after its kind, flags and length.
const firstBodyAt = headerSize + 6

// FirstMessageEnd returns the offset at which a frame's first message claims to end, or 0 if start is too short.
func FirstMessageEnd(start []byte) int {
	if len(start) < firstBodyAt {
		return 0
	}
	return firstBodyAt + int(binary.BigEndian.Uint32(start[firstBodyAt-4:]))
}

// HeavyFrame reports whether a frame is a single message with a heavy collection, and returns its header if so. It
// decodes no rows.
func HeavyFrame(frame []byte, heavy causal.HeavyFrom) (_ Header, is bool) {
	if len(frame) < firstBodyAt+heavy.MinEncoded() || FirstMessageEnd(frame) != len(frame) ||
		Kind(frame[headerSize]) == MsgOp {
		return Header{}, false
	}
	d := Decoder{skipRow: func(b []byte) { is = is || heavy.HeavyEncoding(b) }}
	h, _, err := d.Decode(frame)
	return h, is && err == nil
}

// Outline returns the kind and ID of the message in a frame that HeavyFrame has accepted.
func Outline(frame []byte) Message {
	d := Decoder{skipRow: func([]byte) {}}
	_, msgs, _ := d.Decode(frame)
	return Message{Kind: msgs[0].Kind, ID: msgs[0].ID}
}
