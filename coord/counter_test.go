package coord

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// An increment need not know what others have added: it takes as many messages as a SET, through any node.
func TestAnIncrementCostsWhatASetDoes(t *testing.T) {
	for at := range 4 {
		x := newCluster(t)
		x.do(a, plainSet("5"))
		x.sent = 0
		x.expect(x.do(at, plainSet("6")), wire.OK)
		set := x.sent
		x.sent = 0
		r := x.do(at, op("incrby", "4"))
		x.expect(r, wire.OK)
		if x.sent != set || r.Int != 10 {
			t.Errorf("at %d: %d messages instead of %d, answer %d", at, x.sent, set, r.Int)
		}
		if r := x.do(c, op("get")); string(r.Value) != "10" {
			t.Errorf("at %d: then GET answers %q", at, r.Value)
		}
	}
}

// One owner alone cannot say that a key holds no number, because its row may be stale.
func TestARefusedIncrementHasAskedAQuorum(t *testing.T) {
	x := newCluster(t)
	x.do(a, plainSet("text"))
	before := x.machines[a].Stats.ReadFirst
	if r := x.do(a, op("incr")); r.Form != types.Error || x.machines[a].Stats.ReadFirst != before+1 {
		t.Errorf("%+v after %d quorum reads", r, x.machines[a].Stats.ReadFirst-before)
	}
}
