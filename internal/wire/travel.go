package wire

import "shoal/internal/types"

// Travel estimates the transfer time of a large message, so that deadlines can grow with its size. A longer deadline
// does not delay failure detection, because the connection closes when the peer falls silent.
type Travel struct {
	Free  int // messages up to this size get no extra time
	PerMs int // bytes per millisecond that a slow network or a busy node still manages

	// PerArg is how many bytes each argument of an operation counts for. Thousands of commands in one operation take
	// longer to evaluate than to transfer.
	PerArg int
}

// MaxRow is the maximum total size of a key's values in bytes, which is what owners can send each other. Both sides of
// a network partition can write to a key, and their values become siblings afterwards, so each owner may write only its
// share.
const MaxRow = 512 << 20

// MaxFrame is the maximum frame size in bytes: a row of MaxRow plus overhead.
const MaxFrame = MaxRow + 16<<20

// UsualTravel allows one second per 4 MB, a third of the speed of a 100 Mbit/s network, and one second per 32,000
// arguments.
var UsualTravel = Travel{Free: 256 << 10, PerMs: 4 << 10, PerArg: 128}

// Time returns the extra milliseconds allowed for a message of the given size. The zero Travel allows none.
func (t Travel) Time(bytes int) int64 {
	if bytes <= t.Free || t.PerMs == 0 {
		return 0
	}
	return int64(bytes / t.PerMs)
}

// SlowestLink is how many times slower than a Travel a link may be, before messages are no longer waited for.
const SlowestLink = 64

// Longest returns the Time of a message on the slowest link that it is waited for, as long as the link shows progress.
// For UsualTravel that is half a megabit per second.
func (t Travel) Longest(bytes int) int64 { return SlowestLink * t.Time(bytes) }

// Weight returns the size by which an operation's Time is computed.
func (t Travel) Weight(op *Op) int { return op.Size() + t.PerArg*len(op.Args) }

// Growth returns a further weight of an operation that writes far into a string. It may have to create the string,
// which takes time before any message can announce its size. Most such operations find it, so it is only a share.
func (Travel) Growth(op *Op) int {
	const quick, share = 8 << 20, 4
	if reach := int(types.Reach(op.Code, op.Args)); reach >= quick {
		return reach / share
	}
	return 0
}

// answers reports whether the message is an answer that may be large and has a deadline.
func (msg *Message) answers() bool {
	switch msg.Kind {
	case MsgResult, MsgWritten, MsgRow, MsgRowAll, MsgSynced, MsgFetched, MsgFullSynced:
		return true
	}
	return false
}

// AnnounceLarge returns the message that announces a large answer to request id, and its size. It overtakes the answer.
func AnnounceLarge(answer Kind, id uint64, bytes int) Message {
	return Message{Kind: MsgLargeAnswer, ID: id, Digest: uint64(bytes)<<8 | uint64(answer)}
}

// Announced returns the kind and size of the answer that a MsgLargeAnswer announces.
func (msg *Message) Announced() (answer Kind, bytes int) {
	return Kind(msg.Digest), int(msg.Digest >> 8)
}

// Delay returns the announcement that makes a node wait longer for a message of the given size, or for its
// acknowledgement if it is a copy of a write. ok is false if nobody waits.
func (msg *Message) Delay(bytes int) (_ Message, ok bool) {
	bytes = max(bytes, UsualTravel.Free+1) // a smaller size would extend no deadline
	if msg.answers() {
		return AnnounceLarge(msg.Kind, msg.ID, bytes), true
	}
	return AnnounceLarge(MsgAck, msg.ID, bytes), msg.ID != 0
}

// AwaitsAck reports whether an announcement concerns the acknowledgement of a copy.
func (msg *Message) AwaitsAck() bool {
	kind, _ := msg.Announced()
	return kind == MsgAck
}
