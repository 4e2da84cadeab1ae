package wire

import (
	"encoding/binary"

	"shoal/internal/types"
)

// CountSharded returns the OpCount that counts only the keys of database 0. Its result is a DatabaseSize. Releases
// before 0.4.0 ignore the argument that says so, and reply with an integer that includes the other databases.
func CountSharded() Op { return Op{Code: OpCount, Args: [][]byte{{0}}} }

// CountsSharded reports whether CountSharded has made the operation.
func (op *Op) CountsSharded() bool { return op.Code == OpCount && len(op.Args) > 0 }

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
