package types

import "encoding/binary"

// Reads lists the keys that a script has read without declaring them, for a client that uses CLIENT TRACKING.
type Reads struct {
	Keys [][]byte // as the script named them
	More bool     // there were too many, so Keys is incomplete
}

// Wrap returns a reply of the form WithReads. It is for feature level 4, and only for a node that has asked for it.
func (x Reads) Wrap(r Reply) Reply {
	header := uint64(len(x.Keys)) << 1
	if x.More {
		header |= 1
	}
	b := binary.AppendUvarint(nil, header)
	for _, key := range x.Keys {
		b = append(binary.AppendUvarint(b, uint64(len(key))), key...)
	}
	return Reply{Form: WithReads, Value: r.Append(b)}
}

// UnwrapReads decodes the value of a reply of the form WithReads. The results alias b.
func UnwrapReads(b []byte) (x Reads, r Reply, ok bool) {
	header, n := binary.Uvarint(b)
	if n <= 0 {
		return x, r, false
	}
	x.More, b = header&1 != 0, b[n:]
	for range header >> 1 {
		size, n := binary.Uvarint(b)
		if n <= 0 || size > uint64(len(b)-n) {
			return x, r, false
		}
		x.Keys, b = append(x.Keys, b[n:n+int(size)]), b[n+int(size):]
	}
	r, _, ok = DecodeReply(b)
	return x, r, ok
}
