package resp

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// A script may touch any key of its slot, so it never shares a batch with a plain command of that slot. Consecutive
// scripts of one slot become one types.Group, which runs them in order. Between slots, plan.Rounds orders them.

// maxGroupedScripts bounds the scripts in one group, which its coordinator runs without serving any other client.
const maxGroupedScripts = 16

// batchableScript reports whether a command calls a script whose slot is known without running it.
func batchableScript(c *Conn, cmd *Command, args [][]byte) bool {
	if cmd.Data == nil || cmd.Data.Help.Group != groupScripting {
		return false
	}
	keys, _ := types.ParseInt(args[2])
	return keys > 0 || c.session().DatabaseIsUnit()
}

// addScript queues a call of a script or function.
func (v *batcher) addScript(s *Server, c *Conn, cmd *Command, args [][]byte) {
	var op wire.Op
	e, errText := resolveScript(s, c, cmd.Data, args)
	if errText == "" {
		op, errText = e.operation(s, c, args)
	}
	if errText == errListsCluster { // it runs by itself, between the commands before and after it
		if v.drainBeforeCommand() {
			c.openWriter()
			s.runHandler(c, cmd, args)
		}
		return
	}
	if errText == "" && len(e.run.Keys) > 1 && !c.session().OneOperation(cmd.Data, args) {
		errText = errCrossSlot
	}
	if errText != "" {
		s.noteScriptError(c, cmd.Data, args, errText)
		v.fail(cmd, errText)
		return
	}
	v.ops = append(v.ops, op)
	p := pending{cmd: cmd, args: args, isScript: true, onlyStores: e.onlyStores()}
	if c.tracker.Load() != nil {
		p.tracked = func(r *wire.Result) *wire.Result { return s.tracking.scriptResult(c, r) }
	}
	v.enqueue(p, len(v.ops)-1)
}

// slotUses says which slots the open batch uses. It is filled only for a batch that has a script and something else.
type slotUses struct {
	bySlot  map[ring.Slot]slotUse
	noted   int  // operations of the batch that are in bySlot
	scripts bool // the batch has a script
}

type slotUse struct {
	first   int // the slot's first operation in the batch
	scripts int // how many of its operations are scripts: all or none
}

// find returns how the operations of a batch use a slot.
func (u *slotUses) find(batch []wire.Op, slot ring.Slot) (_ slotUse, used bool) {
	if u.bySlot == nil {
		u.bySlot = map[ring.Slot]slotUse{}
	}
	for ; u.noted < len(batch); u.noted++ {
		op := &batch[u.noted]
		at := ring.SlotOf(op.Key)
		use, ok := u.bySlot[at]
		if !ok {
			use.first = u.noted
		}
		if op.Code.Spans() {
			use.scripts++
		}
		u.bySlot[at] = use
	}
	use, used := u.bySlot[slot]
	return use, used
}

func (u *slotUses) clear() {
	if u.noted > 0 {
		clear(u.bySlot)
	}
	u.noted, u.scripts = 0, false
}

// takeScript adds the script ops[i] to the open batch. It returns false if that batch must be executed first.
func (v *batcher) takeScript(i int) bool {
	if i > v.done {
		use, used := v.slots.find(v.ops[v.done:i], ring.SlotOf(v.ops[i].Key))
		if !v.fits(i) || used && (use.scripts == 0 || use.scripts >= maxGroupedScripts) {
			return false
		}
		if used {
			v.merger.Chain(i-v.done, use.first)
		}
	}
	v.slots.scripts = true
	return true
}

// followsScript reports whether the open batch has a script in the slot of the plain operation ops[i].
func (v *batcher) followsScript(i int) bool {
	if !v.slots.scripts {
		return false
	}
	use, _ := v.slots.find(v.ops[v.done:i], ring.SlotOf(v.ops[i].Key))
	return use.scripts > 0
}
