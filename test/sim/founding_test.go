package sim

import (
	"strings"
	"testing"

	"shoal/ring"
)

// Machines with one command line found one cluster, whatever happens to them meanwhile.
func TestFoundingsMakeOneCluster(t *testing.T) {
	if *oneSeed >= 0 {
		foundingSeed(t, uint64(*oneSeed))
		return
	}
	for seed := range uint64(*seeds / 4) {
		if f := runFounding(*fromSeed+seed, nil); f != nil {
			foundingSeed(t, f.seed)
			return
		}
	}
}

// n0 has made the map of a cluster, alone so far. n2 has followed n1 in its round, and then got that map; n0 loses its
// folder, comes back with an empty one, and follows n1 in the same round. All others have followed n1, and yet it must
// not found a cluster.
func TestAFollowerMayHaveBecomeAMember(t *testing.T) { foundedMeanwhile(t) }

func foundedMeanwhile(t testing.TB) {
	node := func(i int) *ring.Bootstrap {
		name := string(rune('a' + i))
		return ring.NewBootstrap(ring.Member{ID: ring.NodeID(i), Name: name, Client: name + ":1", Peer: name + ":2"},
			3, 0)
	}
	asks, follows, emptied := node(1), node(2), node(3)
	emptied.Answer(0, follows.StartRound(0)) // so that all know that they are listed
	asks.Answer(0, follows.StartRound(0))
	word := asks.StartRound(0)
	asks.RecordAnswer(follows.Answer(0, word))
	// follows takes the map of n0 here, which counts: it has promised nothing since it asked for it.
	asks.RecordAnswer(emptied.Answer(0, word))
	if founders := endRound(asks); founders != nil {
		t.Fatalf("a second cluster is founded, of %d nodes", len(founders))
	}
}

func foundingSeed(t testing.TB, seed uint64) {
	var trace []string
	f := runFounding(seed, func(line string) { trace = append(trace, line) })
	if f == nil {
		t.Logf("seed %d holds", seed)
		return
	}
	trace = trace[max(0, len(trace)-80):]
	t.Fatalf("%s\nreplay: go test ./test/sim -run TestFoundings -seed=%d\n%s", f.what, seed, strings.Join(trace, "\n"))
}
