package types

import (
	"slices"

	"shoal/internal/causal"
)

// Renew is the second attempt of a command that Renews, on a Row that has taken in what a quorum holds. set are the
// elements that the command writes, all of one kind and at least one; newest is the newest dot of its first attempt.
//
// An element is written again where its first value stands beside another one, and replaces both. The others stay as
// they are: somebody may have removed them or counted on them since, which running the command again would undo.
//
// It reports false, with nothing written, where it cannot end a conflict: the first value was replaced by a write that
// had not seen the other one either, or stands beside a value of another type, which is shown. There is no reply and
// no event: those of the first attempt hold.
func (c *Call) Renew(set []causal.Version, newest causal.Dot) (ok bool) {
	c.begin()
	// The first attempt replaced what its coordinator had written of these elements before.
	first := func(d causal.Dot) bool { return d.Actor == newest.Actor && d.Seq <= newest.Seq }
	e, shown := c.open(set[0].Kind)
	for i, dots := range c.Row.LiveDots(set, c.Now) {
		switch stands := slices.ContainsFunc(dots, first); {
		case stands && !shown, !stands && len(dots) > 1:
			return false
		case len(dots) > 1:
			e.put(set[i].Element())
		}
	}
	if shown && e.changed {
		e.close()
		c.keepEnding()
	}
	return true
}
