package strong

import (
	"encoding/binary"
	"errors"
)

var errMalformed = errors.New("malformed encoding")

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func appendList(b []byte, numbers []uint64) []byte {
	return appendNumbers(appendNumbers(b, uint64(len(numbers))), numbers...)
}

func appendBytes(b, x []byte) []byte { return append(appendNumbers(b, uint64(len(x))), x...) }

const sizeBytes = 4

// appendSized appends the output of encode, after its length.
func appendSized(b []byte, encode func([]byte) []byte) []byte {
	at := len(b) + sizeBytes
	b = encode(append(b, make([]byte, sizeBytes)...))
	binary.BigEndian.PutUint32(b[at-sizeBytes:], uint32(len(b)-at))
	return b
}

func bit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

// reader reads from the front of b. After the first error everything reads as zero.
type reader struct {
	b   []byte
	err error
}

func (r *reader) fail() { r.b, r.err = nil, errMalformed }

func (r *reader) more() bool { return len(r.b) > 0 }

func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.b)
	if size <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[size:]
	return n
}

func (r *reader) flag() bool { return r.number() != 0 }

// count reads a number of items, of which each takes at least one byte.
func (r *reader) count() int {
	n := r.number()
	if n > uint64(len(r.b)) {
		r.fail()
		return 0
	}
	return int(n)
}

func (r *reader) list() (numbers []uint64) {
	for range r.count() {
		numbers = append(numbers, r.number())
	}
	return numbers
}

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.b) {
		r.fail()
		return nil
	}
	x := r.b[:n:n]
	r.b = r.b[n:]
	return x
}

func (r *reader) bytes() []byte { return r.take(r.count()) }

func (r *reader) sized() []byte {
	if size := r.take(sizeBytes); r.err == nil {
		return r.take(int(binary.BigEndian.Uint32(size)))
	}
	return nil
}
