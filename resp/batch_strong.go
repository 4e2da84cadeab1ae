package resp

import (
	"bytes"

	"shoal/internal/types"
	"shoal/resp/plan"
)

// A strong database runs the operations of a batch in order, and each batch costs it a round of fsyncs. So there, every
// command that is one operation joins the batch, whatever keys it uses.

// addInOrder queues a command on several keys of a strong database. It returns false for any other command.
func (v *batcher) addInOrder(session plan.Session, cmd *Command, args [][]byte) bool {
	switch data := cmd.Data; {
	case data == nil || data.Wait != nil || data.Help.Group == groupScripting:
		return false
	case data.Across != nil && session.OneOperation(data, args):
		v.addCommand(session, cmd, args)
		return true
	case data.Across != nil || !hasSeveralSteps(cmd, args):
		return false
	}
	p, errText := session.Plan(cmd.Data, args)
	if errText != "" {
		v.fail(cmd, errText)
		return true
	}
	v.ops = append(v.ops, session.Atomic(&p))
	v.enqueue(pending{cmd: cmd, args: args, grouped: p.Len()}, len(v.ops)-1)
	return true
}

// takeInOrder is take for a strong database. It chains only consecutive commands on one key, which keeps the order.
func (v *batcher) takeInOrder(i int) bool {
	op, at := &v.ops[i], i-v.done
	if at > 0 && !v.fits(i) {
		return false
	}
	if at > 0 && bytes.Equal(op.Key, v.ops[i-1].Key) && canChain(op.Code) && canChain(v.ops[i-1].Code) {
		v.merger.Chain(at, v.runStart)
	} else {
		v.runStart = at
	}
	v.bytes += op.Size() + len(op.Args) // the batch is one message, which limits the number of arguments too
	if plan.ReturnsValue(op) {
		v.reads++
	}
	return true
}

func canChain(code types.Code) bool { return !code.Spans() && code.Command().Flags&types.Dots == 0 }
