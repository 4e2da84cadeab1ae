package sim

import (
	"strings"
	"testing"

	"shoal/ring"
)

// Machines with the same command line bootstrap one cluster, whatever faults occur meanwhile.
func TestBootstrapFormsOneCluster(t *testing.T) {
	if *oneSeed >= 0 {
		bootstrapSeed(t, uint64(*oneSeed))
		return
	}
	for seed := range uint64(*seeds / 4) {
		if f := runBootstrap(*fromSeed+seed, nil); f != nil {
			bootstrapSeed(t, f.seed)
			return
		}
	}
}

// n0 has created the map of a cluster, and is the only node that has it. n2 follows n1 in its round, and then gets that
// map. n0 loses its data directory, restarts empty, and follows n1 in the same round. Although all others have followed
// n1, it must not bootstrap a cluster.
func TestAFollowerMayHaveBecomeAMember(t *testing.T) { followerJoinedMeanwhile(t) }

func followerJoinedMeanwhile(t testing.TB) {
	node := func(i int) *ring.Bootstrap {
		name := string(rune('a' + i))
		return ring.NewBootstrap(ring.Member{ID: ring.NodeID(i), Name: name, Client: name + ":1", Peer: name + ":2"},
			3, 0)
	}
	asks, follows, emptied := node(1), node(2), node(3)
	emptied.Answer(0, follows.StartRound(0)) // so that all know that they are listed
	asks.Answer(0, follows.StartRound(0))
	message := asks.StartRound(0)
	asks.RecordAnswer(follows.Answer(0, message))
	// Here the follower accepts the map of n0, because it has made no promise since it asked for it.
	asks.RecordAnswer(emptied.Answer(0, message))
	if members := endRound(asks); members != nil {
		t.Fatalf("a second cluster is bootstrapped, of %d nodes", len(members))
	}
}

func bootstrapSeed(t testing.TB, seed uint64) {
	var trace []string
	f := runBootstrap(seed, func(line string) { trace = append(trace, line) })
	if f == nil {
		t.Logf("seed %d holds", seed)
		return
	}
	trace = trace[max(0, len(trace)-80):]
	t.Fatalf("%s\nreplay: go test ./test/sim -run TestBootstrap -seed=%d\n%s", f.what, seed, strings.Join(trace, "\n"))
}
