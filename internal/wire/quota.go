package wire

import (
	"encoding/binary"
	"math"

	"shoal/ring"
)

// Quota is the part of a node's maxmemory that it assigns to one peer. It replaces the previous one, and the zero Quota
// withdraws that.
type Quota struct {
	Bytes      int64            // the peer evicts keys of Partitions while they hold more than this
	Window     int64            // bytes of writes that the peer's clients may have in progress
	Partitions []ring.Partition // in ascending order; Q plus the number of a strong database stands for that database
}

// Encode returns the Blob of a MsgQuota: Bytes and Window as uvarints, then the number of partitions and each of them.
func (q Quota) Encode() []byte {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(q.Bytes)), uint64(q.Window))
	b = binary.AppendUvarint(b, uint64(len(q.Partitions)))
	for _, p := range q.Partitions {
		b = binary.BigEndian.AppendUint16(b, uint16(p))
	}
	return b
}

// DecodeQuota decodes the Blob of a MsgQuota. It ignores further bytes, which a later release may add.
func DecodeQuota(blob []byte) (q Quota, ok bool) {
	r := reader{b: blob}
	bytes, window := r.uvarint(), r.uvarint()
	for range r.count(2) {
		p := ring.Partition(r.uint16())
		if n := len(q.Partitions); n > 0 && p <= q.Partitions[n-1] {
			return Quota{}, false
		}
		q.Partitions = append(q.Partitions, p)
	}
	if r.err != nil || max(bytes, window) > math.MaxInt64 {
		return Quota{}, false
	}
	q.Bytes, q.Window = int64(bytes), int64(window)
	return q, true
}
