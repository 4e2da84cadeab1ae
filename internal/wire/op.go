package wire

import (
	"shoal/internal/types"
	"shoal/ring"
)

// The operations that are no commands of package types. Values are part of the peer protocol: append, never renumber.
const (
	OpInvalid   types.Code = iota
	OpCount                                   // live keys in Op.Partition (Op.Key nil)
	OpCountSlot                               // live keys in Op.Slot
	OpFlush                = types.Writes | 3 // drop everything in Op.Partition (range tombstone)

	OpCountDatabase types.Code = 4 // how many keys are in the database whose slot is Op.Slot: see DatabaseSize
)

// Op is one operation of a batch. It travels as its code and the arguments as the client sent them, and is evaluated
// by the coordinator on the container it holds; a ready-made value never travels as an operation.
type Op struct {
	Code      types.Code
	ReadOne   bool // an owner may answer a read from its own rows (R=1, READONLY)
	Streams   bool // who asks can write a Result.Listing. It does not travel
	Partition ring.Partition
	Slot      ring.Slot
	Key       []byte
	Args      [][]byte // those behind the key
	By        int64    // the client that asks, if it wants no news of its own writes. It does not travel
}

// Size is what the operation sends along, bytes.
func (op *Op) Size() int {
	n := len(op.Key)
	for _, arg := range op.Args {
		n += len(arg)
	}
	return n
}

// Status is the outcome of an operation.
type Status uint8

// The outcomes. Every status but OK and Uncertain means: certainly nothing was written anywhere.
const (
	OK          Status = iota
	NoReplicas         // fewer than W owners reachable, nothing was sent
	ClusterDown        // too few owners for the read
	TryAgain           // refused before anything was written; retry
	Loading            // this node has no map yet
	Uncertain          // Reached of Wanted replicas have the write
	Failed             // Result.Err says why
)

// Result is the answer to one Op: where Status is OK a reply, as types.Reply has it.
type Result struct {
	Status  Status
	Form    types.Form
	Reached uint8
	Wanted  uint8
	Int     int64
	Value   []byte
	Err     string // why Status is not OK

	Listing *types.Listing // stands for Value, only where Op.Streams allows it
}

// Reply is the result of an operation that a command has answered.
func Reply(r types.Reply) Result {
	x := Result{Form: r.Form, Int: r.Int, Value: r.Value, Err: r.Err, Listing: r.Listing}
	if r.Form == types.Error {
		x.Status = Failed
	}
	return x
}

// CutReply takes the result of the next command from that of a chain. Where the chain as a whole has failed, it is
// that failure.
func (x *Result) CutReply() Result {
	if x.Status != OK {
		return *x
	}
	reply, rest, ok := types.DecodeReply(x.Value)
	if x.Value = rest; !ok {
		return Result{Status: Failed, Err: "the coordinator's answer cannot be read; a write may be applied"}
	}
	return Reply(reply)
}

// CutChain is CutReply for so many commands, whose result is that of a chain of them alone.
func (x *Result) CutChain(commands int) Result {
	out := *x
	if x.Status != OK {
		return out
	}
	for range commands {
		_, x.Value, _ = types.DecodeReply(x.Value) // what cannot be read is met again by who cuts the outcome
	}
	n := len(out.Value) - len(x.Value)
	out.Value = out.Value[:n:n]
	return out
}

// Missed reports whether a command that takes something has found nothing.
func (x Result) Missed() bool { return x.Status == OK && types.Nothing(x.Form, x.Value) }

// Refused reports whether nothing was done, and the same may be tried again.
func (x Result) Refused() bool {
	switch x.Status {
	case NoReplicas, ClusterDown, TryAgain, Loading:
		return true
	}
	return false
}

// Found reports whether there was anything to answer.
func (x Result) Found() bool { return x.Form != types.Null }
