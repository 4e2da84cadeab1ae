package types

import (
	"slices"

	"shoal/internal/causal"
)

// Renew is the second attempt of a command that Renews, on a Row that has been merged with a quorum's state. set holds
// the elements that the command writes, at least one and all of one kind. newest is the newest dot of the first
// attempt.
//
// An element is rewritten only if the first attempt's value has a sibling, and the new version replaces both. Other
// elements are left alone: another client may have removed or incremented them since, and rerunning the command would
// undo that.
//
// Renew returns false, and writes nothing, if it cannot resolve a conflict: the first value was replaced by a write
// that had not seen the sibling either, or it is concurrent with a visible value of another type. It produces no reply
// and no event; those of the first attempt apply.
func (c *Call) Renew(set []causal.Version, newest causal.Dot) (ok bool) {
	c.begin(false)
	// The first attempt replaced what its coordinator had written of these elements before.
	first := func(d causal.Dot) bool { return d.Actor == newest.Actor && d.Seq <= newest.Seq }
	e, shown := c.open(set[0].Kind)
	for i, dots := range c.Row.LiveDots(set, c.Now) {
		switch stands := slices.ContainsFunc(dots, first); {
		case stands && !shown, !stands && len(dots) > 1:
			return false
		case len(dots) > 1:
			name, value := set[i].Element()
			timedFields{e}.putUntil(name, value, set[i].OwnFieldDeadline())
		}
	}
	if shown && e.changed {
		e.close()
		finishWrite(c)
	}
	return true
}
