package snapshot

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"shoal/ring"
)

// Entry is one key of a snapshot.
type Entry struct {
	DB  int
	Key []byte // as clients name it
	Row []byte // its live versions, siblings and TTLs included, as VRESTORE takes them
}

// Append appends the entry's encoding: the database, and the key and the row, each after its length. All numbers are
// unsigned varints.
func (e Entry) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(e.DB))
	b = append(binary.AppendUvarint(b, uint64(len(e.Key))), e.Key...)
	return append(binary.AppendUvarint(b, uint64(len(e.Row))), e.Row...)
}

// ErrMalformed means that a stream is not a sequence of entries.
var ErrMalformed = errors.New("the snapshot has a malformed entry")

const (
	maxLength = 1 << 30 // of a key or a row; no node stores a larger one
	readStep  = 1 << 20 // how much is allocated before the stream has shown that it has those bytes
)

// Reader decodes a stream of entries.
type Reader struct{ in *bufio.Reader }

// NewReader returns a Reader of a stream.
func NewReader(in io.Reader) *Reader { return &Reader{bufio.NewReaderSize(in, 64<<10)} }

// Next returns the next entry, which the caller may keep. It returns io.EOF after the last one, and
// io.ErrUnexpectedEOF if the stream ends within an entry.
func (r *Reader) Next() (e Entry, err error) {
	if _, err := r.in.Peek(1); err != nil {
		return Entry{}, err
	}
	if e.DB, err = r.number(ring.Databases - 1); err == nil {
		if e.Key, err = r.bytes(); err == nil {
			e.Row, err = r.bytes()
		}
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return e, err
}

func (r *Reader) number(most uint64) (int, error) {
	var n uint64
	for shift := 0; shift < 35; shift += 7 {
		b, err := r.in.ReadByte()
		if err != nil {
			return 0, err
		}
		n |= uint64(b&0x7f) << shift
		if b < 0x80 && n <= most {
			return int(n), nil
		}
		if b < 0x80 {
			break
		}
	}
	return 0, ErrMalformed
}

func (r *Reader) bytes() ([]byte, error) {
	n, err := r.number(maxLength)
	b := []byte{}
	for err == nil && len(b) < n {
		have := len(b)
		step := min(n-have, max(have, readStep))
		b = slices.Grow(b, step)[:have+step]
		_, err = io.ReadFull(r.in, b[have:])
	}
	return b, err
}
