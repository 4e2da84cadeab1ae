package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// oneReplica is a store that provides only the state of a replica.
type oneReplica struct {
	Store
	replica causal.Replica
}

func (s *oneReplica) Replica(ring.Partition) *causal.Replica { return &s.replica }

// A node that regains a position must sync from the nodes that gave positions up. If it skipped them because its
// retired replica is in sync, it would never be promoted, and the move would never finish.
func TestAReturningOwnerSyncsWithFormerOwners(t *testing.T) {
	for learner, asks := range map[causal.Learner]bool{causal.LearnerRetired: true, causal.NoLearner: false} {
		m := &Syncer{store: &oneReplica{replica: causal.Replica{Learner: learner}}, inSync: []bool{true}}
		if m.shouldAsk(&peerSync{retired: true}) != asks || m.shouldAsk(&peerSync{retired: true, noReplica: true}) {
			t.Errorf("a whole replica that is guest %d: want %v, and no question to who has nothing", learner, asks)
		}
	}
}

func TestALearnerWhoseOwnersAreAllLostIsNear(t *testing.T) {
	here := func(ring.NodeID) bool { return false }
	r, err := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 3, 1, member(1)).Staged(member(2))
	if err == nil {
		r, err = r.PlanState(2, here, ring.Staying)
	}
	if err == nil {
		r, err = r.PlanState(1, here, ring.Lost)
	}
	if err != nil {
		t.Fatal(err)
	}
	s := &oneReplica{replica: causal.Replica{Learner: causal.LearnerReady, Syncing: true}}
	m := New(Config{Self: 2, R: 2, W: 2}, s)
	m.Install(1, r, func(ring.Partition) bool { return false })
	if !r.IsLearner(0, 2) || !m.NearlyCaughtUp(0, 0) {
		t.Errorf("owners %v, wanted %v: nobody takes a place", r.OwnersOf(0), r.NextOf(0))
	}
}

// No answer will come that could mark it, and the lost owner cannot be removed before the replica is in sync.
func TestAReplicaWhoseOtherOwnersAreLostIsInSyncAfterItsFullSync(t *testing.T) {
	here := func(ring.NodeID) bool { return false }
	r, err := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 3, 1, member(1), member(2)).PlanState(1, here, ring.Lost)
	if err != nil {
		t.Fatal(err)
	}
	s := &oneReplica{replica: causal.Replica{Syncing: true}}
	m := New(Config{Self: 2, R: 2, W: 2}, s)
	m.Install(1, r, func(ring.Partition) bool { return false })
	m.Restart(2, 0)
	if m.InSync(0) {
		t.Error("the replica is in sync during its full sync")
	}
	s.replica.Syncing = false
	m.Restart(3, 0)
	if !m.InSync(0) {
		t.Error("the replica is not in sync after its full sync")
	}
}
