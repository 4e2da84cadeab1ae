package binread

import (
	"encoding/binary"
	"errors"
	"math"
)

// ErrMalformed is the error of a Reader that has failed.
var ErrMalformed = errors.New("malformed encoding")

// Reader reads from the front of a byte slice. The slices that it returns alias that slice.
type Reader struct {
	rest   []byte // nil after a failure, so that every later read fails too
	failed bool
}

// New returns a Reader of b.
func New(b []byte) *Reader { return &Reader{rest: b} }

// Fail marks the input as malformed, and discards the rest of it.
func (r *Reader) Fail() { r.rest, r.failed = nil, true }

// Failed reports whether a read has failed or Fail was called.
func (r *Reader) Failed() bool { return r.failed }

// Err returns ErrMalformed if the Reader has failed, and otherwise nil.
func (r *Reader) Err() error {
	if r.failed {
		return ErrMalformed
	}
	return nil
}

// Done reports whether the whole input was read without a failure.
func (r *Reader) Done() bool { return !r.failed && len(r.rest) == 0 }

// More reports whether unread bytes remain. It is false after a failure.
func (r *Reader) More() bool { return len(r.rest) > 0 }

// Len returns the number of unread bytes.
func (r *Reader) Len() int { return len(r.rest) }

// Rest returns the unread bytes, without consuming them.
func (r *Reader) Rest() []byte { return r.rest }

// Take reads n bytes. The result has no spare capacity, so appending to it cannot overwrite the input.
func (r *Reader) Take(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.Fail()
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

// Uint8 reads one byte.
func (r *Reader) Uint8() uint8 {
	if b := r.Take(1); b != nil {
		return b[0]
	}
	return 0
}

// Uint16 reads a big-endian integer.
func (r *Reader) Uint16() uint16 {
	if b := r.Take(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

// Uint32 reads a big-endian integer.
func (r *Reader) Uint32() uint32 {
	if b := r.Take(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

// Uint64 reads a big-endian integer.
func (r *Reader) Uint64() uint64 {
	if b := r.Take(8); b != nil {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

// Uvarint reads an unsigned varint. Like binary.Uvarint, it accepts encodings that are longer than necessary.
func (r *Reader) Uvarint() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.Fail()
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

// UvarintUpTo reads an unsigned varint, and fails if it exceeds limit.
func (r *Reader) UvarintUpTo(limit uint64) uint64 {
	n := r.Uvarint()
	if n > limit {
		r.Fail()
		return 0
	}
	return n
}

// Varint reads a signed varint, as binary.AppendVarint writes it.
func (r *Reader) Varint() int64 {
	n, size := binary.Varint(r.rest)
	if size <= 0 {
		r.Fail()
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

// Bool reads an unsigned varint, and reports whether it is not zero.
func (r *Reader) Bool() bool { return r.Uvarint() != 0 }

// Count reads the length of a list whose items take at least itemBytes each, which must be positive. It fails if the
// items cannot fit into the unread bytes, so the caller may allocate for the result.
func (r *Reader) Count(itemBytes int) int {
	n := r.Uvarint()
	if n > uint64(len(r.rest)/itemBytes) {
		r.Fail()
		return 0
	}
	return int(n)
}

// Bytes reads a varint length of at most math.MaxInt32, and then that many bytes.
func (r *Reader) Bytes() []byte { return r.Take(int(r.UvarintUpTo(math.MaxInt32))) }
