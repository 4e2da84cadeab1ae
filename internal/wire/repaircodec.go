package wire

import (
	"encoding/binary"

	"shoal/internal/causal"
	"shoal/ring"
)

// Repair messages are encoded as the partition, then the fields of the kind.
func (msg *Message) appendRepair(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
	switch msg.Kind {
	case MsgAdvert:
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = appendSized(b, msg.Repair.durable().Append)
	case MsgFullSync:
		b = binary.AppendUvarint(b, msg.Digest)
		b = binary.BigEndian.AppendUint16(b, uint16(msg.Slot))
		b = appendBytes(b, msg.Key)
	case MsgFullSynced:
		b = binary.AppendUvarint(b, msg.Digest)
		if msg.Has(FlagRefused) {
			return b
		}
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = appendSized(b, msg.Clock.Append)
		b = appendSized(b, msg.Repair.flushed().Append)
		b = msg.Watermark.Append(b)
		b = msg.appendEntries(b)
		b = msg.appendRows(b)
	case MsgActor, MsgHorizon:
		b = binary.AppendUvarint(b, msg.Digest)
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		b = binary.AppendUvarint(b, uint64(len(msg.Repair.Boots)))
		for _, x := range msg.Repair.Boots {
			b = binary.BigEndian.AppendUint64(b, uint64(x.Node))
			b = binary.BigEndian.AppendUint64(b, uint64(x.Incarnation))
		}
	case MsgActorKnown, MsgRetireActor, MsgBelowHorizon:
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
		if msg.Has(FlagRefused) {
			return b
		}
		b = appendSized(b, msg.Clock.Append)
		b = binary.AppendUvarint(b, msg.Digest)
	}
	return b
}

func (r *reader) repair(msg *Message) {
	msg.Partition = r.partition()
	switch msg.Kind {
	case MsgAdvert:
		msg.ActorID = causal.Actor(r.uint64())
		msg.Repair = &Repair{Durable: r.clock()}
	case MsgFullSync:
		msg.Digest, msg.Slot = r.uvarint(), r.slot()
		msg.Key = r.bytes()
	case MsgFullSynced:
		msg.Digest, msg.Repair = r.uvarint(), &Repair{}
		if msg.Has(FlagRefused) {
			return
		}
		msg.ActorID = causal.Actor(r.uint64())
		msg.Clock = r.clock()
		msg.Repair.Flushed = r.clock()
		msg.Watermark = r.vector()
		r.entries(msg)
		r.rows(msg)
	case MsgActor, MsgHorizon:
		msg.Digest, msg.ActorID, msg.Repair = r.uvarint(), causal.Actor(r.uint64()), &Repair{}
		for range r.count(16) {
			msg.Repair.Boots = append(msg.Repair.Boots, Boot{ring.NodeID(r.uint64()), causal.Actor(r.uint64())})
		}
	case MsgActorKnown, MsgRetireActor, MsgBelowHorizon:
		msg.ActorID = causal.Actor(r.uint64())
		if msg.Has(FlagRefused) {
			return
		}
		msg.Clock = r.clock()
		msg.Digest = r.uvarint()
	}
}

var noClock causal.Clock

func (x *Repair) durable() *causal.Clock {
	if x == nil || x.Durable == nil {
		return &noClock
	}
	return x.Durable
}

func (x *Repair) flushed() *causal.Clock {
	if x == nil || x.Flushed == nil {
		return &noClock
	}
	return x.Flushed
}
