package ring

import (
	"strings"
	"testing"
)

// lead runs two rounds of a node that all others follow. Each node asks for one of the values of N, the leader for the
// first.
func lead(asked ...int) (f *Bootstrap, members []Member, waits string) {
	f = NewBootstrap(member(1, "", 1), len(asked), asked[0])
	for range 2 {
		f.RecordAnswer(f.StartRound(0))
		for i, n := range asked[1:] {
			f.RecordAnswer(BootstrapMessage{Member: member(NodeID(i+2), "", 1), N: n, Follows: 1})
		}
		members, waits = f.EndRound()
	}
	return f, members, waits
}

func TestFoundersThatDisagreeOnNWait(t *testing.T) {
	for _, asked := range [][]int{{2, 0, 5}, {0, 2, 5}, {0, 0, MaxN + 1}, {0, 0, -1}} {
		if _, members, waits := lead(asked...); members != nil || !strings.Contains(waits, "--n") {
			t.Errorf("%v: %d founders, %q", asked, len(members), waits)
		}
	}
}

func TestFoundersUseTheNThatAnyAsksFor(t *testing.T) {
	for want, asked := range map[int][]int{0: {0, 0, 0}, 1: {1, 0, 0}, 2: {0, 2, 2}, 5: {0, 0, 5}} {
		if f, members, waits := lead(asked...); len(members) != len(asked) || f.N() != want {
			t.Errorf("%v: N=%d with %d founders, %q", asked, f.N(), len(members), waits)
		}
	}
}
