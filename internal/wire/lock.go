package wire

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

// The operations that take and release a transaction's locks. The client's own node executes them.
const (
	// OpLock takes the locks in Args[0]; see LockSet.Op. Result.Int is the token for Op.Lock and OpUnlock, or 0 if a
	// LockPart has not waited. A Null result asks the transaction to release its earlier parts, and to begin again.
	// Asking again for a part that is still held takes nothing, and returns its token.
	OpLock types.Code = 5
	// OpUnlock releases all locks of the token in Op.Lock. It does not wait for other nodes.
	OpUnlock types.Code = 6
)

// LockMode says what a lock stops. Each mode stops everything that the lower ones do. The values are part of the peer
// protocol.
type LockMode uint8

// The lock modes.
const (
	LockShared    LockMode = 1 + iota // stops writes, and all locks but shared ones
	LockWrites                        // stops writes and all locks, but not plain reads
	LockExclusive                     // stops everything
)

// LockState is a coordinator's answer to MsgLock. The values are part of the peer protocol.
type LockState uint8

// The answers.
const (
	LockGranted LockState = 1 + iota
	LockQueued            // another answer follows
	LockBusy              // the queue is full, or the request has waited too long
	LockUnknown           // the node does not coordinate the keys, or the locks have ended
)

// Lock is a lock on a key or a slot.
type Lock struct {
	Key  uint64 // see LockKey; 0: the whole slot
	Slot ring.Slot
	Mode LockMode
}

// LockKey returns the name of a stored key in a Lock, which is never 0. Keys with the same name only wait for each
// other needlessly.
func LockKey(key []byte) uint64 { return xxhash.Sum64(key) | 1 }

// LockSet is the locks that a transaction needs. It may name a key several times; the highest mode counts.
type LockSet []Lock

// Key adds a lock on a stored key.
func (s *LockSet) Key(key []byte, mode LockMode) {
	*s = append(*s, Lock{Key: LockKey(key), Slot: ring.SlotOf(key), Mode: mode})
}

// Slot adds a lock on all keys of a slot.
func (s *LockSet) Slot(slot ring.Slot, mode LockMode) { *s = append(*s, Lock{Slot: slot, Mode: mode}) }

// SpansSlots reports whether the locks are in more than one slot.
func (s LockSet) SpansSlots() bool {
	return slices.ContainsFunc(s, func(l Lock) bool { return l.Slot != s[0].Slot })
}

// Op returns the operation that takes the locks in the client's site.
func (s LockSet) Op() Op { return Op{Code: OpLock, Args: [][]byte{s.Encode()}} }

// OpOfClass is Op for a transaction whose highest class, under the rules for its keys, is given. If the locks are taken
// in the home site, all operations with their token run there.
func (s LockSet) OpOfClass(class types.Class) Op {
	op := s.Op()
	if class != types.Local {
		op.Args = append(op.Args, []byte{byte(class)})
	}
	return op
}

// LockPart describes the locks of a transaction in one span. Where a node has several executors, a transaction takes
// its locks part by part: see plan.Locks.
type LockPart struct {
	Token  uint64 // names the span; the parts of a transaction differ in nothing else. See IDAt
	Spans  int    // into how many the transaction has divided the ring
	Waits  bool   // otherwise it takes nothing if another transaction or a change of coordinator is in its way
	Begins bool   // it is the transaction's first request
	Holds  bool   // the transaction holds earlier parts
}

// OpOfPart is OpOfClass for a part.
func (s LockSet) OpOfPart(class types.Class, part LockPart) Op {
	fields := []byte{byte(part.Spans), flag(part.Waits), flag(part.Begins), flag(part.Holds)}
	args := [][]byte{s.Encode(), {byte(class)}, fields}
	return Op{Code: OpLock, Slot: SlotOfID(part.Token), Lock: part.Token, Args: args}
}

func flag(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// PartOfLocks returns the part that OpOfPart was given. The locks of a whole transaction have no token yet.
func PartOfLocks(op *Op) LockPart {
	if len(op.Args) < 3 || len(op.Args[2]) != 4 {
		return LockPart{Spans: 1, Waits: true, Begins: true}
	}
	fields := op.Args[2]
	return LockPart{
		Token: op.Lock, Spans: int(fields[0]), Waits: fields[1] != 0, Begins: fields[2] != 0, Holds: fields[3] != 0,
	}
}

// tokenSpread keeps the tokens of different nodes far apart, whatever their IDs.
const tokenSpread = 0x9e3779b97f4a7c15

// LockToken returns a node's token with a number, for locks that begin at a slot.
func LockToken(node ring.NodeID, number uint64, slot ring.Slot) uint64 {
	return IDAt(uint64(node)*tokenSpread+number, slot)
}

// ClassOfLocks returns the class that OpOfClass was given.
func ClassOfLocks(op *Op) types.Class {
	if len(op.Args) < 2 || len(op.Args[1]) != 1 {
		return types.Local
	}
	return types.Class(op.Args[1][0])
}

const lockSize = 2 + 1 + 8

// Encode returns the locks as OpLock and MsgLock carry them.
func (s LockSet) Encode() []byte {
	b := make([]byte, 0, lockSize*len(s))
	for _, l := range s {
		b = append(binary.BigEndian.AppendUint16(b, uint16(l.Slot)), byte(l.Mode))
		b = binary.BigEndian.AppendUint64(b, l.Key)
	}
	return b
}

// DecodeLocks is the inverse of Encode. The result is sorted by slot and key, and names each key once.
func DecodeLocks(b []byte) (s LockSet, ok bool) {
	if len(b)%lockSize != 0 {
		return nil, false
	}
	s = make(LockSet, 0, len(b)/lockSize)
	for x := range slices.Chunk(b, lockSize) {
		l := Lock{Slot: ring.Slot(binary.BigEndian.Uint16(x)), Mode: LockMode(x[2])}
		l.Key = binary.BigEndian.Uint64(x[3:])
		if l.Slot >= ring.Slots || l.Mode < LockShared || l.Mode > LockExclusive {
			return nil, false
		}
		s = append(s, l)
	}
	slices.SortFunc(s, func(a, b Lock) int {
		if a.Slot != b.Slot {
			return int(a.Slot) - int(b.Slot)
		}
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(b.Mode, a.Mode))
	})
	return slices.CompactFunc(s, func(a, b Lock) bool { return a.Slot == b.Slot && a.Key == b.Key }), true
}

// LockAnswer returns the MsgLocked that answers an attempt of a token.
func LockAnswer(token, attempt uint64, state LockState) Message {
	return Message{Kind: MsgLocked, ID: token, Digest: attempt<<8 | uint64(state)}
}

// LockAnswered returns the attempt that a MsgLocked answers, and the answer.
func (msg *Message) LockAnswered() (attempt uint64, state LockState) {
	return msg.Digest >> 8, LockState(msg.Digest)
}

func (msg *Message) appendLock(b []byte) []byte {
	b = binary.AppendUvarint(b, msg.Digest)
	if msg.Kind == MsgLock {
		b = appendBytes(b, msg.Blob)
	}
	if msg.Has(FlagRelayTo | FlagRelayFrom) {
		b = binary.BigEndian.AppendUint64(b, uint64(msg.ActorID))
	}
	return b
}

func (r *reader) lock(msg *Message) {
	msg.Digest = r.uvarint()
	if msg.Kind == MsgLock {
		msg.Blob = r.bytes()
	}
	if msg.Has(FlagRelayTo | FlagRelayFrom) {
		msg.ActorID = causal.Actor(r.uint64())
	}
}
