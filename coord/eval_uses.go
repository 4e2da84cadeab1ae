package coord

import (
	"shoal/internal/types"
	"shoal/internal/wire"
)

// Uses tracks how keys are used on this node, so that the least needed ones can be evicted.
type Uses interface {
	Of(ref wire.Ref) types.Use
	Set(ref wire.Ref, u types.Use)
	// Overlook sets whether the following lookups are left out of the usage.
	Overlook(bool)
}

// TrackUses sets the usage tracker; nil turns tracking off.
func (e *Evaluator) TrackUses(u Uses) { e.uses = u }

// setUse gives a key the initial usage that its command specifies, as RESTORE can. Reading the row to replicate it
// counts as a use, so this is repeated when the operation finishes.
func (e *Evaluator) setUse(op *wire.Op) {
	if e.uses == nil {
		return
	}
	if u := op.Code.RestoredUse(op.Args); u.By != types.Unused {
		e.uses.Set(op.Ref(), u)
	}
}

// isNoUse reports whether a read is left out of the usage: it asks about the usage, or its client has set NO-TOUCH.
func isNoUse(op *wire.Op) bool { return op.NoTouch || op.Code.ReadsUse() }
