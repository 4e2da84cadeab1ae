package coord

import (
	"bytes"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// sharedReads holds the reads that began in this tick, by key hash. Later reads of the key in the same tick share the
// first one's read round: its requests have not left yet, so the answers are newer than all of them. A read from a
// later tick must not join, because it could miss a write that was acknowledged in between.
type sharedReads map[uint64]*operation

// follower is a local client's read that shares another operation's read round.
type follower struct {
	op     *wire.Op
	origin origin
	result wire.Result // evaluated on the same row as the leader's result
}

// resultAfter is the follower's result, given the leader's. It shares a failed quorum, but not a command's error.
func (f *follower) resultAfter(leader *wire.Result) wire.Result {
	if leader.Status != wire.OK && leader.Form != types.Error {
		return *leader
	}
	return f.result
}

// follow attaches a read to one of this tick, and reports whether it did. row is the current local row.
func (s sharedReads) follow(e *Evaluator, op *wire.Op, o origin, row causal.Row) bool {
	if o.from != 0 || op.ReadOne {
		return false
	}
	p := s[xxhash.Sum64(op.Key)]
	if p == nil || !bytes.Equal(p.op.Key, op.Key) || p.op.Code.Write() || p.op.ReadOne {
		return false
	}
	f := follower{op: op, origin: o}
	switch {
	case p.early && row.Digest() == p.read.digest:
		f.result = e.evalRead(e.wall(), op, row)
	case row.Large():
		return false // the changed row would have to be compared, and sent, once more
	default:
		p.early = false
	}
	p.followers = append(p.followers, f)
	return true
}

// lead lets later reads of this tick follow a local client's read.
func (s sharedReads) lead(p *operation) {
	if p.origin.from == 0 {
		s[xxhash.Sum64(p.op.Key)] = p
	}
}

// leave stops further reads from following an operation.
func (s sharedReads) leave(p *operation) {
	if len(s) == 0 || p.phase == phaseForward || !p.op.Code.Keyed() {
		return
	}
	if h := xxhash.Sum64(p.op.Key); s[h] == p {
		delete(s, h)
	}
}
