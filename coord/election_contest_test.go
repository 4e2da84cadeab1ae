package coord

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// A node may hear that a coordinator has withdrawn before it hears that the successor runs. Without a route, its
// transactions would go on without their locks.
func TestANonOwnerWaitsForACandidacyThatIsOnItsWay(t *testing.T) {
	routeWith := func(votes ...ring.NodeID) route {
		c := contest{self: 4, owners: []ring.NodeID{1, 2, 3}, q: 1}
		for i, vote := range votes {
			c.voters = append(c.voters, voter{id: c.owners[i], votes: wire.Ballot{vote}})
		}
		return c.route(0, false, false)
	}
	if r := routeWith(2, 1, 2); r.kind != routeWait {
		t.Errorf("while the owners vote for nodes that do not run, the route is %+v", r)
	}
	if r := routeWith(1, 1, 2); r.kind != routeThere || r.to.node != 1 {
		t.Errorf("once the successor runs, the route is %+v", r)
	}
	if r := routeWith(0, 0, 0); r.kind != routeNone {
		t.Errorf("without a vote, the route is %+v", r)
	}
}
