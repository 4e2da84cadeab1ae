package admin

import (
	"fmt"
	"slices"

	"shoal/ring"
)

// canceller runs RING CANCEL. It competes with the proposals that end a removal, so a map with nothing left to cancel
// does not show that it has succeeded.
type canceller struct {
	leaving []ring.Member // when the command arrived
}

func newCanceller(m *ring.Map) canceller {
	stays := func(x ring.Member) bool { return x.State != ring.Leaving }
	return canceller{leaving: slices.DeleteFunc(slices.Clone(m.Members), stays)}
}

// plan cancels what it can before it reports a failure.
func (c canceller) plan(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
	if left := c.left(m); len(left) > 0 && !m.Cancellable() {
		return nil, fmt.Errorf("it was too late to keep %s in the cluster, but nothing else is moving or leaving now: "+
			"a node that has left can join again with an empty data directory", Names(left))
	}
	return m.Cancelled(), nil
}

// done may need several maps, because each cancels one leave.
func (c canceller) done(m *ring.Map) bool { return !m.Cancellable() && len(c.left(m)) == 0 }

// left returns the leaving members that a map no longer lists.
func (c canceller) left(m *ring.Map) []ring.Member {
	listed := func(x ring.Member) bool {
		_, ok := m.Member(x.ID)
		return ok
	}
	return slices.DeleteFunc(slices.Clone(c.leaving), listed)
}
