package format1

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// pair is a name and a value.
type pair struct{ name, value []byte }

// slotEnd is the length of the prefix that a row's name has in both formats: keyspace, partition, slot.
const slotEnd = 5

var errName = errors.New("malformed row name")

// convertName translates the name of a row or a hint.
func convertName(old []byte) ([]byte, error) {
	if len(old) < slotEnd {
		return nil, errName
	}
	noHash := make([]byte, format.KeyAt-slotEnd)
	ref, ok := format.ParseEscaped(nil, slices.Concat(old[:slotEnd], noHash, old[slotEnd:]))
	if !ok || ref.Slot != ring.SlotOf(ref.Key) {
		return nil, errName
	}
	name := format.AppendRow(make([]byte, 0, len(old)+len(noHash)), ref)
	name[0] = old[0]
	return name, nil
}

// convertRow translates a row or a hint. An empty value is a deletion and stays empty. The result shares no memory
// with the arguments.
func convertRow(oldName, oldValue []byte) (pair, error) {
	name, err := convertName(oldName)
	if err != nil || len(oldValue) == 0 {
		return pair{name: name}, err
	}
	payload, err := format.Unseal(oldName, oldValue)
	if err == nil {
		_, err = causal.DecodeRow(payload)
	}
	if err != nil {
		return pair{}, err
	}
	return pair{name, seal(name, payload)}, nil
}

func seal(name, payload []byte) []byte {
	value := append(make([]byte, format.SealSize, format.SealSize+len(payload)), payload...)
	format.Seal(name, value)
	return value
}

// convertSnapshot removes the set of logged dots from the snapshot of a replica. A snapshot is the actor (8 bytes),
// two clocks, the GC watermark, a byte of flags and, if a flag says so, that set.
func convertSnapshot(old []byte) ([]byte, error) {
	const actorBytes, flagLogged = 8, 2
	if len(old) < actorBytes {
		return nil, errors.New("truncated snapshot")
	}
	rest := old[actorBytes:]
	for range 2 {
		clock, after, err := format.TakeBlock(rest)
		if err == nil {
			_, err = causal.DecodeClock(clock)
		}
		if err != nil {
			return nil, err
		}
		rest = after
	}
	_, rest, err := causal.DecodeVector(rest)
	if err != nil || len(rest) == 0 {
		return old, err
	}
	return append(bytes.Clone(old[:len(old)-len(rest)]), rest[0]&^flagLogged), nil
}

// unreadableDot is the value that the engine stores for a dot whose log entry it could not read.
var unreadableDot = []byte{0}

// convertStored translates one key of the sorted store. The result shares no memory with the arguments.
func convertStored(name, value []byte) (pair, error) {
	if len(name) == 0 || len(value) == 0 {
		return pair{}, errName
	}
	var err error
	switch name[0] {
	case format.SpaceData, format.SpaceHint:
		return convertRow(name, value)
	case format.SpaceReplica:
		if value, err = format.Unseal(name, value); err == nil {
			value, err = convertSnapshot(value)
		}
		return pair{bytes.Clone(name), seal(name, value)}, err
	case format.SpaceLog:
		if !bytes.Equal(value, unreadableDot) {
			_, err = format.DecodeLog(causal.Dot{}, name, value)
		}
	default:
		_, err = format.Unseal(name, value)
	}
	return pair{bytes.Clone(name), bytes.Clone(value)}, err
}

// convertRows passes the translation of every key of the sorted store to emit, in the order of format 1.
func convertRows(old *sorted.Store, emit func(pair) error) error {
	it, err := old.Iter(nil, nil)
	if err != nil {
		return readError("the sorted store", err)
	}
	for ok := it.First(); ok; ok = it.Next() {
		value, err := it.ValueAndErr()
		if err != nil {
			break // Close reports it
		}
		row, err := convertStored(it.Key(), value)
		if err != nil {
			err = corrupt(fmt.Sprintf("the row %.80q", it.Key()), err)
		} else {
			err = emit(row)
		}
		if err != nil {
			return errors.Join(err, it.Close())
		}
	}
	return readError("the sorted store", it.Close())
}

// readMark returns how much of the log the sorted store contains.
func readMark(old *sorted.Store) (wal.Mark, error) {
	value, err := old.Load(format.AppendMeta(nil, "spilled"))
	if err != nil || value == nil {
		return wal.Mark{Exact: true}, readError("the checkpoint mark", err)
	}
	b := value[format.SealSize:]
	if len(b) != 20 {
		return wal.Mark{}, corrupt("the checkpoint mark", fmt.Errorf("it has %d bytes", len(b)))
	}
	return wal.Mark{
		Through: binary.BigEndian.Uint32(b), Seq: binary.BigEndian.Uint64(b[4:]),
		Needs: binary.BigEndian.Uint64(b[12:]), Exact: true,
	}, nil
}

// rowWriter fills a sorted store with rows that arrive in slot order but in any order within a slot. It sorts them in
// batches. A batch ends at a slot boundary where possible, so that its tables overlap no others. A slot that is larger
// than a batch takes several, and Pebble merges them.
type rowWriter struct {
	store *sorted.Store
	room  func(bytes int64) error
	limit int // bytes of a batch

	batch []pair
	size  int
}

func (w *rowWriter) add(row pair) error {
	const sliceHeaders = 48
	if w.size >= w.limit || w.size >= w.limit/2 && !sameSlot(row.name, w.batch[len(w.batch)-1].name) {
		if err := w.flush(); err != nil {
			return err
		}
	}
	w.batch = append(w.batch, row)
	w.size += len(row.name) + len(row.value) + sliceHeaders
	return nil
}

func sameSlot(a, b []byte) bool { return bytes.HasPrefix(a, b[:min(len(b), slotEnd)]) }

func (w *rowWriter) flush() error {
	slices.SortFunc(w.batch, func(a, b pair) int { return bytes.Compare(a.name, b.name) })
	tables := w.store.NewTables(w.room, nil)
	for _, row := range w.batch {
		tables.Set(row.name, row.value)
	}
	clear(w.batch)
	w.batch, w.size = w.batch[:0], 0
	return tables.Ingest()
}
