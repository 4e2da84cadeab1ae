package runner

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

// IsNoUse reports whether a read is left out of the usage: it asks only about the key, or NO-TOUCH is set.
func IsNoUse(op *wire.Op) bool { return op.NoTouch || op.Code.Peeks() }

// InitialUse returns the usage that a command gives its key, as RESTORE can. ok is false if there is none to record.
func (r *Runner) InitialUse(op *wire.Op) (u types.Use, ok bool) {
	if r.Uses == nil {
		return u, false
	}
	u = op.Code.RestoredUse(op.Args)
	return u, u.By != types.Unused
}
