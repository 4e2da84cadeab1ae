package types

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
)

// StreamMark returns a value that changes when a client blocked on a stream may need to wake: an entry was added, a
// group was reset or destroyed, or the key is no longer a stream. Reading the stream does not change it. It is never 0.
func StreamMark(row causal.Row, now int64) uint64 {
	c := Call{Rules: &Rules{}, Snapshot: Snapshot{Row: row, Now: now}}
	if c.lacksStream() {
		return 1
	}
	s, _ := c.stream(false)
	b := s.actors.append(nil)
	for _, g := range s.groups() {
		b = append(binary.BigEndian.AppendUint64(b, g.begun), g.name...)
	}
	return max(2, xxhash.Sum64(b))
}
