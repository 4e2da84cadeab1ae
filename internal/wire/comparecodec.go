package wire

import "encoding/binary"

// Comparison and key list messages are encoded as the partition, then the fields of the kind.
func (it *Item) appendCompare(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(it.Partition))
	switch it.Kind {
	case ItemSums, ItemKeys:
		b = binary.AppendVarint(b, it.Compare.At)
		b = it.Watermark.Append(b)
		b = binary.AppendUvarint(b, uint64(len(it.Compare.Leaves)))
		for _, l := range it.Compare.Leaves {
			b = append(b, l.Depth)
			b = binary.BigEndian.AppendUint16(b, uint16(l.Slot))
			b = binary.BigEndian.AppendUint64(b, l.Prefix)
		}
	case ItemHashed:
		b = it.Watermark.Append(b)
		b = it.appendDigests(b)
	case ItemFetch:
		b = it.appendDigests(b)
	case ItemFetched:
		b = appendSized(b, it.Clock.Append)
		b = it.appendRows(b)
	case ItemList:
		b = binary.BigEndian.AppendUint64(b, it.Digest)
		b = binary.AppendVarint(b, it.Compare.At)
	case ItemListed:
		b = binary.BigEndian.AppendUint64(b, it.Digest)
		b = it.appendDigests(b)
	}
	return b
}

func (it *Item) appendDigests(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(it.Compare.Digests)))
	for i := range it.Compare.Digests {
		d := &it.Compare.Digests[i]
		b = binary.BigEndian.AppendUint16(b, uint16(d.Slot))
		b = appendBytes(b, d.Key)
		b = binary.BigEndian.AppendUint64(b, d.Digest)
	}
	return b
}

func (r *reader) compare(it *Item) {
	it.Partition = r.partition()
	if it.Kind != ItemFetched {
		it.Compare = new(Compare)
	}
	switch it.Kind {
	case ItemSums, ItemKeys:
		it.Compare.At, it.Watermark = r.varint(), r.vector()
		for range r.count(11) {
			it.Compare.Leaves = append(it.Compare.Leaves, Leaf{Depth: r.byte(), Slot: r.slot(), Prefix: r.uint64()})
		}
	case ItemHashed:
		it.Watermark = r.vector()
		r.digests(it)
	case ItemFetch:
		r.digests(it)
	case ItemFetched:
		it.Clock = r.clock()
		r.rows(it)
	case ItemList:
		it.Digest, it.Compare.At = r.uint64(), r.varint()
	case ItemListed:
		it.Digest = r.uint64()
		r.digests(it)
	}
}

func (r *reader) digests(it *Item) {
	for range r.count(11) {
		it.Compare.Digests = append(it.Compare.Digests, KeyDigest{Slot: r.slot(), Key: r.bytes(), Digest: r.uint64()})
	}
}
