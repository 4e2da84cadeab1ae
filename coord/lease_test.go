package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// syncedAll reports that every incremental sync has just completed.
type syncedAll struct{ now *int64 }

func (x syncedAll) Complete(ring.Partition, ring.NodeID) int64          { return *x.now + 1 }
func (x syncedAll) DurableAt(ring.Partition, ring.NodeID) *causal.Clock { return nil }
func (x syncedAll) Hurry(int64, ring.Partition, ring.NodeID)            {}

const leaseTime = 150

// newLeasing returns a cluster whose first owner uses read leases.
func newLeasing(t *testing.T) *cluster {
	x := newCluster(t)
	for i, m := range x.machines {
		m.cfg.Lease, m.cfg.LeaseFrom, m.cfg.LeaseKeys, m.cfg.Others = leaseTime, 1, 8, syncedAll{&x.now}
		m.Uptime = x.now
		m.Install(x.now, m.ring)
		x.stores[i].took = m.Stored
	}
	x.pass(leaseTime)
	x.do(a, plainSet("v"))
	for range 2 { // the first requests grants, the second learns who holds the row
		x.do(a, op("get"))
	}
	return x
}

// pass lets time pass for leases, too.
func (x *cluster) pass(ms int64) {
	for _, m := range x.machines {
		m.Uptime = x.now + ms
	}
	x.wait(ms)
}

func TestTheFirstOwnerAnswersAlone(t *testing.T) {
	x := newLeasing(t)
	x.sent = 0
	if r := x.do(a, op("get")); string(r.Value) != "v" || x.sent != 0 {
		t.Fatalf("%q after %d messages", r.Value, x.sent)
	}
	x.expect(x.do(a, op("append", "w")), wire.OK)
	if x.sent > 3 { // two copies, of which one is acknowledged
		t.Fatalf("%d messages for an APPEND", x.sent)
	}
	x.sent = 0
	if r := x.do(a, op("get")); string(r.Value) != "vw" || x.sent != 0 {
		t.Fatalf("%q after %d messages", r.Value, x.sent)
	}
	x.pass(leaseTime) // the lease was not renewed
	x.sent = 0
	x.do(a, op("get"))
	if x.sent < 2 {
		t.Fatal("answered alone after the lease")
	}
}

func TestAPopOfALargeListReadsNobodyFirst(t *testing.T) {
	x := newLeasing(t)
	for _, s := range x.stores {
		s.largeFrom = 1
	}
	x.do(a, op("del"))
	x.do(a, op("rpush", "1", "2", "3"))
	before := x.machines[a].Stats.ReadFirst
	if r := x.do(a, op("lpop")); string(r.Value) != "1" || x.machines[a].Stats.ReadFirst != before {
		t.Fatalf("%+v after %d reads", r, x.machines[a].Stats.ReadFirst-before)
	}
	x.pass(leaseTime)
	if r := x.do(a, op("lpop")); string(r.Value) != "2" || x.machines[a].Stats.ReadFirst == before {
		t.Fatalf("%+v without a lease and without a read", r)
	}
}

// A row that only its coordinator holds is not returned under a lease.
func TestARowThatOnlyItsCoordinatorHoldsIsConfirmedFirst(t *testing.T) {
	x := newLeasing(t)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	x.begin(a, plainSet("alone"))
	if id := x.begin(a, op("get")); x.done[id].Found() {
		t.Fatalf("shown: %q", x.done[id].Value)
	}
}

// A node that shuts down cleanly gives up its leases, so no write waits for them.
func TestACleanShutdownGivesUpItsLeases(t *testing.T) {
	x := newLeasing(t)
	x.machines[a].Leases.Resign()
	x.settle()
	x.down(a)
	x.expect(x.do(b, plainSet("newer")), wire.OK)
}

// A coordinator that has disappeared may still answer reads, so no owner reveals a newer write until its lease has
// expired.
func TestAWriteWaitsForTheEndOfAGrant(t *testing.T) {
	x := newLeasing(t)
	x.machines[b].Down(x.now, x.ids[a])
	x.machines[c].Down(x.now, x.ids[a])
	x.held[[2]int{b, a}], x.held[[2]int{c, a}] = true, true
	x.machines[b].View.lost, x.machines[c].View.lost = map[ring.NodeID]int64{}, map[ring.NodeID]int64{}
	set := x.begin(b, plainSet("newer"))
	get := x.begin(c, op("get"))
	if r := x.do(a, op("get")); string(r.Value) != "v" {
		t.Fatalf("a answers %q", r.Value)
	}
	if len(x.done[set].Value) > 0 || x.done[get].Found() {
		t.Fatal("told while the first owner answers alone")
	}
	if _, done := x.done[set]; done {
		t.Fatal("acknowledged while the first owner answers alone")
	}
	x.pass(leaseTime)
	x.wait(1)
	x.ends(set, wire.OK)
	if string(x.done[get].Value) != "newer" && string(x.done[get].Value) != "v" {
		t.Fatalf("then %+v", x.done[get])
	}
	if x.machines[a].Leases.Hold(0) {
		t.Fatal("the lease lasts longer than the promise")
	}
}

// After a foreign write an owner withholds its replies, but it may reveal writes that the first owner itself has sent.
func TestWritesOfTheFirstOwnerAreRevealedAtOnce(t *testing.T) {
	x := newLeasing(t)
	x.machines[b].Stored(0, []byte("other"), []causal.Dot{{Actor: 7, Seq: 1}})
	if !x.machines[b].Grants.Quiet(0, false) {
		t.Fatal("nobody is quiet")
	}
	x.expect(x.do(b, op("incr")), wire.Failed)
	x.expect(x.do(b, plainSet("newer")), wire.OK)
}

// The first owner wrote something that only a hint holds, and lost it in a crash.
func TestWritesOfTheFirstOwnersEarlierBootAreForeign(t *testing.T) {
	for _, booted := range []bool{false, true} {
		x := newLeasing(t)
		m := x.machines[b]
		if booted {
			m.Grants.Connected(x.ids[a], 99)
		}
		m.Stored(0, []byte("k"), []causal.Dot{{Actor: newActor(a), Seq: 9}})
		if quiet := m.Grants.Quiet(0, false); quiet != booted {
			t.Errorf("another boot: %v, quiet: %v", booted, quiet)
		}
	}
}

// A ring map changes the first owner, and the old one has not received it. Its grantors withhold newer writes, even
// from the new first owner.
func TestAGrantOutlivesTheMap(t *testing.T) {
	x := newLeasing(t)
	next := *x.machines[a].ring
	next.Epoch++
	next.Owners = [][]ring.NodeID{{x.ids[b], x.ids[a], x.ids[c]}}
	for _, at := range []int{b, c} {
		x.held[[2]int{at, a}], x.held[[2]int{a, at}] = true, true
		x.machines[at].Install(x.now, &next)
	}
	set := x.begin(b, plainSet("newer"))
	if _, done := x.done[set]; done || !x.machines[a].Leases.Hold(0) {
		t.Fatal("acknowledged while the old first owner answers alone")
	}
	x.pass(leaseTime)
	x.wait(1)
	x.ends(set, wire.OK)
	if x.machines[a].Leases.Hold(0) {
		t.Fatal("the lease lasts longer than the promise")
	}
}

// An owner can fall out of sync without disconnecting, in a full sync, so its grant remains. The lease then does not
// show that it will refuse to vote.
func TestAGroupUnderALeaseIsRefusedWithoutVoters(t *testing.T) {
	x := newLeasing(t)
	x.down(c)
	x.inSync[b] = false
	x.machines[a].cfg.PeerCannotVote = func(ring.Partition) bool { return true }
	if !x.machines[a].Leases.Hold(0) {
		t.Fatal("the first owner has no lease")
	}
	id := x.begin(a, groupOp(nil, "setnx {k}a one", "setnx {k}b one"))
	x.wait(2000)
	x.ends(id, wire.NoReplicas)
	x.inSync[b] = true
	x.group(a, "nil nil", "get {k}a", "get {k}b")
}
