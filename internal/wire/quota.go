package wire

import (
	"encoding/binary"
	"math"

	"shoal/ring"
)

// Quota is what a node with a maxmemory asks of one peer. It replaces the previous one, and the zero Quota withdraws
// that.
type Quota struct {
	Bytes      int64            // the peer evicts keys of Partitions until they hold no more than this
	Window     int64            // bytes of writes that the peer's clients may have in progress
	Partitions []ring.Partition // in ascending order; Q plus the number of a strong database stands for that database

	// These need feature level 4.
	Round uint64 // if not 0, the peer answers with a Survey of Partitions once it has evicted
	Floor int64  // with a Round, no key with a lower score is evicted
}

// Encode returns the Blob of a MsgQuota: Bytes and Window as uvarints, then the number of partitions and each of them.
// If there is a Round, it follows as a uvarint, and Floor as a varint.
func (q Quota) Encode() []byte {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(q.Bytes)), uint64(q.Window))
	b = binary.AppendUvarint(b, uint64(len(q.Partitions)))
	for _, p := range q.Partitions {
		b = binary.BigEndian.AppendUint16(b, uint16(p))
	}
	if q.Round != 0 {
		b = binary.AppendVarint(binary.AppendUvarint(b, q.Round), q.Floor)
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
	if len(r.b) > 0 {
		q.Round = r.uvarint()
	}
	if q.Round != 0 {
		q.Floor = r.varint()
	}
	if r.err != nil || max(bytes, window) > math.MaxInt64 {
		return Quota{}, false
	}
	q.Bytes, q.Window = int64(bytes), int64(window)
	return q, true
}

// Survey answers a Quota. It estimates how fit for eviction the keys of its partitions are, so that the node with the
// limit can compare the keys of different coordinators.
type Survey struct {
	Round uint64 // of the Quota
	Tiers []Tier // by descending score
}

// Tier is the keys that have about one score.
type Tier struct {
	Score int64 // the higher, the better to evict; its unit depends on maxmemory-policy
	Bytes int64
}

// maxTierBytes keeps sums of tiers far from overflowing.
const maxTierBytes = 1 << 48

// Encode returns the Blob of a MsgSurvey: Round and the number of tiers as uvarints, then each tier's Score as a varint
// and its Bytes as a uvarint.
func (s Survey) Encode() []byte {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, s.Round), uint64(len(s.Tiers)))
	for _, t := range s.Tiers {
		b = binary.AppendUvarint(binary.AppendVarint(b, t.Score), uint64(t.Bytes))
	}
	return b
}

// DecodeSurvey decodes the Blob of a MsgSurvey. It ignores further bytes, which a later release may add.
func DecodeSurvey(blob []byte) (s Survey, ok bool) {
	r := reader{b: blob}
	s.Round = r.uvarint()
	for range r.count(2) {
		score, bytes := r.varint(), r.uvarint()
		s.Tiers = append(s.Tiers, Tier{Score: score, Bytes: int64(min(bytes, maxTierBytes))})
	}
	if r.err != nil {
		return Survey{}, false
	}
	return s, true
}
