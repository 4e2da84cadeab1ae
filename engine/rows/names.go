package rows

import (
	"encoding/binary"

	"shoal/engine/format"
	"shoal/internal/wire"
)

// rowNames caches the names of the rows in a batch. They are requested next, mostly in the same order and more than
// once, and a name is cheaper to recognize than to build, because it contains a hash of the key.
type rowNames struct {
	buf  []byte
	list [][]byte // the names that need no escaping
	at   int      // of the name that was asked for last
}

// namesAhead is how many names a lookup searches, to skip those of forwarded operations, which are never requested.
const namesAhead = 12

func (x *rowNames) reset() { x.buf, x.list, x.at = x.buf[:0], x.list[:0], 0 }

// add makes the name of a row and remembers it. It is valid until the next reset.
func (x *rowNames) add(ref wire.Ref) []byte {
	first := len(x.buf)
	x.buf = format.AppendRow(x.buf, ref)
	name := x.buf[first:len(x.buf):len(x.buf)]
	if len(name) == format.KeyAt+len(ref.Key)+format.KeyEnd {
		x.list = append(x.list, name)
	}
	return name
}

// of returns the name of a row, which is valid until the next call.
func (x *rowNames) of(ref wire.Ref) []byte {
	for i := x.at; i < min(x.at+namesAhead, len(x.list)); i++ {
		name, end := x.list[i], format.KeyAt+len(ref.Key)
		if binary.BigEndian.Uint32(name[1:]) == uint32(ref.Partition)<<16|uint32(ref.Slot) &&
			len(name) == end+format.KeyEnd && string(name[format.KeyAt:end]) == string(ref.Key) {
			x.at = i
			return name
		}
	}
	x.reset()
	return x.add(ref)
}
