package format

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/bits"

	"shoal/internal/causal"
	"shoal/ring"
)

// The body of a log record is a sequence of entries. An entry is a kind (1 byte), a crc32c (4 bytes), and:
//
//	put      name, dots | value: the sealed row, or what changed of a large collection; empty when the row was removed
//	mark     name, dots
//	flush    partition (2 bytes), dots (one), clock of what was dropped
//	adopt    partition, clock taken over
//	replica  partition, snapshot of the replica
//	collect  name, vector that the GC watermark is raised to | value, as in put
//	trim     partition, vector that the GC watermark is raised to
//	join     partition, what was taken over: clock, clock of what flushes dropped, GC watermark
//	hint     name | value, as in put
//	drop     partition, snapshot of the replica: no row before it counts
//	clear    partition, an empty block: no row before it counts, but the clocks and log entries stay; format 4
//
// Names, values, clocks and snapshots are prefixed with their length, a varint that need not be minimal. Dots are
// prefixed with their number. The checksum covers the kind and everything before the bar, or the whole entry if there
// is no bar; a value has its own seal. The replication log can therefore read one entry without reading the whole
// record.
const (
	EntryPut     = 1
	EntryMark    = 2
	EntryFlush   = 3
	EntryAdopt   = 4
	EntryReplica = 5
	EntryCollect = 6
	EntryTrim    = 7
	EntryJoin    = 8
	EntryHint    = 9
	EntryDrop    = 10
	EntryClear   = 11
)

// EntryHeader is the size of the kind and the checksum, in bytes.
const EntryHeader = 5

// Entry is a decoded entry. It aliases its input, and the next Decode reuses Dots.
type Entry struct {
	Kind      byte
	Partition ring.Partition
	Name      []byte
	Dots      []causal.Dot
	Over      causal.Vector
	Block     []byte // value, clock, vector or snapshot
}

// ErrEntry is returned for bytes that are not a valid entry.
var ErrEntry = errors.New("malformed log entry")

func appendDots(b []byte, dots []causal.Dot) []byte {
	b = binary.AppendUvarint(b, uint64(len(dots)))
	for _, d := range dots {
		b = binary.BigEndian.AppendUint64(b, uint64(d.Actor))
		b = binary.AppendUvarint(b, d.Seq)
	}
	return b
}

// BeginEntry appends the header of an entry. EndEntry fills in the checksum of what was appended since.
func BeginEntry(b []byte, kind byte) []byte { return append(b, kind, 0, 0, 0, 0) }

// EndEntry fills in the checksum of the entry at an offset; see BeginEntry.
func EndEntry(b []byte, at int) {
	binary.LittleEndian.PutUint32(b[at+1:], entrySum(b[at], b[at+EntryHeader:]))
}

func entrySum(kind byte, b []byte) uint32 {
	return crc32.Update(uint32(kind)*0x9E3779B1, castagnoli, b)
}

// AppendNamed appends a put up to its value, or a mark.
func AppendNamed(b []byte, kind byte, name []byte, dots []causal.Dot) []byte {
	at := len(b)
	b = BeginEntry(b, kind)
	b = binary.AppendUvarint(b, uint64(len(name)))
	b = append(b, name...)
	b = appendDots(b, dots)
	EndEntry(b, at)
	return b
}

// AppendCollected appends a garbage-collection entry, up to its value.
func AppendCollected(b, name []byte, over causal.Vector) []byte {
	at := len(b)
	b = BeginEntry(b, EntryCollect)
	b = AppendBlock(b, name)
	b = over.Append(b)
	EndEntry(b, at)
	return b
}

// AppendBlocked appends an entry of a partition.
func AppendBlocked(b []byte, kind byte, p ring.Partition, dots []causal.Dot, block []byte) []byte {
	at := len(b)
	b = BeginEntry(b, kind)
	b = binary.BigEndian.AppendUint16(b, uint16(p))
	if kind == EntryFlush {
		b = appendDots(b, dots)
	}
	b = AppendBlock(b, block)
	EndEntry(b, at)
	return b
}

// Decode reads the entry at the front of b and returns the remaining bytes. Unless whole is set, it stops before the
// value, which b then need not contain.
func (e *Entry) Decode(b []byte, whole bool) (rest []byte, err error) {
	if len(b) < EntryHeader+2 {
		return nil, ErrEntry
	}
	start := b
	e.Kind, e.Name, e.Block, e.Dots, e.Over, e.Partition = b[0], nil, nil, e.Dots[:0], nil, 0
	b = b[EntryHeader:]
	switch e.Kind {
	case EntryPut, EntryMark, EntryCollect, EntryHint:
		if e.Name, b, err = TakeBlock(b); err != nil || len(e.Name) < 3 {
			return nil, ErrEntry
		}
		e.Partition = ring.Partition(binary.BigEndian.Uint16(e.Name[1:]))
		switch e.Kind {
		case EntryCollect:
			e.Over, b, err = causal.DecodeVector(b)
		case EntryPut, EntryMark:
			b, err = e.takeDots(b)
		}
		if err != nil {
			return nil, ErrEntry
		}
	case EntryFlush, EntryAdopt, EntryReplica, EntryTrim, EntryJoin, EntryDrop, EntryClear:
		e.Partition = ring.Partition(binary.BigEndian.Uint16(b))
		b = b[2:]
		if e.Kind == EntryFlush {
			if b, err = e.takeDots(b); err != nil {
				return nil, err
			}
		}
		if e.Block, b, err = TakeBlock(b); err != nil {
			return nil, ErrEntry
		}
	default:
		return nil, ErrEntry
	}
	if entrySum(e.Kind, start[EntryHeader:len(start)-len(b)]) != binary.LittleEndian.Uint32(start[1:]) {
		return nil, ErrEntry
	}
	if whole && (e.Kind == EntryPut || e.Kind == EntryCollect || e.Kind == EntryHint) {
		if e.Block, b, err = TakeBlock(b); err != nil {
			return nil, ErrEntry
		}
	}
	return b, nil
}

func (e *Entry) takeDots(b []byte) ([]byte, error) {
	n, k := binary.Uvarint(b)
	if k <= 0 || n > uint64(len(b)-k)/9 {
		return nil, ErrEntry
	}
	b = b[k:]
	for range n {
		if len(b) < 9 {
			return nil, ErrEntry
		}
		d := causal.Dot{Actor: causal.Actor(binary.BigEndian.Uint64(b))}
		if d.Seq, k = binary.Uvarint(b[8:]); k <= 0 {
			return nil, ErrEntry
		}
		e.Dots = append(e.Dots, d)
		b = b[8+k:]
	}
	return b, nil
}

// AppendRowValue appends a sealed row with a length prefix of width bytes.
func AppendRowValue(b, name []byte, row causal.Row, width int) (out, value []byte) {
	head := len(b) + width
	b = causal.GrowBytes(b, width+SealSize)
	b = row.Append(b[:head+SealSize])
	value = b[head:]
	Seal(name, value)
	putUvarint(b[head-width:head], uint64(len(value)))
	return b, value
}

// UvarintSize is the length of x as a varint, bytes.
func UvarintSize(x uint64) int { return (bits.Len64(x|1) + 6) / 7 }

// putUvarint fills all of b with x, which must fit, as an unsigned varint. The encoding need not be minimal.
func putUvarint(b []byte, x uint64) {
	last := len(b) - 1
	for i := range last {
		b[i] = byte(x) | 0x80
		x >>= 7
	}
	b[last] = byte(x)
}

// AppendBlock appends bytes with a length prefix.
func AppendBlock(b, block []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(block))), block...)
}

// TakeBlock takes what AppendBlock appended from the front of b.
func TakeBlock(b []byte) (block, rest []byte, err error) {
	n, k := binary.Uvarint(b)
	if k <= 0 || n > uint64(len(b)-k) {
		return nil, nil, errors.New("block too short")
	}
	return b[k : k+int(n)], b[k+int(n):], nil
}
