package wire

import (
	"encoding/binary"

	"shoal/internal/types"
)

// DatabaseSize returns the result of OpCountDatabase: the live keys, how many of them have a TTL, and the sum of those
// TTLs in milliseconds.
func DatabaseSize(keys, expires, left int64) Result {
	var b []byte
	for _, n := range []int64{keys, expires, left} {
		b = binary.AppendUvarint(b, uint64(max(0, n)))
	}
	return Result{Form: types.Bulk, Value: b}
}

// DatabaseSize decodes the result of OpCountDatabase.
func (x *Result) DatabaseSize() (keys, expires, left int64) {
	b := x.Value
	for _, n := range []*int64{&keys, &expires, &left} {
		count, size := binary.Uvarint(b)
		*n, b = int64(count), b[max(0, size):]
	}
	return keys, expires, left
}
