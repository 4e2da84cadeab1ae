package wire

import (
	"shoal/internal/types"
	"shoal/ring"
)

// The operations that are not commands of package types. The values are part of the peer protocol: append new ones, and
// never renumber.
const (
	OpInvalid   types.Code = iota
	OpCount                                   // live keys in Op.Partition (Op.Key nil); see CountSharded
	OpCountSlot                               // live keys in Op.Slot
	OpFlush                = types.Writes | 3 // drop everything in Op.Partition (range tombstone)

	OpCountDatabase types.Code = 4 // keys in the database whose slot is Op.Slot: see DatabaseSize
)

// Op is one operation of a batch. It is sent as its code and the client's arguments, and the coordinator evaluates it
// on its own row. An operation never carries a precomputed value.
type Op struct {
	Code      types.Code
	ReadOne   bool // an owner may answer a read from its own rows (R=1, READONLY)
	Streams   bool // the caller can write a Result.Listing; not encoded
	Unlock    bool // with Lock: the transaction's locks on the slot end when this operation has been evaluated
	NoTouch   bool // a read does not count as a use of its key, for eviction (CLIENT NO-TOUCH)
	Importer  bool // the client has sent CLIENT IMPORT-SOURCE ON
	AtHome    bool // it runs in the home site, whatever its class and the rules for its keys
	Watching  bool // the client watches keys, so a read must not be older than their marks; see FlagWatching
	Side      Side
	Partition ring.Partition
	Slot      ring.Slot
	Attempt   uint32 // with a Side: see ring.DatabaseMode.Attempt
	Key       []byte
	Args      [][]byte // the arguments after the key
	ClientID  int64    // the requesting client, if it wants no notice of its own writes; see AppendOps
	Lock      uint64   // the token of the transaction whose locks the operation may pass; 0: none. See OpLock
}

// Size returns the size of the operation's key and arguments in bytes.
func (op *Op) Size() int {
	n := len(op.Key)
	for _, arg := range op.Args {
		n += len(arg)
	}
	return n
}

// Status is the outcome of an operation.
type Status uint8

// The outcomes. Every status except OK and Uncertain guarantees that nothing was written anywhere.
const (
	OK          Status = iota
	NoReplicas         // fewer than W owners reachable, nothing was sent
	ClusterDown        // too few owners for the read
	TryAgain           // refused before anything was written; retry
	Loading            // this node has no map yet
	Uncertain          // Reached of Wanted replicas have the write
	Failed             // Result.Err says why
)

// Result is the answer to one Op. If Status is OK, it holds the fields of a types.Reply.
type Result struct {
	Status  Status
	Form    types.Form
	Reached uint8
	Wanted  uint8
	Int     int64
	Value   []byte
	Err     string // why Status is not OK

	Listing *types.Listing // replaces Value, if Op.Streams allows it
}

// Reply converts a command's reply to a Result.
func Reply(r types.Reply) Result {
	x := Result{Form: r.Form, Int: r.Int, Value: r.Value, Err: r.Err, Listing: r.Listing}
	if r.Form == types.Error {
		x.Status = Failed
	}
	return x
}

// CutReply removes and returns the next command's result from the result of a chain. If the whole chain failed, it
// returns that failure.
func (x *Result) CutReply() Result {
	if x.Status != OK {
		return *x
	}
	reply, rest, ok := types.DecodeReply(x.Value)
	x.Value = rest
	if !ok {
		return Result{Status: Failed, Err: "the coordinator's answer cannot be read; a write may be applied"}
	}
	return Reply(reply)
}

// CutChain is CutReply for several commands. It returns the result that a chain of only those commands would have.
func (x *Result) CutChain(commands int) Result {
	out := *x
	if x.Status != OK {
		return out
	}
	for range commands {
		_, x.Value, _ = types.DecodeReply(x.Value) // a decoding error recurs when the caller cuts the replies
	}
	n := len(out.Value) - len(x.Value)
	out.Value = out.Value[:n:n]
	return out
}

// Missed reports whether a command that pops something found nothing.
func (x Result) Missed() bool { return x.Status == OK && types.IsEmptyReply(x.Form, x.Value) }

// Refused reports whether nothing was done, so that the operation may be retried.
func (x Result) Refused() bool {
	switch x.Status {
	case NoReplicas, ClusterDown, TryAgain, Loading:
		return true
	}
	return false
}

// Found reports whether the reply is not null.
func (x Result) Found() bool { return x.Form != types.Null }
