package wire

import (
	"encoding/binary"

	"shoal/internal/causal"
	"shoal/ring"
)

// DurableClock is the clock of a replica as of its last fsync.
type DurableClock struct {
	Partition ring.Partition
	Actor     causal.Actor
	// Since is 0 if Clock is complete. Otherwise the clock is the union of Clock and the one with this digest, which
	// was reported earlier.
	Since uint64
	Clock causal.Clock
}

// FlagRecent on MsgDurables means that its clocks have Since.
const FlagRecent = FlagShared

// AppendDurableClocks appends the Blob of a MsgDurables: for each clock its partition, actor, length and encoding.
// With FlagRecent, Since precedes the length.
func AppendDurableClocks(b []byte, clocks []DurableClock, flags Flags) []byte {
	for i := range clocks {
		b = binary.BigEndian.AppendUint16(b, uint16(clocks[i].Partition))
		b = binary.BigEndian.AppendUint64(b, uint64(clocks[i].Actor))
		if flags&FlagRecent != 0 {
			b = binary.BigEndian.AppendUint64(b, clocks[i].Since)
		}
		b = appendSized(b, clocks[i].Clock.Append)
	}
	return b
}

// DecodeDurableClocks decodes such a Blob. The error wraps ErrMalformed.
func DecodeDurableClocks(blob []byte, flags Flags) (clocks []DurableClock, err error) {
	r := reader{b: blob}
	for len(r.b) > 0 && r.err == nil {
		c := DurableClock{Partition: r.partition(), Actor: causal.Actor(r.uint64())}
		if flags&FlagRecent != 0 {
			c.Since = r.uint64()
		}
		c.Clock = *r.clock()
		clocks = append(clocks, c)
	}
	if r.err != nil {
		return nil, r.err
	}
	return clocks, nil
}
