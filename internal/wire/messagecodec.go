package wire

import (
	"encoding/binary"
	"errors"

	"shoal/internal/causal"
)

// Append appends a message's encoding: kind, flags, body length (4 bytes), ID, then the fields of its kind. A receiver
// skips an unknown kind. A later release may add fields at the end, which older ones skip too, so they must be safe to
// ignore.
func (msg *Message) Append(b []byte) []byte {
	b = append(b, byte(msg.Kind), byte(msg.Flags), 0, 0, 0, 0)
	at := len(b)
	b = msg.appendBody(b)
	binary.BigEndian.PutUint32(b[at-4:], uint32(len(b)-at))
	return b
}

func (msg *Message) appendBody(b []byte) []byte {
	b = binary.AppendUvarint(b, msg.ID)
	switch msg.Kind {
	case MsgOp:
		b = msg.Op.append(b)
	case MsgResult:
		b = msg.Result.Append(b)
	case MsgWrite, MsgHint:
		b = msg.appendKey(b)
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = appendSized(b, msg.Row.Append)
	case MsgFlush:
		b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = appendDot(b, msg.Dot)
		b = appendSized(b, msg.Clock.Append)
	case MsgRead, MsgTurn, MsgLeave, MsgLacks, MsgUsed:
		b = msg.appendKey(b)
		b = binary.BigEndian.AppendUint64(b, msg.Digest)
	case MsgAwait, MsgFollows:
		b = msg.appendKey(b)
		b = binary.BigEndian.AppendUint64(b, msg.Digest)
		b = appendBytes(b, msg.Blob)
		if msg.Kind == MsgFollows && msg.Has(FlagFlushed) {
			b = appendSized(b, msg.Clock.Append)
		}
	case MsgReadAll:
		b = msg.appendKeys(b)
	case MsgWriteAll, MsgHintAll:
		b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = msg.appendRows(b)
	case MsgRow, MsgRowAll:
		switch {
		case msg.Has(FlagSame | FlagRefused):
		case msg.Kind == MsgRow:
			b = appendSized(b, msg.Row.Append)
		default:
			b = msg.appendRows(b)
		}
		if msg.Has(FlagFlushed) {
			b = appendSized(b, msg.Clock.Append)
		}
	case MsgLargeAnswer, MsgStreamAck, MsgUnsupported:
		b = binary.AppendUvarint(b, msg.Digest)
	case MsgLock, MsgLocked, MsgUnlock:
		b = msg.appendLock(b)
	case MsgBallot:
		b = appendBytes(binary.AppendUvarint(b, msg.Digest), msg.Blob)
	case MsgLeased:
		b = binary.AppendUvarint(b, msg.Digest)
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
	case MsgClockRead:
		b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
	case MsgClock:
		if !msg.Has(FlagRefused) {
			b = appendSized(b, msg.Clock.Append)
		}
	case MsgSync:
		b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = appendSized(b, msg.Clock.Append)
		b = appendSized(b, msg.Repair.durable().Append)
		if msg.Has(FlagTaken) {
			b = msg.appendRows(b)
		}
	case MsgSynced:
		b = msg.appendSynced(b)
	case MsgMap, MsgAgree, MsgSyncing, MsgStream, MsgRetired, MsgQuota, MsgFsync, MsgFsynced, MsgStrong, MsgSurvey,
		MsgEntries, MsgStored, MsgCheck, MsgChecked, MsgDurables, MsgUses:
		b = appendBytes(b, msg.Blob)
	case MsgWritten:
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = appendSized(b, msg.sharedRow().Append)
		b = msg.Result.Append(b)
	case MsgSums, MsgKeys, MsgHashed, MsgFetch, MsgFetched, MsgList, MsgListed:
		b = msg.appendCompare(b)
	case MsgDurable, MsgAdvert, MsgFullSync, MsgFullSynced, MsgActor, MsgActorKnown, MsgRetireActor, MsgHorizon,
		MsgBelowHorizon:
		b = msg.appendRepair(b)
	}
	return b
}

// sharedRow returns the row without the value that the receiver already has.
func (msg *Message) sharedRow() causal.Row {
	if !msg.Has(FlagShared) || len(msg.Row.Versions) != 1 {
		return msg.Row
	}
	v := msg.Row.Versions[0]
	v.Payload = nil
	return causal.Row{Versions: []causal.Version{v}, Vector: msg.Row.Vector}
}

func (msg *Message) appendKey(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
	b = binary.BigEndian.AppendUint16(b, uint16(msg.Slot))
	return appendBytes(b, msg.Key)
}

func (msg *Message) appendKeys(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
	b = binary.BigEndian.AppendUint16(b, uint16(msg.Slot))
	b = binary.BigEndian.AppendUint64(b, msg.Digest)
	b = binary.AppendUvarint(b, uint64(len(msg.Rows)))
	for i := range msg.Rows {
		b = appendBytes(b, msg.Rows[i].Key)
	}
	return b
}

func (msg *Message) appendSynced(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
	b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
	b = appendSized(b, msg.Repair.durable().Append)
	b = msg.appendEntries(b)
	b = msg.appendRows(b)
	if msg.Has(FlagComplete) {
		b = appendSized(b, msg.Clock.Append)
	}
	if msg.Has(FlagComplete | FlagRefused) {
		b = msg.Watermark.Append(b)
	}
	return b
}

func (msg *Message) appendEntries(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(msg.Entries)))
	for i := range msg.Entries {
		e := &msg.Entries[i]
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

func (msg *Message) appendRows(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(msg.Rows)))
	for i := range msg.Rows {
		b = binary.BigEndian.AppendUint16(b, uint16(msg.Rows[i].Slot))
		b = appendBytes(b, msg.Rows[i].Key)
		b = appendSized(b, msg.Rows[i].Row.Append)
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

func (r *reader) item(msg *Message) {
	msg.Kind, msg.Flags = Kind(r.byte()), Flags(r.byte())
	body := r.sized()
	if r.err != nil {
		return
	}
	rest := r.b
	r.b = body
	r.body(msg)
	if errors.Is(r.err, causal.ErrNewerFormat) {
		*msg, r.err = Message{ID: msg.ID, Digest: uint64(msg.Kind)}, nil
	}
	if r.err == nil {
		r.b = rest
	}
}

func (r *reader) body(msg *Message) {
	msg.ID = r.uvarint()
	switch msg.Kind {
	case MsgOp:
		msg.Op = r.newOp()
		r.op(msg.Op)
	case MsgResult:
		msg.Result = r.newResult()
		r.result(msg.Result)
	case MsgWrite, MsgHint:
		r.key(msg)
		msg.ActorID = causal.Actor(r.uint64())
		msg.Row = r.row()
	case MsgFlush:
		msg.Partition, msg.ActorID = r.partition(), causal.Actor(r.uint64())
		msg.Dot = r.dot()
		msg.Clock = r.clock()
	case MsgAck, MsgLease:
	case MsgRead, MsgTurn, MsgLeave, MsgLacks, MsgUsed:
		r.key(msg)
		msg.Digest = r.uint64()
	case MsgAwait, MsgFollows:
		r.key(msg)
		msg.Digest = r.uint64()
		msg.Blob = r.bytes()
		if msg.Kind == MsgFollows && msg.Has(FlagFlushed) {
			msg.Clock = r.clock()
		}
	case MsgReadAll:
		msg.Partition, msg.Slot, msg.Digest = r.partition(), r.slot(), r.uint64()
		for range r.count(1) {
			msg.Rows = append(msg.Rows, KeyRow{Slot: msg.Slot, Key: r.bytes()})
		}
	case MsgWriteAll, MsgHintAll:
		msg.Partition, msg.ActorID = r.partition(), causal.Actor(r.uint64())
		r.rows(msg)
	case MsgRow, MsgRowAll:
		switch {
		case msg.Has(FlagSame | FlagRefused):
		case msg.Kind == MsgRow:
			msg.Row = r.row()
		default:
			r.rows(msg)
		}
		if msg.Has(FlagFlushed) {
			msg.Clock = r.clock()
		}
	case MsgLargeAnswer, MsgStreamAck:
		msg.Digest = r.uvarint()
	case MsgLock, MsgLocked, MsgUnlock:
		r.lock(msg)
	case MsgBallot:
		msg.Digest, msg.Blob = r.uvarint(), r.bytes()
	case MsgLeased:
		msg.Digest, msg.ActorID = r.uvarint(), causal.Actor(r.uint64())
	case MsgUnsupported:
		msg.refuse(Kind(r.uvarint()))
	case MsgClockRead:
		msg.Partition = r.partition()
	case MsgClock:
		if !msg.Has(FlagRefused) {
			msg.Clock = r.clock()
		}
	case MsgSync:
		msg.Partition, msg.ActorID = r.partition(), causal.Actor(r.uint64())
		msg.Clock = r.clock()
		msg.Repair = &Repair{Durable: r.clock()}
		if msg.Has(FlagTaken) {
			r.rows(msg)
		}
	case MsgSynced:
		r.synced(msg)
	case MsgMap, MsgAgree, MsgSyncing, MsgStream, MsgRetired, MsgQuota, MsgFsync, MsgFsynced, MsgStrong, MsgSurvey,
		MsgEntries, MsgStored, MsgCheck, MsgChecked, MsgDurables, MsgUses:
		msg.Blob = r.bytes()
	case MsgWritten:
		msg.ActorID = causal.Actor(r.uint64())
		msg.Row = r.row()
		if v := msg.Row.Versions; msg.Has(FlagShared) && len(v) == 1 &&
			(len(v[0].Payload) > 0 || msg.Row.Delta != nil) {
			r.fail("a row marked as omitting its value has a value or is a delta")
		}
		msg.Result = r.newResult()
		r.result(msg.Result)
	case MsgSums, MsgKeys, MsgHashed, MsgFetch, MsgFetched, MsgList, MsgListed:
		r.compare(msg)
	case MsgDurable, MsgAdvert, MsgFullSync, MsgFullSynced, MsgActor, MsgActorKnown, MsgRetireActor, MsgHorizon,
		MsgBelowHorizon:
		r.repair(msg)
	default:
		if r.err == nil {
			r.err = causal.ErrNewerFormat // item skips the message, so the error needs no detail
		}
	}
}

func (r *reader) key(msg *Message) {
	msg.Partition, msg.Slot = r.partition(), r.slot()
	msg.Key = r.bytes()
}

func (r *reader) synced(msg *Message) {
	msg.Partition, msg.ActorID = r.partition(), causal.Actor(r.uint64())
	msg.Repair = &Repair{Durable: r.clock()}
	r.entries(msg)
	r.rows(msg)
	if msg.Has(FlagComplete) {
		msg.Clock = r.clock()
	}
	if msg.Has(FlagComplete | FlagRefused) {
		msg.Watermark = r.vector()
	}
}

func (r *reader) entries(msg *Message) {
	for range r.count(13) {
		e := LogEntry{Dot: r.dot()}
		if r.byte() == 1 {
			e.Dropped = r.clock()
		} else {
			e.Slot = r.slot()
			e.Key = r.bytes()
		}
		msg.Entries = append(msg.Entries, e)
	}
}

func (r *reader) rows(msg *Message) {
	for range r.count(10) {
		msg.Rows = append(msg.Rows, KeyRow{Slot: r.slot(), Key: r.bytes(), Row: r.row()})
	}
}

func (r *reader) vector() causal.Vector {
	if r.err != nil {
		return nil
	}
	v, rest, err := causal.DecodeVector(r.b)
	r.b = rest
	if err != nil {
		r.fail("%w", err)
	}
	return v
}
