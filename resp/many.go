package resp

import (
	"shoal/internal/types"
)

// manyKeys is the number of keys from which a command is run in pieces, so that a million keys do not take a million
// operations and results at once, but only what their reply needs.
const manyKeys = batchOps + 1

// heldPerKey is what a List takes for each key until it is answered, besides the value, bytes.
const heldPerKey = 32

// runMany runs and answers a command on many keys, after all that was before it. keys are its arguments from the first
// key on.
func (v *Batch) runMany(cmd *Command, keys [][]byte) {
	v.drain()
	t, kept, errText := tally{join: cmd.Data.Join}, 0, ""
	if t.join == types.List {
		kept = len(keys) * heldPerKey
	}
	for begun := false; len(keys) > 0 && errText == "" && v.conn.w.err == nil; begun = true {
		for len(keys) > 0 {
			v.add(cmd.Data, keys[0], keys[1:cmd.KeyStep])
			if i := len(v.ops) - 1; !v.take(i) {
				v.cut(i)
				break
			}
			keys = keys[cmd.KeyStep:]
		}
		if errText = v.admitPiece(kept, begun); errText == "" {
			v.runPiece(kept, &t)
			errText = v.excess(cmd)
		}
		v.drop()
	}
	v.held = 0
	v.conn.openWriter()
	v.answerOne(&pending{cmd: cmd, err: errText}, &t)
}

// admitPiece asks the budget for the next piece. Writes that have begun go on: the client could not tell what was
// written.
func (v *Batch) admitPiece(kept int, begun bool) (errText string) {
	c := v.conn
	c.held.batch = kept + v.expected()
	if v.ops[0].Code.Write() && begun {
		c.settle()
	} else if !c.mayHold(budgetWait) {
		return errClientMemory
	}
	return ""
}

func (v *Batch) runPiece(kept int, t *tally) {
	v.run(len(v.ops))
	v.conn.held.batch += kept // learn has counted the rest
	v.conn.settle()
	for i := range v.res {
		t.add(&v.res[i])
	}
}

// drop forgets the piece.
func (v *Batch) drop() {
	clear(v.ops)
	clear(v.res)
	v.ops, v.res, v.followers, v.done = v.ops[:0], v.res[:0], v.followers[:0], 0
	v.emptied()
}
