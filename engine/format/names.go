package format

import (
	"bytes"
	"encoding/binary"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Keyspaces: the first byte of every key. The values are part of the stored format: append, never renumber.
const (
	spaceMeta    = 0x01 // name: the store's own metadata
	SpaceReplica = 0x02 // partition: snapshot of the replica
	SpaceLog     = 0x03 // partition | actor | seq: a processed dot
	SpaceData    = 0x04 // partition | slot | hash | key | kind ...: rows, in the order of ring.Cursor
	SpaceHint    = 0x05 // partition | slot | hash | key | kind: hints, as rows
	spaceRange   = 0x06 // reserved: partition | actor | seq, range tombstones apart from the log
	SpacePaged   = 0x07 // partition | slot | hash | key | kind: the PageSet of each paged row
	SpacePage    = 0x08 // partition | set | page: the pages of paged rows
)

// Row kinds: what follows the key in a row's name. A suffix of the kind (element name) sorts inside its key.
const rowContainer = 0x00 // kinds above it are reserved for headers and elements of collections

// Keys are escaped so that no key is a prefix of another and elements of a key sort together: 0x00 becomes 00 FF, and
// 00 01 ends the key. Escaped keys keep the order of the keys.
const (
	escape     = 0x00
	escapedNul = 0xFF
	terminator = 0x01
)

// AppendSlot appends the common prefix of a slot in a keyspace.
func AppendSlot(b []byte, space byte, p ring.Partition, slot ring.Slot) []byte {
	b = append(b, space)
	b = binary.BigEndian.AppendUint16(b, uint16(p))
	return binary.BigEndian.AppendUint16(b, uint16(slot))
}

// AppendCursor appends the common prefix of the row names at a cursor. It sorts below every name at a later cursor.
func AppendCursor(b []byte, p ring.Partition, at ring.Cursor) []byte {
	h := at.Hash()
	return append(AppendSlot(b, SpaceData, p, at.Slot()), byte(h>>32), byte(h>>24), byte(h>>16), byte(h>>8), byte(h))
}

// CursorOf returns the cursor of a row, given its name.
func CursorOf(name []byte) ring.Cursor {
	return ring.CursorAt(SlotOfRow(name)) | ring.Cursor(name[KeyAt-5])<<32 |
		ring.Cursor(binary.BigEndian.Uint32(name[KeyAt-4:]))
}

// In a row's name, the key has KeyAt bytes before it and KeyEnd bytes after it.
const (
	KeyAt  = 1 + 2 + 2 + 5
	KeyEnd = 3
)

// AppendRow appends the name of a key's row.
func AppendRow(b []byte, ref wire.Ref) []byte {
	b = AppendCursor(b, ref.Partition, ring.CursorOf(ref.Slot, ref.Key))
	for key := ref.Key; ; {
		i := bytes.IndexByte(key, escape)
		if i < 0 {
			b = append(b, key...)
			break
		}
		b = append(append(b, key[:i]...), escape, escapedNul)
		key = key[i+1:]
	}
	return append(b, escape, terminator, rowContainer)
}

// ParseRow parses a row's name. ok is false for names of another kind. The key is a copy.
func ParseRow(name []byte) (ref wire.Ref, ok bool) {
	return ParseRowInto(make([]byte, 0, len(name)), name)
}

// ParseRowInPlace is ParseRow for a key that needs no escaping, which it does not copy. ok is false for any other.
func ParseRowInPlace(name []byte) (ref wire.Ref, ok bool) {
	end := len(name) - KeyEnd
	if end < KeyAt || name[0] != SpaceData || [KeyEnd]byte(name[end:]) != [...]byte{escape, terminator, rowContainer} ||
		bytes.IndexByte(name[KeyAt:end], escape) >= 0 {
		return wire.Ref{}, false
	}
	return wire.Ref{Partition: PartitionOf(name), Slot: SlotOfRow(name), Key: name[KeyAt:end:end]}, true
}

// ParseRowInto appends the key to buf, which is empty.
func ParseRowInto(buf, name []byte) (ref wire.Ref, ok bool) {
	if len(name) == 0 || name[0] != SpaceData {
		return wire.Ref{}, false
	}
	return ParseEscaped(buf, name)
}

// ParseEscaped parses a name from any keyspace that has a partition, slot and key. It appends the key to buf, which
// must be empty. ok is false for names of another form.
func ParseEscaped(buf, name []byte) (ref wire.Ref, ok bool) {
	if len(name) < KeyAt+KeyEnd {
		return wire.Ref{}, false
	}
	ref.Partition = ring.Partition(binary.BigEndian.Uint16(name[1:]))
	ref.Slot = ring.Slot(binary.BigEndian.Uint16(name[3:]))
	rest := name[KeyAt:]
	ref.Key = buf
	for {
		i := bytes.IndexByte(rest, escape)
		if i < 0 || i+1 >= len(rest) {
			return wire.Ref{}, false
		}
		ref.Key = append(ref.Key, rest[:i]...)
		if rest[i+1] == terminator {
			return ref, len(rest) == i+3 && rest[i+2] == rowContainer
		}
		if rest[i+1] != escapedNul {
			return wire.Ref{}, false
		}
		ref.Key = append(ref.Key, escape)
		rest = rest[i+2:]
	}
}

// PartitionOf is the partition in a name that has one.
func PartitionOf(name []byte) ring.Partition {
	return ring.Partition(binary.BigEndian.Uint16(name[1:]))
}

// SlotOfRow is the slot in a row's name.
func SlotOfRow(name []byte) ring.Slot { return ring.Slot(binary.BigEndian.Uint16(name[3:])) }

// AppendSpace appends the common prefix of a partition in a keyspace.
func AppendSpace(b []byte, space byte, p ring.Partition) []byte {
	return binary.BigEndian.AppendUint16(append(b, space), uint16(p))
}

// AppendDot appends the name of a log entry.
func AppendDot(b []byte, p ring.Partition, d causal.Dot) []byte {
	b = AppendSpace(b, SpaceLog, p)
	b = binary.BigEndian.AppendUint64(b, uint64(d.Actor))
	return binary.BigEndian.AppendUint64(b, d.Seq)
}

// ParseDot parses the name of a log entry.
func ParseDot(name []byte) (causal.Dot, bool) {
	if len(name) != 19 || name[0] != SpaceLog {
		return causal.Dot{}, false
	}
	return causal.Dot{
		Actor: causal.Actor(binary.BigEndian.Uint64(name[3:])), Seq: binary.BigEndian.Uint64(name[11:]),
	}, true
}

// AppendMeta appends the name of one of the store's own metadata values.
func AppendMeta(b []byte, key string) []byte { return append(append(b, spaceMeta), key...) }

// After returns the least name above every name with the prefix. No prefix here is all 0xFF.
func After(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	for i := len(end) - 1; ; i-- {
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
}
