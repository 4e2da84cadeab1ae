package strong

import (
	"shoal/internal/binread"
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
	recordResults                       // see appendOutcome
	recordWriter                        // the Op.ClientID of the entry's later puts, until then 0: see Machine.Writer
	recordFlushed                       // no fields; a transaction or script has run FLUSHDB, key by key
)

// appendRow appends a key and a flat row or a delta. The row's encoding is the end of the result, from rowAt on.
func appendRow(b, key []byte, row causal.Row) (_ []byte, rowAt int) {
	b = appendBytes(b, key)
	return appendSized(b, row.Append), len(b) + sizeBytes
}

// readRow reads the output of appendRow. The results alias the reader's bytes and the arena.
func readRow(r *binread.Reader, arena *causal.Arena) (key []byte, row causal.Row) {
	key = r.Bytes()
	row, err := arena.Decode(readSized(r))
	if err != nil {
		r.Fail()
	}
	return key, row
}
