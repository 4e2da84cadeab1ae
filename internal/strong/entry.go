package strong

import (
	"encoding/binary"

	"shoal/internal/causal"
)

// The data of a log entry is a sequence of records: a kind, followed by its fields. The values are part of the stored
// format. A replica that meets an unknown kind stops, so a new one needs a feature level.
type recordKind uint64

const (
	recordPut     recordKind = iota + 1 // a key, and its row or a delta: see appendRow
	recordExpire                        // a key whose value has expired
	recordCollect                       // a key that has only tombstones
	recordClear                         // the sequence number of a dot; it removes all keys
	recordClocks                        // the last sequence number, the HLC, and the index that all replicas have
	recordConfirm                       // see state: confIndex, open
)

// appendRow appends a key and a flat row or a delta. The row's encoding is the end of the result, from rowAt on.
func appendRow(b, key []byte, row causal.Row) (_ []byte, rowAt int) {
	b = append(appendBytes(b, key), 0, 0, 0, 0)
	rowAt = len(b)
	b = row.Append(b)
	binary.BigEndian.PutUint32(b[rowAt-4:], uint32(len(b)-rowAt))
	return b, rowAt
}

// readEncodedRow reads the output of appendRow. The results alias the reader's bytes.
func readEncodedRow(r *reader) (key, row []byte) {
	key = r.bytes()
	if size := r.take(4); r.err == nil {
		row = r.take(int(binary.BigEndian.Uint32(size)))
	}
	return key, row
}

// readRow is readEncodedRow, and decodes the row into an arena.
func readRow(r *reader, arena *causal.Arena) (key []byte, row causal.Row) {
	key, encoded := readEncodedRow(r)
	row, err := arena.Decode(encoded)
	if err != nil {
		r.fail()
	}
	return key, row
}
