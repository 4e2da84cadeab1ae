package wire

import "encoding/binary"

// Comparison and key list messages are encoded as the partition, then the fields of the kind.
func (msg *Message) appendCompare(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(msg.Partition))
	switch msg.Kind {
	case MsgSums, MsgKeys:
		b = binary.AppendVarint(b, msg.Compare.At)
		b = msg.Watermark.Append(b)
		b = binary.AppendUvarint(b, uint64(len(msg.Compare.Leaves)))
		for _, l := range msg.Compare.Leaves {
			b = append(b, l.Depth)
			b = binary.BigEndian.AppendUint16(b, uint16(l.Slot))
			b = binary.BigEndian.AppendUint64(b, l.Prefix)
		}
	case MsgHashed:
		b = msg.Watermark.Append(b)
		b = msg.appendDigests(b)
	case MsgFetch:
		b = msg.appendDigests(b)
	case MsgFetched:
		b = appendSized(b, msg.Clock.Append)
		b = msg.appendRows(b)
	case MsgList:
		b = binary.BigEndian.AppendUint64(b, msg.Digest)
		b = binary.AppendVarint(b, msg.Compare.At)
	case MsgListed:
		b = binary.BigEndian.AppendUint64(b, msg.Digest)
		b = msg.appendDigests(b)
	}
	return b
}

func (msg *Message) appendDigests(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(msg.Compare.Digests)))
	for i := range msg.Compare.Digests {
		d := &msg.Compare.Digests[i]
		b = binary.BigEndian.AppendUint16(b, uint16(d.Slot))
		b = appendBytes(b, d.Key)
		b = binary.BigEndian.AppendUint64(b, d.Digest)
	}
	return b
}

func (r *reader) compare(msg *Message) {
	msg.Partition = r.partition()
	if msg.Kind != MsgFetched {
		msg.Compare = new(Compare)
	}
	switch msg.Kind {
	case MsgSums, MsgKeys:
		msg.Compare.At, msg.Watermark = r.varint(), r.vector()
		for range r.count(11) {
			msg.Compare.Leaves = append(msg.Compare.Leaves, Leaf{Depth: r.byte(), Slot: r.slot(), Prefix: r.uint64()})
		}
	case MsgHashed:
		msg.Watermark = r.vector()
		r.digests(msg)
	case MsgFetch:
		r.digests(msg)
	case MsgFetched:
		msg.Clock = r.clock()
		r.rows(msg)
	case MsgList:
		msg.Digest, msg.Compare.At = r.uint64(), r.varint()
	case MsgListed:
		msg.Digest = r.uint64()
		r.digests(msg)
	}
}

func (r *reader) digests(msg *Message) {
	for range r.count(11) {
		msg.Compare.Digests = append(msg.Compare.Digests, KeyDigest{Slot: r.slot(), Key: r.bytes(), Digest: r.uint64()})
	}
}
