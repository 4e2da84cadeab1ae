package antientropy

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
)

// skewMargin is how many milliseconds an expired version still counts in a comparison. It is twice the bound on clock
// skew, so that no owner considers a version live that another omits as expired.
const skewMargin = 2 * causal.SkewBound

// Fingerprint hashes the parts of a row that replicas must agree on: its key, live versions and vector. It returns 0
// for a row that is absent or has no live version. row is as Replica.View presents it.
//
// The hash omits tombstones, versions that expired skewMargin before at (Unix ms), a horizon, and vector entries
// covered by the GC watermark or a flush, because owners drop these at different times.
func Fingerprint(rep *causal.Replica, key []byte, row causal.Row, at int64, watermark causal.Vector) uint64 {
	row = row.Flat()
	var buf [512]byte
	b := buf[:0]
	for i := range row.Versions {
		v := &row.Versions[i]
		if !row.Live(v, at-skewMargin) {
			continue
		}
		b = appendDot(b, v.Dot)
		b = append(b, byte(v.Kind))
		b = binary.BigEndian.AppendUint64(b, v.HLC)
		b = binary.BigEndian.AppendUint64(b, uint64(v.Expiry))
		b = binary.BigEndian.AppendUint64(b, xxhash.Sum64(v.Payload))
	}
	if len(b) == 0 {
		return 0
	}
	b = append(b, '|')
	for _, d := range row.Vector.Dots() {
		if !watermark.Covers(d) && rep.Flushed.Base(d.Actor) < d.Seq {
			b = appendDot(b, d)
		}
	}
	return max(1, mix(xxhash.Sum64(b), xxhash.Sum64(key)))
}

func appendDot(b []byte, d causal.Dot) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(d.Actor))
	return binary.BigEndian.AppendUint64(b, d.Seq)
}

// mix combines two hashes.
func mix(a, b uint64) uint64 {
	x := (a ^ b*0x9E3779B97F4A7C15) * 0xD6E8FEB86659FD93
	return (x ^ x>>32) * 0xD6E8FEB86659FD93
}
