package types

import (
	"encoding/binary"

	"shoal/internal/causal"
)

// EndCounter is the operation that removes a counter which has expired with a concurrent string. An owner that
// collected the string before the count arrived does not know of that TTL, so the operation brings it along. It writes
// an ordinary tombstone, and replies 0.
const EndCounter = 475 | Writes

const endCounterSize = 3 * 8

// EndCounterArgs returns the arguments of EndCounter, for a row that had expired by a time (Unix ms).
func EndCounterArgs(missed causal.MissedTTL, by int64) [][]byte {
	b := make([]byte, 0, endCounterSize)
	for _, n := range []uint64{uint64(missed.At), missed.SetAt, uint64(by)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return [][]byte{b}
}

// endCounter gets the row as it is stored, because it also removes a counter that has expired here.
func endCounter(c *Call, stored causal.Row) {
	c.Row, c.ReadsState = stored, true
	c.int(0)
	b := c.Args[0]
	if len(b) != endCounterSize {
		return
	}
	missed := causal.MissedTTL{At: int64(binary.BigEndian.Uint64(b)), SetAt: binary.BigEndian.Uint64(b[8:])}
	by := int64(binary.BigEndian.Uint64(b[16:]))
	if stored.EndsWith(missed, min(by, c.Now)) {
		c.remove()
	}
}
