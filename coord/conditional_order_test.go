package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A large proposal is overtaken by the coordinator's next write to one of its keys. That is not a lost vote.
func TestAVoteOvertakenByItsCoordinatorsNextWriteIsWon(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, c}] = true
	x.machines[a].Exec(x.now, 1000, []wire.Op{groupOp(nil, "setnx {k}a 1", "set {k}b large")})
	var proposal []wire.Message
	for proposal == nil { // the read barrier comes first
		for _, from := range []int{a, b} {
			boxes := x.machines[from].Effects().Peers
			var out []wire.Message
			for _, box := range boxes {
				if box.To == x.ids[a+b-from] {
					out = lasting(box.Items)
				}
			}
			x.machines[from].Reset()
			if len(out) > 0 && out[0].Kind == wire.MsgWriteAll {
				proposal = out
			} else {
				x.machines[a+b-from].Step(x.now, x.ids[from], out)
			}
		}
		x.now++
		x.machines[a].Tick(x.now)
		if _, ended := x.done[1000]; ended || x.machines[a].Pending() == 0 {
			t.Fatal("the transaction ended without a proposal")
		}
	}
	next := plainSet("2")
	next.Key = []byte("{k}a")
	x.expect(x.do(a, next), wire.OK)
	x.machines[b].Step(x.now, x.ids[a], proposal)
	x.wait(20)
	x.ends(1000, wire.OK)
	for _, key := range []string{"{k}a", "{k}b"} {
		if !causal.Same(x.stores[a].rows[key], x.stores[b].rows[key]) {
			t.Errorf("A and B differ in %s", key)
		}
	}
}

func TestOnlyTheProposersOwnWritesContinueAProposal(t *testing.T) {
	const proposer, other = 1, 2
	vector := func(own, foreign uint64) causal.Vector {
		return causal.Vector{{Actor: proposer, Seq: own}, {Actor: other, Seq: foreign}}
	}
	for _, c := range []struct {
		row  causal.Vector
		want bool
	}{{vector(11, 5), true}, {vector(10, 5), false}, {vector(11, 6), false}, {vector(11, 4), false}} {
		if got := continues(c.row, vector(10, 5), proposer); got != c.want {
			t.Errorf("row %v: got %v", c.row, got)
		}
	}
}
