package wire

import (
	"encoding/binary"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

// The operations on a whole strong database, besides OpCountDatabase. Op.Slot is ring.SlotOfDatabase.
const (
	OpListDatabase  types.Code = 8                 // a page of keys: see ListDatabase
	OpRandomKey     types.Code = 9                 // a stored key as a bulk string, or null
	OpReadIndex     types.Code = 10                // a log index that covers every acknowledged write
	OpFlushDatabase            = types.Writes | 11 // removes all keys
)

// Side names one of the two copies that a database has while it switches between modes.
type Side uint8

// Clients' operations have AnySide, and are refused during a switch. The others are for copying the keys.
const (
	AnySide Side = iota
	MergingSide
	StrongSide
)

// Superseded reports whether an operation is a write by an attempt at a switch that has ended or been replaced.
func (op *Op) Superseded(mode ring.DatabaseMode) bool {
	return op.Side != AnySide && op.Code.Write() && op.Attempt != mode.Attempt
}

// Database returns the database that an operation works on. ok is false for one on a partition, a slot or locks.
func (op *Op) Database() (db int, ok bool) {
	switch op.Code {
	case OpCountDatabase, OpListDatabase, OpRandomKey, OpReadIndex, OpFlushDatabase:
		return ring.DatabaseAt(op.Slot), true
	}
	db, _ = ring.DatabaseOf(op.Key)
	return db, op.Code.Keyed()
}

// ListDatabase returns the operation that lists the keys of a strong database, out of about limit rows from a cursor
// on. Result.Page decodes its result.
func ListDatabase(db int, from ring.Cursor, limit int) Op {
	arg := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(from)), uint64(limit))
	return Op{Code: OpListDatabase, Slot: ring.SlotOfDatabase(db), Args: [][]byte{arg}}
}

// ListRange returns the arguments of ListDatabase.
func (op *Op) ListRange() (from ring.Cursor, limit int, ok bool) {
	if len(op.Args) != 1 {
		return 0, 0, false
	}
	r := reader{b: op.Args[0]}
	from, limit = ring.Cursor(r.uvarint()), int(min(r.uvarint(), 1<<30))
	return from, limit, r.err == nil
}

// PageResult returns the result of OpListDatabase.
func PageResult(page types.KeyPage) Result {
	b := binary.AppendUvarint(nil, uint64(page.Next))
	for _, k := range page.Keys {
		b = appendBytes(append(b, byte(k.Kind)), k.Name)
	}
	return Result{Form: types.Bulk, Value: b}
}

// Page decodes the result of OpListDatabase. The keys have their stored names.
func (x *Result) Page() (page types.KeyPage, ok bool) {
	r := reader{b: x.Value}
	for page.Next = ring.Cursor(r.uvarint()); r.err == nil && len(r.b) > 0; {
		k := types.ListedKey{Kind: causal.Kind(r.byte()), Name: r.bytes()}
		k.At = ring.CursorOf(ring.SlotOf(k.Name), k.Name)
		page.Keys = append(page.Keys, k)
	}
	return page, r.err == nil
}

// AppendOps encodes operations, with their ClientID.
func AppendOps(b []byte, ops []Op) []byte {
	b = binary.AppendUvarint(b, uint64(len(ops)))
	for i := range ops {
		b = binary.AppendUvarint(ops[i].append(b), uint64(ops[i].ClientID))
	}
	return b
}

// DecodeOps decodes the output of AppendOps. The operations alias b.
func DecodeOps(b []byte) ([]Op, error) {
	r := reader{b: b, memory: new(Decoder)}
	ops := make([]Op, r.count(minOpBytes))
	for i := range ops {
		r.op(&ops[i])
		ops[i].ClientID = int64(r.uvarint())
	}
	return ops, r.err
}

const minOpBytes, minResultBytes = 9, 4

// AppendResults encodes results.
func AppendResults(b []byte, results []Result) []byte {
	b = binary.AppendUvarint(b, uint64(len(results)))
	for i := range results {
		b = results[i].Append(b)
	}
	return b
}

// DecodeResults decodes the output of AppendResults. The results alias b.
func DecodeResults(b []byte) ([]Result, error) {
	r := reader{b: b}
	results := make([]Result, r.count(minResultBytes))
	for i := range results {
		r.result(&results[i])
	}
	return results, r.err
}
