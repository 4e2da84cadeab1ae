package coord

import (
	"testing"

	"shoal/internal/wire"
)

// Two owners hold the row, which was enough for R=2. After R is raised, no read shows it before the third has it, even
// once the first owner has a lease again.
func TestRaisingRForgetsWhichRowsWereConfirmed(t *testing.T) {
	x := newLeasing(t)
	x.held[[2]int{a, c}] = true
	x.expect(x.do(a, plainSet("on two")), wire.OK)
	x.machines[a].SetQuorums(3, 2)
	leases := &x.machines[a].Leases
	if leases.Hold(0) {
		t.Fatal("a lease outlived the quorums that it was granted under")
	}
	for _, l := range leases.of(0) {
		l.until = x.now + leaseTime
	}
	if !leases.Hold(0) {
		t.Fatal("the test did not restore the lease")
	}
	if id := x.begin(a, op("get")); x.done[id].Found() {
		t.Fatalf("R=3 showed %q, which only two owners hold", x.done[id].Value)
	}
}

func TestAWriteUnderWayKeepsItsQuorum(t *testing.T) {
	x := newCluster(t)
	x.machines[a].SetQuorums(2, 3)
	x.held[[2]int{a, c}] = true
	waiting := x.begin(a, plainSet("needs three"))
	x.machines[a].SetQuorums(2, 2)
	x.expect(x.do(a, plainSet("needs two")), wire.OK)
	if _, done := x.done[waiting]; done {
		t.Fatal("a write that began under W=3 ended with two copies")
	}
	x.machines[a].Step(x.now, x.ids[c], []wire.Message{{Kind: wire.MsgAck, ID: x.machines[a].ops.first().id}})
	x.settle()
	if r, done := x.done[waiting]; !done || r.Status != wire.OK {
		t.Fatalf("with three copies: %+v, done %v", r, done)
	}
}
