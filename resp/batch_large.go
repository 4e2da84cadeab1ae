package resp

import (
	"shoal/internal/types"
	"shoal/resp/plan"
)

// chunkedFrom is the number of keys from which a command runs in chunks, so that it does not hold an operation and a
// result for every key at once.
const chunkedFrom = batchOps + 1

// listBytesPerKey is the memory that a joinedReply holds for each key, without the value.
const listBytesPerKey = 32

// runInChunks executes and answers a command with many keys. The batcher must be empty.
func (v *batcher) runInChunks(session plan.Session, cmd *Command, p *types.Plan) {
	t, kept, errText := joinedReply{join: cmd.Data.Join}, 0, ""
	if t.join == types.List {
		kept = p.Len() * listBytesPerKey
	}
	for next, begun := 0, false; next < p.Len() && errText == "" && v.w.Err() == nil; begun = true {
		for ; next < p.Len(); next++ {
			v.add(session.Op(p, next), t.join)
			if i := len(v.ops) - 1; !v.take(i, false) {
				v.truncate(i)
				break
			}
		}
		if errText = v.admitChunk(kept, begun); errText == "" {
			v.runChunk(kept, &t)
			errText = v.checkReplySize(cmd)
		}
		v.discardChunk()
	}
	v.replyBytes = 0
	v.client.openWriter()
	v.writeReply(&pending{cmd: cmd, err: errText}, &t)
}

// admitChunk reserves memory for the next chunk. A write that has begun continues regardless, because the client could
// not tell which keys were written.
func (v *batcher) admitChunk(kept int, begun bool) (errText string) {
	v.memory.batch = kept + v.expectedMemory()
	if v.ops[0].Code.Write() && begun {
		v.memory.settle()
	} else if !v.client.reserveMemory() {
		return errClientMemory
	}
	return ""
}

func (v *batcher) runChunk(kept int, t *joinedReply) {
	v.run(len(v.ops))
	v.memory.batch += kept // account has charged the rest
	v.memory.settle()
	for i := range v.res {
		t.add(&v.res[i])
	}
}

// discardChunk removes the operations of a finished chunk.
func (v *batcher) discardChunk() {
	clear(v.ops)
	clear(v.res)
	v.ops, v.res, v.done = v.ops[:0], v.res[:0], 0
	v.merger.Reset()
	v.resetOpenBatch()
}
