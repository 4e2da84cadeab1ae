package wire

import (
	"encoding/binary"
	"slices"

	"shoal/ring"
)

// Ballot is a node's votes by partition: the node that it wants to coordinate, or 0 if it abstains.
type Ballot []ring.NodeID

// For returns the vote for a partition. A ballot that is too short abstains.
func (b Ballot) For(p ring.Partition) ring.NodeID {
	if int(p) >= len(b) {
		return 0
	}
	return b[p]
}

// Encode returns the ballot as MsgBallot carries it. Each vote is an index into the distinct votes so far. The next
// unused index is followed by its node ID.
func (b Ballot) Encode() []byte {
	out := make([]byte, 0, len(b)+64)
	var named []ring.NodeID
	for _, vote := range b {
		if i := slices.Index(named, vote); i >= 0 {
			out = binary.AppendUvarint(out, uint64(i))
			continue
		}
		out = binary.BigEndian.AppendUint64(binary.AppendUvarint(out, uint64(len(named))), uint64(vote))
		named = append(named, vote)
	}
	return out
}

// DecodeBallot is the inverse of Encode.
func DecodeBallot(in []byte) (b Ballot, ok bool) {
	var named []ring.NodeID
	for len(in) > 0 {
		i, n := binary.Uvarint(in)
		if n <= 0 || i > uint64(len(named)) || len(b) == ring.Slots {
			return nil, false
		}
		in = in[n:]
		if i == uint64(len(named)) {
			if len(in) < 8 {
				return nil, false
			}
			named, in = append(named, ring.NodeID(binary.BigEndian.Uint64(in))), in[8:]
		}
		b = append(b, named[i])
	}
	return b, true
}
