package wire

import (
	"encoding/binary"
	"errors"

	"shoal/internal/causal"
)

// Append appends a message's encoding: kind, flags, body length (4 bytes), ID, then the fields of its kind. A receiver
// skips an unknown kind. A later release may add fields at the end, which older ones skip too, so they must be safe to
// ignore.
func (it *Item) Append(b []byte) []byte {
	b = append(b, byte(it.Kind), byte(it.Flags), 0, 0, 0, 0)
	at := len(b)
	b = it.appendBody(b)
	binary.BigEndian.PutUint32(b[at-4:], uint32(len(b)-at))
	return b
}

func (it *Item) appendBody(b []byte) []byte {
	b = binary.AppendUvarint(b, it.ID)
	switch it.Kind {
	case ItemOp:
		b = it.Op.append(b)
	case ItemResult:
		b = it.Result.append(b)
	case ItemWrite, ItemHint:
		b = it.appendKey(b)
		b = binary.BigEndian.AppendUint64(b, uint64(it.ActorID))
		b = appendSized(b, it.Row.Append)
	case ItemFlush:
		b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
		b = binary.BigEndian.AppendUint64(b, uint64(it.ActorID))
		b = appendDot(b, it.Dot)
		b = appendSized(b, it.Clock.Append)
	case ItemRead, ItemTurn, ItemLeave, ItemLacks:
		b = it.appendKey(b)
		b = binary.BigEndian.AppendUint64(b, it.Digest)
	case ItemAwait:
		b = it.appendKey(b)
		b = binary.BigEndian.AppendUint64(b, it.Digest)
		b = appendBytes(b, it.Blob)
	case ItemReadAll:
		b = it.appendKeys(b)
	case ItemWriteAll, ItemHintAll:
		b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
		b = binary.BigEndian.AppendUint64(b, uint64(it.ActorID))
		b = it.appendRows(b)
	case ItemRow, ItemRowAll:
		switch {
		case it.Has(FlagSame | FlagRefused):
		case it.Kind == ItemRow:
			b = appendSized(b, it.Row.Append)
		default:
			b = it.appendRows(b)
		}
		if it.Has(FlagFlushed) {
			b = appendSized(b, it.Clock.Append)
		}
	case ItemComing, ItemTaken, ItemUnsupported:
		b = binary.AppendUvarint(b, it.Digest)
	case ItemLeased:
		b = binary.AppendUvarint(b, it.Digest)
		b = binary.BigEndian.AppendUint64(b, uint64(it.ActorID))
	case ItemClockRead:
		b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
	case ItemClock:
		if !it.Has(FlagRefused) {
			b = appendSized(b, it.Clock.Append)
		}
	case ItemSync:
		b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
		b = binary.BigEndian.AppendUint64(b, uint64(it.ActorID))
		b = appendSized(b, it.Clock.Append)
		b = appendSized(b, it.Repair.durable().Append)
		if it.Has(FlagTaken) {
			b = it.appendRows(b)
		}
	case ItemSynced:
		b = it.appendSynced(b)
	case ItemMap, ItemAgree, ItemSyncing, ItemStream, ItemRetired:
		b = appendBytes(b, it.Blob)
	case ItemWritten:
		b = binary.BigEndian.AppendUint64(b, uint64(it.ActorID))
		b = appendSized(b, it.sharedRow().Append)
		b = it.Result.append(b)
	case ItemSums, ItemKeys, ItemHashed, ItemFetch, ItemFetched, ItemList, ItemListed:
		b = it.appendCompare(b)
	case ItemDurable, ItemAdvert, ItemFullSync, ItemFullSynced, ItemActor, ItemActorKnown, ItemRetireActor:
		b = it.appendRepair(b)
	}
	return b
}

// sharedRow returns the row without the value that the receiver already has.
func (it *Item) sharedRow() causal.Row {
	if !it.Has(FlagShared) || len(it.Row.Versions) != 1 {
		return it.Row
	}
	v := it.Row.Versions[0]
	v.Payload = nil
	return causal.Row{Versions: []causal.Version{v}, Vector: it.Row.Vector}
}

func (it *Item) appendKey(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
	b = binary.BigEndian.AppendUint16(b, uint16(it.Slot))
	return appendBytes(b, it.Key)
}

func (it *Item) appendKeys(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
	b = binary.BigEndian.AppendUint16(b, uint16(it.Slot))
	b = binary.BigEndian.AppendUint64(b, it.Digest)
	b = binary.AppendUvarint(b, uint64(len(it.Rows)))
	for i := range it.Rows {
		b = appendBytes(b, it.Rows[i].Key)
	}
	return b
}

func (it *Item) appendSynced(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
	b = binary.BigEndian.AppendUint64(b, uint64(it.ActorID))
	b = appendSized(b, it.Repair.durable().Append)
	b = it.appendEntries(b)
	b = it.appendRows(b)
	if it.Has(FlagComplete) {
		b = appendSized(b, it.Clock.Append)
	}
	if it.Has(FlagComplete | FlagRefused) {
		b = it.Watermark.Append(b)
	}
	return b
}

func (it *Item) appendEntries(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(it.Entries)))
	for i := range it.Entries {
		e := &it.Entries[i]
		b = appendDot(b, e.Dot)
		if e.Dropped != nil {
			b = append(b, 1)
			b = appendSized(b, e.Dropped.Append)
			continue
		}
		b = append(b, 0)
		b = binary.BigEndian.AppendUint16(b, uint16(e.Slot))
		b = appendBytes(b, e.Key)
	}
	return b
}

func (it *Item) appendRows(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(it.Rows)))
	for i := range it.Rows {
		b = binary.BigEndian.AppendUint16(b, uint16(it.Rows[i].Slot))
		b = appendBytes(b, it.Rows[i].Key)
		b = appendSized(b, it.Rows[i].Row.Append)
	}
	return b
}

func appendDot(b []byte, d causal.Dot) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(d.Actor))
	return binary.AppendUvarint(b, d.Seq)
}

func appendBytes(b, x []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(x)))
	return causal.AppendBytes(b, x)
}

// appendSized appends the output of encode, prefixed with its length in 4 bytes.
func appendSized(b []byte, encode func([]byte) []byte) []byte {
	at := len(b)
	b = encode(append(b, 0, 0, 0, 0))
	binary.BigEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return b
}

func (r *reader) item(it *Item) {
	it.Kind, it.Flags = Kind(r.byte()), Flags(r.byte())
	body := r.sized()
	if r.err != nil {
		return
	}
	rest := r.b
	r.b = body
	r.body(it)
	if errors.Is(r.err, causal.ErrLater) {
		*it, r.err = Item{ID: it.ID, Digest: uint64(it.Kind)}, nil
	}
	if r.err == nil {
		r.b = rest
	}
}

func (r *reader) body(it *Item) {
	it.ID = r.uvarint()
	switch it.Kind {
	case ItemOp:
		it.Op = r.newOp()
		r.op(it.Op)
	case ItemResult:
		it.Result = r.newResult()
		r.result(it.Result)
	case ItemWrite, ItemHint:
		r.key(it)
		it.ActorID = causal.Actor(r.uint64())
		it.Row = r.row()
	case ItemFlush:
		it.Partition, it.ActorID = r.partition(), causal.Actor(r.uint64())
		it.Dot = r.dot()
		it.Clock = r.clock()
	case ItemAck, ItemLease:
	case ItemRead, ItemTurn, ItemLeave, ItemLacks:
		r.key(it)
		it.Digest = r.uint64()
	case ItemAwait:
		r.key(it)
		it.Digest = r.uint64()
		it.Blob = r.bytes()
	case ItemReadAll:
		it.Partition, it.Slot, it.Digest = r.partition(), r.slot(), r.uint64()
		for range r.count(1) {
			it.Rows = append(it.Rows, KeyRow{Slot: it.Slot, Key: r.bytes()})
		}
	case ItemWriteAll, ItemHintAll:
		it.Partition, it.ActorID = r.partition(), causal.Actor(r.uint64())
		r.rows(it)
	case ItemRow, ItemRowAll:
		switch {
		case it.Has(FlagSame | FlagRefused):
		case it.Kind == ItemRow:
			it.Row = r.row()
		default:
			r.rows(it)
		}
		if it.Has(FlagFlushed) {
			it.Clock = r.clock()
		}
	case ItemComing, ItemTaken:
		it.Digest = r.uvarint()
	case ItemLeased:
		it.Digest, it.ActorID = r.uvarint(), causal.Actor(r.uint64())
	case ItemUnsupported:
		it.refuse(Kind(r.uvarint()))
	case ItemClockRead:
		it.Partition = r.partition()
	case ItemClock:
		if !it.Has(FlagRefused) {
			it.Clock = r.clock()
		}
	case ItemSync:
		it.Partition, it.ActorID = r.partition(), causal.Actor(r.uint64())
		it.Clock = r.clock()
		it.Repair = &Repair{Durable: r.clock()}
		if it.Has(FlagTaken) {
			r.rows(it)
		}
	case ItemSynced:
		r.synced(it)
	case ItemMap, ItemAgree, ItemSyncing, ItemStream, ItemRetired:
		it.Blob = r.bytes()
	case ItemWritten:
		it.ActorID = causal.Actor(r.uint64())
		it.Row = r.row()
		if v := it.Row.Versions; it.Has(FlagShared) && len(v) == 1 && (len(v[0].Payload) > 0 || it.Row.Delta != nil) {
			r.fail("a row marked as omitting its value has a value or is a delta")
		}
		it.Result = r.newResult()
		r.result(it.Result)
	case ItemSums, ItemKeys, ItemHashed, ItemFetch, ItemFetched, ItemList, ItemListed:
		r.compare(it)
	case ItemDurable, ItemAdvert, ItemFullSync, ItemFullSynced, ItemActor, ItemActorKnown, ItemRetireActor:
		r.repair(it)
	default:
		if r.err == nil {
			r.err = causal.ErrLater // item skips the message, so the error needs no detail
		}
	}
}

func (r *reader) key(it *Item) {
	it.Partition, it.Slot = r.partition(), r.slot()
	it.Key = r.bytes()
}

func (r *reader) synced(it *Item) {
	it.Partition, it.ActorID = r.partition(), causal.Actor(r.uint64())
	it.Repair = &Repair{Durable: r.clock()}
	r.entries(it)
	r.rows(it)
	if it.Has(FlagComplete) {
		it.Clock = r.clock()
	}
	if it.Has(FlagComplete | FlagRefused) {
		it.Watermark = r.vector()
	}
}

func (r *reader) entries(it *Item) {
	for range r.count(13) {
		e := LogEntry{Dot: r.dot()}
		if r.byte() == 1 {
			e.Dropped = r.clock()
		} else {
			e.Slot = r.slot()
			e.Key = r.bytes()
		}
		it.Entries = append(it.Entries, e)
	}
}

func (r *reader) rows(it *Item) {
	for range r.count(10) {
		it.Rows = append(it.Rows, KeyRow{Slot: r.slot(), Key: r.bytes(), Row: r.row()})
	}
}

func (r *reader) vector() causal.Vector {
	if r.err != nil {
		return nil
	}
	v, rest, err := causal.DecodeVector(r.b)
	if r.b = rest; err != nil {
		r.fail("%w", err)
	}
	return v
}
