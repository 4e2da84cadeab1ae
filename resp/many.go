package resp

import (
	"shoal/internal/types"
	"shoal/resp/plan"
)

// manyKeys is the number of keys from which a command is run in pieces, so that a million keys do not take a million
// operations and results at once, but only what their reply needs.
const manyKeys = batchOps + 1

// heldPerKey is what a List takes for each key until it is answered, besides the value, bytes.
const heldPerKey = 32

// runMany executes and answers a command with many keys, after all commands before it.
func (v *Batch) runMany(session plan.Session, cmd *Command, p *types.Plan) {
	v.drain()
	t, kept, errText := tally{join: cmd.Data.Join}, 0, ""
	if t.join == types.List {
		kept = p.Len() * heldPerKey
	}
	for next, begun := 0, false; next < p.Len() && errText == "" && v.conn.w.err == nil; begun = true {
		for ; next < p.Len(); next++ {
			v.add(session.Op(p, next), t.join)
			if i := len(v.ops) - 1; !v.take(i) {
				v.cut(i)
				break
			}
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
