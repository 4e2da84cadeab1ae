package ring

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"

	"shoal/internal/binread"
)

// Ballot numbers one attempt of one proposer. Ballots are totally ordered and no two attempts share one. The zero
// Ballot is below every real one.
type Ballot struct {
	Round uint64
	Node  NodeID
}

// Compare orders ballots by round, then node.
func (b Ballot) Compare(c Ballot) int {
	if d := cmp.Compare(b.Round, c.Round); d != 0 {
		return d
	}
	return cmp.Compare(b.Node, c.Node)
}

// AcceptorState is what a member must keep durably while an epoch is being decided. In the zero state, nothing has been
// promised.
type AcceptorState struct {
	Epoch    uint64 // the epoch being decided: one more than the epoch of the map whose members decide
	Promised Ballot // lower ballots are refused
	Accepted Ballot // ballot under which Value was accepted, zero when nothing was
	Value    []byte // encoded map, nil when nothing was accepted
}

// stateFormat is the first byte of an encoded AcceptorState.
const stateFormat = 1

// Append appends the state's encoding: format u8, epoch u64, promised and accepted {round u64, node u64}, value length
// u32 and bytes; integers are big-endian.
func (s AcceptorState) Append(b []byte) []byte {
	b = append(b, stateFormat)
	b = binary.BigEndian.AppendUint64(b, s.Epoch)
	b = appendBallot(appendBallot(b, s.Promised), s.Accepted)
	return appendValue(b, s.Value)
}

// DecodeAcceptorState is the inverse of Append. It accepts arbitrary bytes and keeps no reference to them. The error
// wraps ErrCorrupt.
func DecodeAcceptorState(b []byte) (AcceptorState, error) {
	r := binread.New(b)
	if f := r.Uint8(); f != stateFormat {
		return AcceptorState{}, fmt.Errorf("%w: acceptor state format %d", ErrCorrupt, f)
	}
	s := AcceptorState{Epoch: r.Uint64(), Promised: readBallot(r), Accepted: readBallot(r), Value: readValue(r)}
	accepted := s.Accepted != Ballot{}
	if !r.Done() || s.Promised.Compare(s.Accepted) < 0 || accepted != (s.Value != nil) {
		return AcceptorState{}, fmt.Errorf("%w: acceptor state", ErrCorrupt)
	}
	return s, nil
}

func appendBallot(b []byte, x Ballot) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, x.Round), uint64(x.Node))
}

func readBallot(r *binread.Reader) Ballot { return Ballot{Round: r.Uint64(), Node: NodeID(r.Uint64())} }

func appendValue(b, value []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(value))), value...)
}

// readValue reads a copy of an encoded map, nil when it is empty.
func readValue(r *binread.Reader) []byte {
	n := r.Uint32()
	if n > MaxMapBytes {
		r.Fail()
	}
	if v := r.Take(int(n)); len(v) > 0 {
		return bytes.Clone(v)
	}
	return nil
}
