package strong

import (
	"encoding/binary"

	"shoal/internal/binread"
)

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func appendList(b []byte, numbers []uint64) []byte {
	return appendNumbers(appendNumbers(b, uint64(len(numbers))), numbers...)
}

// readList reads the output of appendList.
func readList(r *binread.Reader) (numbers []uint64) {
	for range r.Count(1) {
		numbers = append(numbers, r.Uvarint())
	}
	return numbers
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

// readSized reads the output of appendSized.
func readSized(r *binread.Reader) []byte { return r.Take(int(r.Uint32())) }

func bit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}
