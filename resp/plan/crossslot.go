package plan

import (
	"slices"
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// CrossSlot is a write on keys in several slots of database 0, as a sequence of steps. The caller holds exclusive locks
// on the keys, which isolates the steps from other clients. If a lock is lost or a node fails, a command may be applied
// in part, but no data is lost, and the reply is retryable only if nothing was applied.
type CrossSlot interface {
	// Next takes the results of the previous step, or nil at the start, and returns the operations of the next one.
	// They use distinct keys and may run concurrently. When there are none, reply is the command's reply.
	Next(results []wire.Result) (ops []wire.Op, reply wire.Result)
}

// NewCrossSlot returns the steps of a call of MSETNX or MSETEX, or of LMOVE, SMOVE or one of their variants. For other
// commands it returns nil and no error.
func NewCrossSlot(cmd *types.Command, call [][]byte) (steps CrossSlot, errText string) {
	switch cmd.Code {
	case codeSetAllNew:
		if len(call)%2 == 0 {
			return nil, "ERR wrong number of arguments for 'msetnx' command"
		}
		return &setAll{code: cmd.Code, pairs: call[1:], onlyNew: true}, ""
	case codeSetAll:
		x, errText := types.ParseSetAll(call[1:], 1) // only the coordinators need the real time
		if errText != "" {
			return nil, errText
		}
		return &setAll{
			code: cmd.Code, pairs: x.Pairs, options: x.Options, onlyNew: x.OnlyNew(), onlyExisting: x.OnlyExisting(),
		}, ""
	}
	m, errText := types.ParseMove(cmd, call[1:])
	if m == nil {
		return nil, errText
	}
	return &move{Move: *m}, ""
}

var (
	codeSetAll, codeSetAllNew = types.Named("msetex"), types.Named("msetnx")
	codeExists, codeSetLen    = types.Named("exists"), types.Named("scard")
)

func oneOp(code types.Code, key []byte, args ...[]byte) ([]wire.Op, wire.Result) {
	return []wire.Op{{Code: code, Key: key, Args: args}}, wire.Result{}
}

// lastOp is oneOp for the last operation in a slot. It releases the slot's lock without waiting for its quorum.
func lastOp(code types.Code, key []byte, args ...[]byte) ([]wire.Op, wire.Result) {
	return []wire.Op{{Code: code, Key: key, Args: args, Unlock: true}}, wire.Result{}
}

func uncertain(errText string) wire.Result { return wire.Result{Status: wire.Uncertain, Err: errText} }

// moveStep is the operation that a move is waiting for.
type moveStep uint8

const (
	moveStarting moveStep = iota
	moveReading
	moveCheckingType // SMOVE of an absent member still reports a destination of the wrong type
	moveAdding
	moveRemoving
)

// maxRemovals is how often a move tries to remove its element. A later attempt may reach another coordinator.
const maxRemovals = 3

const (
	errDuplicated = "UNCERTAIN the element was added to the destination, but may still be in the source"
	errTaken      = "UNCERTAIN the element was added to the destination, but another client may have taken it too"
)

// move reads an element, adds it to the destination, and removes it from the source only after a quorum has the copy.
// It succeeds only if its own removal takes the element, so no two moves return the same one, even without locks.
type move struct {
	types.Move
	step        moveStep
	value, mark []byte
	removals    int
}

func (m *move) Next(results []wire.Result) ([]wire.Op, wire.Result) {
	if m.step == moveStarting {
		m.step = moveReading
		return oneOp(types.MoveRead, m.Source, m.Origin, m.Member)
	}
	switch r := results[0]; {
	case m.step == moveReading:
		return m.onRead(r)
	case m.step == moveRemoving && r.Status == wire.OK && r.Int == 0:
		return nil, uncertain(errTaken)
	case m.step == moveRemoving && r.Status == wire.OK && m.Add == types.MoveAdd:
		return nil, wire.Result{Form: types.Int, Int: 1}
	case m.step == moveRemoving && r.Status == wire.OK:
		return nil, wire.Result{Form: types.Bulk, Value: m.value}
	case m.step == moveRemoving && m.removals == maxRemovals:
		return nil, uncertain(errDuplicated)
	case m.step != moveRemoving && r.Status != wire.OK:
		return nil, r
	case m.step == moveCheckingType:
		return nil, wire.Result{Form: types.Int}
	}
	m.step = moveRemoving
	m.removals++
	return lastOp(types.MoveRemove, m.Source, m.Origin, m.mark)
}

func (m *move) onRead(r wire.Result) ([]wire.Op, wire.Result) {
	switch {
	case r.Status == wire.Uncertain: // it is routed as a write, but writes nothing
		return nil, wire.Result{Status: wire.TryAgain, Err: "the coordinator of the source key did not answer"}
	case r.Status != wire.OK:
		return nil, r
	case r.Form == types.Null && m.Add == types.MoveAdd:
		return nil, wire.Result{Form: types.Int}
	case r.Form == types.Null:
		return nil, r
	case r.Form == types.Int:
		m.step = moveCheckingType
		return oneOp(codeSetLen, m.Destination)
	}
	var ok bool
	if m.value, m.mark, ok = types.ReadElement(r.Value); !ok {
		return nil, wire.Result{Status: wire.Failed, Err: types.ErrContents}
	}
	m.step = moveAdding
	return lastOp(m.Add, m.Destination, m.value)
}

const errPartlySet = "UNCERTAIN some of the keys may have been set, and others not"

// setAll is MSETNX and MSETEX. It checks the condition on all keys, and then runs the command in each slot, where a
// condition makes it a conditional write. So even without locks, NX overwrites no existing key, XX creates none, and
// two clients with NX that share a key cannot both succeed.
type setAll struct {
	code                  types.Code
	pairs, options        [][]byte
	onlyNew, onlyExisting bool
	checked, written      bool // the step has been started
}

func (s *setAll) Next(results []wire.Result) ([]wire.Op, wire.Result) {
	switch {
	case !s.checked && (s.onlyNew || s.onlyExisting):
		s.checked = true
		return s.checks(), wire.Result{}
	case s.written:
		return nil, joinWrites(results)
	}
	var failure wire.Result
	for _, r := range results {
		if r.Status != wire.OK {
			failure = r
		} else if (r.Int > 0) == s.onlyNew {
			return nil, wire.Result{Form: types.Int}
		}
	}
	if failure.Status != wire.OK {
		return nil, failure
	}
	s.written = true
	return s.writes(), wire.Result{}
}

func (s *setAll) checks() (ops []wire.Op) {
	seen := make(map[string]bool, len(s.pairs)/2)
	for i := 0; i < len(s.pairs); i += 2 {
		if key := s.pairs[i]; !seen[string(key)] {
			seen[string(key)] = true
			ops = append(ops, wire.Op{Code: codeExists, Key: key})
		}
	}
	return ops
}

func (s *setAll) writes() (ops []wire.Op) {
	bySlot := map[ring.Slot]int{}
	for i := 0; i < len(s.pairs); i += 2 {
		slot := ring.SlotOf(s.pairs[i])
		at, found := bySlot[slot]
		if !found {
			at, bySlot[slot] = len(ops), len(ops)
			ops = append(ops, wire.Op{Code: s.code, Key: s.pairs[i], Unlock: true})
		}
		ops[at].Args = append(ops[at].Args, s.pairs[i], s.pairs[i+1])
	}
	if s.code == codeSetAll {
		for i := range ops {
			count := strconv.AppendInt(nil, int64(len(ops[i].Args)/2), 10)
			ops[i].Args = slices.Concat([][]byte{count}, ops[i].Args, s.options)
		}
	}
	return ops
}

// joinWrites returns the reply of MSETNX or MSETEX from the results of its slots.
func joinWrites(results []wire.Result) wire.Result {
	set, unknown, reply := 0, false, wire.Result{Form: types.Int}
	for _, r := range results {
		switch {
		case r.Status == wire.Uncertain:
			unknown = true
		case r.Status != wire.OK:
			reply = r
		case r.Int == 1:
			set++
		}
	}
	switch {
	case set == len(results):
		return wire.Result{Form: types.Int, Int: 1}
	case set > 0 || unknown:
		return uncertain(errPartlySet)
	}
	return reply
}
