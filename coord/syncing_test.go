package coord

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// setFullSync starts or ends a full sync of a replica, and tells the other nodes if told is set.
func (x *cluster) setFullSync(n int, on, told bool) {
	x.stores[n].replica.Syncing = on
	x.inSync[n] = false
	if !told {
		return
	}
	x.notes++
	blob := []byte{0}
	if on {
		blob[0] = 1
	}
	for i, m := range x.machines {
		if i != n {
			m.Step(x.now, x.ids[n], []wire.Message{{Kind: wire.MsgSyncing, ID: x.notes, Blob: blob}})
		}
	}
}

// A replica in a full sync coordinates nothing, answers no read and counts toward no quorum, whether or not the others
// know. No client gets an error while W other owners are up.
func TestASyncingReplicaCountsTowardNoQuorum(t *testing.T) {
	for _, told := range []bool{true, false} {
		for _, syncing := range []int{a, b} {
			x := newCluster(t)
			x.expect(x.do(d, plainSet("old")), wire.OK)
			before := x.stores[syncing].replica.Clock.Clone()
			x.setFullSync(syncing, true, told)
			for at := range x.machines {
				x.expect(x.do(at, plainSet("v")), wire.OK)
				x.expect(x.do(at, vset("s", nil)), wire.OK)
				if r := x.do(at, op("get")); r.Status != wire.OK || !r.Found() {
					t.Fatalf("told %v, syncing %d, at %d: %+v", told, syncing, at, r)
				}
				x.expect(x.do(at, op("del")), wire.OK)
			}
			if after := x.stores[syncing].replica.Clock; !after.Equal(&before) {
				t.Errorf("told %v: owner %d took a write while it is in a full sync", told, syncing)
			}
		}
	}
}

func TestWithTwoSyncingThereAreNoReplicas(t *testing.T) {
	for _, told := range []bool{true, false} {
		x := newCluster(t)
		x.down(d) // no fallback is left for a hint
		x.setFullSync(a, true, told)
		x.setFullSync(b, true, told)
		if r := x.do(c, plainSet("v")); told && r.Status != wire.NoReplicas ||
			!told && r.Status != wire.Uncertain && r.Status != wire.NoReplicas {
			t.Fatalf("told %v: status %d", told, r.Status)
		}
		x.expect(x.do(a, op("get")), wire.OK) // only c is in sync: a sloppy read
	}
}

func TestWithAllSyncingRequestsFail(t *testing.T) {
	for _, told := range []bool{true, false} {
		x := newCluster(t)
		for _, n := range []int{a, b, c} {
			x.setFullSync(n, true, told)
		}
		for at := range x.machines {
			x.expect(x.do(at, op("get")), wire.ClusterDown)
			x.expect(x.do(at, plainSet("v")), wire.NoReplicas)
		}
	}
}

// A report of a full sync lasts as long as the connection, and an older one does not override a newer one.
func TestAPeersReportOfItsFullSyncs(t *testing.T) {
	x := newCluster(t)
	x.setFullSync(a, true, true)
	x.setFullSync(a, false, true)
	x.machines[b].Step(x.now, x.ids[a], []wire.Message{{Kind: wire.MsgSyncing, ID: 1, Blob: []byte{1}}}) // late
	if !x.machines[b].View.reaches(x.ids[a], 0) {
		t.Fatal("an older word counts")
	}
	x.setFullSync(a, true, true)
	if x.machines[b].View.reaches(x.ids[a], 0) || !x.machines[b].View.reaches(x.ids[a], 9) ||
		!x.machines[b].View.reaches(x.ids[c], 0) {
		t.Fatal("which replica is in a full sync?")
	}
	x.machines[b].Down(x.now, x.ids[a])
	x.machines[b].Up(x.ids[a])
	if !x.machines[b].View.reaches(x.ids[a], 0) {
		t.Fatal("a word of the old connection counts in the new one")
	}
}

// A replica that starts a full sync leaves operations that have only read to another owner.
func TestAnOperationUnderWayMovesToAnotherOwner(t *testing.T) {
	for _, code := range []wire.Op{op("get"), vset("w", nil)} {
		x := newCluster(t)
		x.expect(x.do(a, plainSet("v")), wire.OK)
		x.inSync[b] = false
		x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
		x.inSync[a] = true
		if code.Code.Write() { // the first owner reads before it writes
			x.machines[a].View.ReadFirstUnless(func(ring.Partition) bool { return false })
		}
		id := x.begin(a, code)
		if _, done := x.done[id]; done {
			t.Fatal("answered without the others")
		}
		x.inSync[b] = true
		x.setFullSync(a, true, true)
		x.held = map[[2]int]bool{}
		x.machines[a].Down(x.now, x.ids[b]) // whatever makes it look again
		x.machines[a].Up(x.ids[b])
		x.settle()
		x.wait(20)
		if r, done := x.done[id]; !done || r.Status != wire.OK {
			t.Fatalf("%+v, done %v", r, done)
		}
	}
}

// A replica that is not in sync may hold what was deleted and garbage-collected elsewhere, so another owner
// coordinates.
func TestAnOwnerThatIsNotInSyncLeavesCoordinatingToOthers(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	seq := x.stores[a].replica.Seq
	x.inSync[a] = false
	for at := range x.machines {
		x.expect(x.do(at, plainSet("w")), wire.OK)
		x.expect(x.do(at, op("get")), wire.OK)
	}
	if x.stores[a].replica.Seq != seq {
		t.Fatal("it coordinated")
	}
	if x.stores[a].rows["k"].Find(x.stores[b].rows["k"].Versions[0].Dot) == nil {
		t.Fatal("it counts as a copy all the same")
	}
}

// An owner that forwarded a write before its full sync began still stores the row and replies.
func TestAForwardedWriteSurvivesTheStartOfAFullSync(t *testing.T) {
	x := newCluster(t)
	x.token++
	x.machines[b].Exec(x.now, x.token, []wire.Op{plainSet("v")})
	asked := lasting(x.machines[b].Effects().Peers[0].Items)
	x.machines[b].Reset()
	x.machines[a].Step(x.now, x.ids[b], asked)
	x.stores[b].replica.Syncing, x.inSync[b] = true, false
	x.settle()
	if r, done := x.done[x.token]; !done || r.Status != wire.OK || len(x.stores[b].rows["k"].Versions) != 1 {
		t.Fatalf("%+v, %v", r, x.stores[b].rows["k"])
	}
}

func TestAReadOfACorruptRowPassesAnOwnerThatRefusesIt(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.stores[a].corrupted["k"], x.inSync[b] = true, false
	x.machines[a].Exec(x.now, 100, []wire.Op{op("get")})
	x.hand(a, b)
	x.hand(b, a)
	if x.machines[a].Effects().awaitedBy(x.ids[b]) {
		t.Fatal("the read goes back to the owner that has refused it")
	}
	x.settle()
	if r := x.done[100]; string(r.Value) != "v" {
		t.Fatalf("%+v", r)
	}
}
