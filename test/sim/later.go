package sim

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
)

// In some worlds node 0 runs a later release. It sends items and fields that the others do not know, and marks its
// versions with flags that they must keep and pass on. A lost flag shows as two values under one dot.

func (c *Config) shapeLater(r *random) { c.later = r.percent(20) }

// These describe the encoding of frames and items: see wire.Header and wire.Message.Append.
const (
	frameHead = 29
	itemHead  = 6
)

// laterFrame returns a frame as a later release may send it: each item has an extra field, and is followed by an item
// of an unknown kind.
func laterFrame(frame []byte) []byte {
	out := append(make([]byte, 0, len(frame)+32), frame[:frameHead]...)
	for b := frame[frameHead:]; len(b) > 0; {
		end := itemHead + int(binary.BigEndian.Uint32(b[2:]))
		out = binary.BigEndian.AppendUint32(append(out, b[:2]...), uint32(end-itemHead+3))
		out = append(append(out, b[itemHead:end]...), "new"...)
		out = append(out, 250, 0, 0, 0, 0, 4, 9, 'n', 'e', 'w')
		b = b[end:]
	}
	return out
}

// laterFlags marks versions that the node has just made. The flags of tombstones are all in use.
func laterFlags(row causal.Row, actor causal.Actor, dots []causal.Dot) {
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Dot.Actor == actor && slices.Contains(dots, v.Dot) &&
			v.Kind != causal.KindTombstone {
			v.Flags |= 1
			if !isString(v.Kind) && v.Kind != causal.KindCount { // those use the other bit
				v.Flags |= 2
			}
		}
	}
}
