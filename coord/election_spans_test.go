package coord

import (
	"slices"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// Each executor of a peer sends its own ballots. Reviewing all seats for each would stall a node with one.
func TestABallotReviewsOnlyTheSeatsOfItsConnection(t *testing.T) {
	const q, peer = 16, 2
	var reviewed []ring.Partition
	m := New(Config{Self: 1, R: 1, W: 1, Timeout: 1000}, newMemory(newActor(0)), func(p ring.Partition) bool {
		reviewed = append(reviewed, p)
		return false
	})
	m.Install(0, ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 2, q, member(1), member(peer)))
	m.Levels.Set(peer, ring.LatestLevel)
	m.Spans.Set(peer, 4)
	m.Up(peer)

	votes := make(wire.Ballot, q)
	votes[5] = peer
	reviewed = nil
	m.Step(0, peer, []wire.Message{{Kind: wire.MsgBallot, ID: 1, Span: ring.SpanAt(1, 4), Blob: votes.Encode()}})
	if want := []ring.Partition{4, 5, 6, 7}; !slices.Equal(reviewed, want) {
		t.Errorf("the partitions %v are reviewed, want %v", reviewed, want)
	}
	if r := m.Election.seats[5].route; r.kind != routeThere || r.to.node != peer {
		t.Errorf("the route to the candidate is %+v", r)
	}
}

func TestEachPartitionHasTheVoterOfItsSpan(t *testing.T) {
	const q = 32
	voters := []voter{{id: 1}}
	for _, span := range ring.SpanAt(1, 2).Parts(8) {
		voters = append(voters, voter{id: 2, span: span})
	}
	voters = append(voters, voter{id: 3})
	for p := range ring.Partition(q) {
		v := voterFor(voters, 2, p, q)
		if (v != nil) != (p >= q/2) || v != nil && (v.id != 2 || !v.span.Has(p, q)) {
			t.Errorf("partition %d has the voter %+v", p, v)
		}
		if voterFor(voters, 3, p, q) == nil || voterFor(voters, 4, p, q) != nil {
			t.Errorf("partition %d has the wrong voters of undivided peers", p)
		}
	}
}
