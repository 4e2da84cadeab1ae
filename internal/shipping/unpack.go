package shipping

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// Unpack replaces each wire.MsgEntries, wire.MsgStored and wire.MsgUses with the messages that it stands for. It
// does not modify msgs. Whatever follows a malformed copy is lost, like a malformed frame.
func Unpack(msgs []wire.Message) []wire.Message {
	if !slices.ContainsFunc(msgs, isPacked) {
		return msgs
	}
	var arena causal.Arena
	all := make([]wire.Message, 0, len(msgs))
	for i := range msgs {
		switch msg := &msgs[i]; msg.Kind {
		case wire.MsgEntries:
			all = appendMessages(all, msg.Blob, &arena)
		case wire.MsgStored:
			for id := range IDs(msg.Blob).All {
				all = append(all, wire.Message{Kind: wire.MsgAck, ID: id})
			}
		case wire.MsgUses:
			for ref := range Keys(msg.Blob).All {
				used := wire.Message{Kind: wire.MsgUsed, Partition: ref.Partition, Slot: ref.Slot, Key: ref.Key}
				all = append(all, used)
			}
		default:
			all = append(all, *msg)
		}
	}
	return all
}

func isPacked(msg wire.Message) bool {
	return msg.Kind == wire.MsgEntries || msg.Kind == wire.MsgStored || msg.Kind == wire.MsgUses
}

func appendMessages(all []wire.Message, block []byte, arena *causal.Arena) []wire.Message {
	var c Copy
	for len(block) > 0 {
		var err error
		if block, err = c.Decode(block); err != nil {
			break
		}
		if msg, err := c.Message(arena); err == nil {
			all = append(all, msg)
		}
	}
	return all
}

// IDs is the body of a wire.MsgStored: the IDs of copies, each a varint that stands for a wire.MsgAck without flags.
type IDs []byte

// Add returns the list with one more ID.
func (l IDs) Add(id uint64) IDs { return binary.AppendUvarint(l, id) }

// All yields the IDs, up to a malformed one.
func (l IDs) All(yield func(id uint64) bool) {
	for {
		id, n := binary.Uvarint(l)
		if n <= 0 || !yield(id) {
			return
		}
		l = l[n:]
	}
}
