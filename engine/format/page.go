package format

import (
	"encoding/binary"
	"fmt"

	"shoal/internal/causal"
	"shoal/ring"
)

// ReadFunc calls use with the verified payload of a name, unless there is none. The payload is valid during the call.
type ReadFunc func(name []byte, use func(payload []byte)) error

// PageSet identifies the pages of one row as one checkpoint left them. Sets, versions and pages take their numbers from
// one counter per data directory, which never repeats.
type PageSet struct {
	Partition ring.Partition
	ID        uint64 // the same while the row shares pages with its predecessor
	Version   uint64
}

// pageSetSize is the length of an encoded PageSet.
const pageSetSize = 2 + 8 + 8

// Append encodes the set. That is the payload of its entry in SpacePaged, and the end of the payload of its row.
func (s PageSet) Append(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(s.Partition))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, s.ID), s.Version)
}

// CutPageSet decodes the set at the end of a payload, and returns what precedes it.
func CutPageSet(payload []byte) (front []byte, _ PageSet, _ error) {
	at := len(payload) - pageSetSize
	if at < 0 {
		return nil, PageSet{}, fmt.Errorf("engine: %w: page set of %d bytes", ErrUnreadable, len(payload))
	}
	b := payload[at:]
	return payload[:at], PageSet{
		ring.Partition(binary.BigEndian.Uint16(b)), binary.BigEndian.Uint64(b[2:]), binary.BigEndian.Uint64(b[10:]),
	}, nil
}

// AppendPrefix appends the common prefix of the names of the set's pages.
func (s PageSet) AppendPrefix(b []byte) []byte {
	return binary.BigEndian.AppendUint64(AppendSpace(b, SpacePage, s.Partition), s.ID)
}

// AppendPage appends the name of one of the set's pages.
func (s PageSet) AppendPage(b []byte, id uint64) []byte {
	return binary.BigEndian.AppendUint64(s.AppendPrefix(b), id)
}

// AppendPaged appends the name in SpacePaged that belongs to a row's name.
func AppendPaged(b, row []byte) []byte { return append(append(b, SpacePaged), row[1:]...) }

// IsHead reports whether a sealed value is the head of a paged row.
func IsHead(value []byte) bool { return len(value) > SealSize && causal.IsHead(value[SealSize:]) }
