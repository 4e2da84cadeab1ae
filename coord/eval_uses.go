package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
)

// Uses is what this node remembers of the use of keys, so that it can evict those which are needed least.
type Uses interface {
	Of(ref wire.Ref) types.Use
	Set(ref wire.Ref, u types.Use)
	// Overlook says whether rows that are looked at from now on are not used by that.
	Overlook(bool)
}

// Remembers tells the machine of the uses. nil: none are remembered.
func (e *Evaluator) Remembers(u Uses) { e.uses = u }

// setUse lets a key begin with the use that its command says. To look at the key's row for the copies is a use, too, so
// it is said once more when they are made.
func (e *Evaluator) setUse(op *wire.Op) {
	if e.uses == nil {
		return
	}
	if u := op.Code.UseSaid(op.Args); u.By != types.Unused {
		e.uses.Set(op.Ref(), u)
	}
}
