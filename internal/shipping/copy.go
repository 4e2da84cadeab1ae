package shipping

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/cespare/xxhash/v2"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Entry is the log entry with which a coordinator has stored a flat row.
type Entry struct {
	Bytes []byte
	Base  uint64 // BaseOf the stored value that it replaced
	Plain bool   // the row has one value or only elements, and no TTL, tombstone or conflict
}

// BaseOf identifies the sealed value of a row. An absent row has no value, and the base 0.
func BaseOf(value []byte) uint64 {
	if len(value) == 0 {
		return 0
	}
	return max(1, xxhash.Sum64(value))
}

const (
	formPlain byte = 1 << iota
	formAnswer

	knownForms = formPlain | formAnswer
)

// Append adds a copy to a block. result is nil unless the copy answers a forwarded write.
func Append(block []byte, id uint64, flags wire.Flags, e *Entry, result *wire.Result) []byte {
	var form byte
	if e.Plain {
		form |= formPlain
	}
	if result != nil {
		form |= formAnswer
	}
	block = append(block, form, byte(flags))
	block = binary.AppendUvarint(block, id)
	block = binary.LittleEndian.AppendUint64(block, e.Base)
	block = append(block, e.Bytes...)
	if result != nil {
		block = result.Append(block)
	}
	return block
}

// Copy is one decoded part of a block. It aliases the block, and the next Decode reuses its lists.
type Copy struct {
	Entry
	ID      uint64
	Flags   wire.Flags
	Answers bool // it has a Result
	Result  wire.Result
	Ref     wire.Ref

	put format.Entry
	key []byte // the memory of a key that is escaped in its name
}

// Name is the name of the row in a store.
func (c *Copy) Name() []byte { return c.put.Name }

// Value is the sealed row.
func (c *Copy) Value() []byte { return c.put.Block }

// Dots is the dots of the write. There is at least one, and all are of the sender's actor.
func (c *Copy) Dots() []causal.Dot { return c.put.Dots }

// Actor is the actor ID of the sender's replica.
func (c *Copy) Actor() causal.Actor { return c.put.Dots[0].Actor }

// ErrMalformed is returned for bytes that are not a valid copy.
var ErrMalformed = errors.New("malformed block of log entries")

// Decode reads the copy at the front of a block, and returns the rest. It verifies both checksums of the entry, so the
// entry is safe to log, but does not decode the row.
func (c *Copy) Decode(block []byte) (rest []byte, err error) {
	if len(block) < 2 || block[0]&^knownForms != 0 {
		return nil, ErrMalformed
	}
	c.Plain, c.Answers, c.Flags = block[0]&formPlain != 0, block[0]&formAnswer != 0, wire.Flags(block[1])
	id, n := binary.Uvarint(block[2:])
	if n <= 0 || len(block) < 2+n+8 {
		return nil, ErrMalformed
	}
	c.ID, c.Base = id, binary.LittleEndian.Uint64(block[2+n:])
	block = block[2+n+8:]
	rest, err = c.put.Decode(block, true)
	if err != nil || c.put.Kind != format.EntryPut || len(c.put.Dots) == 0 || !c.parseName() {
		return nil, ErrMalformed
	}
	if row, err := format.Unseal(c.put.Name, c.put.Block); err != nil || len(row) == 0 || row[0] != causal.Format {
		return nil, ErrMalformed
	}
	c.Bytes = block[:len(block)-len(rest)]
	if c.Answers {
		return c.Result.Decode(rest)
	}
	return rest, nil
}

// parseName sets Ref, and reports whether the name is that of a row.
func (c *Copy) parseName() (ok bool) {
	if c.Ref, ok = format.ParseRowInPlace(c.put.Name); !ok {
		c.Ref, ok = format.ParseRowInto(c.key[:0], c.put.Name)
		c.key = c.Ref.Key
	}
	return ok && c.Ref.Slot < ring.Slots && c.Ref.Partition < ring.Slots
}

// Message returns the message that the copy stands for. It points into the block and the arena, which may be nil.
func (c *Copy) Message(arena *causal.Arena) (wire.Message, error) {
	row, err := arena.Decode(c.put.Block[format.SealSize:])
	if err != nil {
		return wire.Message{}, err
	}
	msg := wire.Message{ID: c.ID, Flags: c.Flags &^ wire.FlagShared, ActorID: c.Actor(), Row: row}
	if c.Answers {
		msg.Kind, msg.Result = wire.MsgWritten, new(c.Result)
		return msg, nil
	}
	msg.Kind, msg.Partition, msg.Slot, msg.Key = wire.MsgWrite, c.Ref.Partition, c.Ref.Slot, c.Ref.Key
	if bytes.IndexByte(msg.Key, 0) >= 0 { // it is not in the block
		msg.Key = bytes.Clone(msg.Key)
	}
	return msg, nil
}
