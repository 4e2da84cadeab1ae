package ring

import (
	"encoding/binary"
	"fmt"

	"shoal/internal/binread"
)

// AgreeKind is the type of an AgreeMsg.
type AgreeKind uint8

// The values are part of the peer protocol: append new ones, and never renumber.
const (
	AgreePrepare  AgreeKind = 1 // phase 1 request: promise to refuse ballots below Ballot
	AgreePromise  AgreeKind = 2 // phase 1 reply; Other and Value were accepted last, or are zero
	AgreeAccept   AgreeKind = 3 // phase 2 request: accept Value under Ballot
	AgreeAccepted AgreeKind = 4 // phase 2 reply
	AgreeRefused  AgreeKind = 5 // refusal in either phase: Other was promised
	AgreeDecided  AgreeKind = 6 // Value is the final map of Epoch; the ballots are zero
)

// AgreeMsg is a Paxos message about the ring map of Epoch.
type AgreeMsg struct {
	Kind   AgreeKind
	Epoch  uint64 // the epoch being decided
	Ballot Ballot // the attempt that this request or reply belongs to
	Other  Ballot // see AgreePromise and AgreeRefused
	Value  []byte // encoded map, nil when there is none
}

// agreeFormat is the first byte of an encoded AgreeMsg.
const agreeFormat = 1

// maxRound bounds the round in a message, so that no message can make a proposer's increment overflow.
const maxRound = 1 << 60

// Append appends the message's encoding: format u8, kind u8, epoch u64, ballot and other {round u64, node u64}, value
// length u32 and bytes; integers are big-endian.
func (m AgreeMsg) Append(b []byte) []byte {
	b = append(b, agreeFormat, byte(m.Kind))
	b = binary.BigEndian.AppendUint64(b, m.Epoch)
	b = appendBallot(appendBallot(b, m.Ballot), m.Other)
	return appendValue(b, m.Value)
}

// DecodeAgreeMsg is the inverse of Append. It accepts arbitrary bytes and keeps no reference to them. The error wraps
// ErrCorrupt. Value is validated later, by Agreement.
func DecodeAgreeMsg(b []byte) (AgreeMsg, error) {
	r := binread.New(b)
	if f := r.Uint8(); f != agreeFormat {
		return AgreeMsg{}, fmt.Errorf("%w: agreement message format %d", ErrCorrupt, f)
	}
	m := AgreeMsg{
		Kind: AgreeKind(r.Uint8()), Epoch: r.Uint64(), Ballot: readBallot(r), Other: readBallot(r), Value: readValue(r),
	}
	if !r.Done() || !m.wellFormed() {
		return AgreeMsg{}, fmt.Errorf("%w: agreement message", ErrCorrupt)
	}
	return m, nil
}

// wellFormed reports whether the message has the fields of its kind and no others.
func (m *AgreeMsg) wellFormed() bool {
	ballot, other, value := m.Ballot != Ballot{}, m.Other != Ballot{}, len(m.Value) > 0
	if m.Ballot.Round > maxRound || m.Other.Round > maxRound {
		return false
	}
	switch m.Kind {
	case AgreePrepare, AgreeAccepted:
		return ballot && !other && !value
	case AgreePromise:
		return ballot && other == value
	case AgreeAccept:
		return ballot && !other && value
	case AgreeRefused:
		return ballot && other && !value
	case AgreeDecided:
		return !ballot && !other && value
	}
	return false
}
