package plan

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Session is the state of a client that affects the operations of its commands.
type Session struct {
	DB       int             // the selected database
	Strong   bool            // that database is strong
	ReadOnly bool            // the client has sent READONLY: any owner may answer reads
	Settings *types.Settings // of this node; nil for the defaults
}

// DatabaseIsUnit reports whether one operation can use any keys of the selected database. Only a merging database 0 is
// spread over many coordinators.
func (s Session) DatabaseIsUnit() bool { return s.DB > 0 || s.Strong }

// Key returns the name under which a key of the selected database is stored.
func (s Session) Key(key []byte) []byte { return ring.InDatabase(s.DB, key) }

// Plan splits a call of a data command into steps, each of which Op turns into an operation.
func (s Session) Plan(cmd *types.Command, call [][]byte) (p types.Plan, errText string) {
	return cmd.Plan(call, s.Settings)
}

// Op returns the operation for step i of a plan. A multi-key command is routed by its first key, or by its name if it
// has no key.
func (s Session) Op(p *types.Plan, i int) wire.Op {
	key, args := p.Step(i)
	if p.Command.Across != nil {
		key = p.Call[0]
		if keys := p.Command.Keys.Of(p.Call); len(keys) > 0 {
			key = keys[0]
		}
	}
	return s.KeyOp(p.Command.Code, key, args)
}

// KeyOp returns an operation on a key of the selected database.
func (s Session) KeyOp(code types.Code, key []byte, args [][]byte) wire.Op {
	return wire.Op{Code: code, Key: s.Key(key), Args: args, ReadOne: s.ReadOnly && !code.Write()}
}

// Atomic returns all steps of a plan as one operation, which requires DatabaseIsUnit. The result holds one reply per
// step, for wire.Result.CutReply.
func (s Session) Atomic(p *types.Plan) wire.Op {
	var g types.Group
	for i := range p.Len() {
		op := s.Op(p, i)
		g.Add(op.Code, op.Key, op.Args)
	}
	first, _ := p.Step(0)
	return s.KeyOp(g.Code, first, g.Args)
}

// OneOperation reports whether a call can be one operation, because its keys are in one slot or DatabaseIsUnit.
func (s Session) OneOperation(cmd *types.Command, call [][]byte) bool {
	if s.copiesToOtherDB(cmd, call) {
		return false
	}
	if s.DatabaseIsUnit() {
		return true
	}
	keys := cmd.Keys.Of(call)
	return !slices.ContainsFunc(keys, func(key []byte) bool { return ring.SlotOf(key) != ring.SlotOf(keys[0]) })
}

// ComputesOtherSlots reports whether a call is expected to read keys in other slots than those of the keys it names.
func (s Session) ComputesOtherSlots(cmd *types.Command, call [][]byte) bool {
	sorts := cmd.Name == "sort" || cmd.Name == "sort_ro"
	return sorts && !s.DatabaseIsUnit() && types.SortLeavesSlot(call[1:])
}

func (s Session) copiesToOtherDB(cmd *types.Command, call [][]byte) bool {
	if len(call) < 5 || cmd.Name != "copy" {
		return false
	}
	_, db, errText := types.CopyOptions(call[1:])
	return errText == "" && db >= 0 && db != s.DB
}
