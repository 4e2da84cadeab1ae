package admin

import (
	"errors"
	"fmt"
	"slices"

	"shoal/ring"
)

// canceller runs RING CANCEL. It competes with the proposals that end a removal, so a map with nothing left to cancel
// does not show that it has succeeded.
type canceller struct {
	began   uint64        // the epoch at which the command arrived
	found   bool          // some map had something to cancel
	leaving []ring.Member // in any map that it was planned for
}

var errNothingToCancel = errors.New("there is nothing to cancel: no partition is moving, and no member is leaving")

// plan cancels what it can before it reports a failure. Even with nothing to cancel it proposes one map, because only
// an agreement shows that this node has missed none.
func (c *canceller) plan(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
	for _, x := range m.Members {
		same := func(noted ring.Member) bool { return noted.ID == x.ID }
		if x.State == ring.Leaving && !slices.ContainsFunc(c.leaving, same) {
			c.leaving = append(c.leaving, x)
		}
	}
	switch left := c.left(m); {
	case m.Cancellable():
		c.found = true
	case len(left) > 0:
		return nil, fmt.Errorf("it was too late to keep %s in the cluster, but nothing else is moving or leaving now: "+
			"a node that has left can join again with an empty data directory", Names(left))
	case !c.found && m.Epoch > c.began:
		return nil, errNothingToCancel
	}
	return m.Cancelled(), nil
}

// done may need several maps, because each cancels one leave.
func (c *canceller) done(m *ring.Map) bool {
	return c.found && !m.Cancellable() && len(c.left(m)) == 0
}

// left returns the leaving members that a map no longer lists.
func (c *canceller) left(m *ring.Map) []ring.Member {
	listed := func(x ring.Member) bool {
		_, ok := m.Member(x.ID)
		return ok
	}
	return slices.DeleteFunc(slices.Clone(c.leaving), listed)
}
