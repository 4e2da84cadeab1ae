package antientropy

import (
	"fmt"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

func TestRoomFollowsTheWritesSinceThePreviousAnswer(t *testing.T) {
	var x Inflow
	var clock causal.Clock
	seq := uint64(0)
	for _, step := range []struct{ writes, want int }{{100, 0}, {30, 60}, {0, 0}, {maxInflowItems, maxInflowItems}} {
		for range step.writes {
			seq++
			clock.Add(causal.Dot{Actor: 1, Seq: seq})
		}
		if got := x.Room(2, 0, &clock); got != step.want {
			t.Errorf("after %d writes the room is %d instead of %d", step.writes, got, step.want)
		}
	}
}

// No time passes here, so the learner must ask again without waiting for its next periodic sync.
func TestALearnerSyncsAgainAfterSeveralAnswers(t *testing.T) {
	x := newOwners(t, 2, 2, true, func(c *Config) { c.MaxEntries = 3 })
	next := *x.syncers[0].ring
	next.Epoch++
	next.Owners, next.Next = [][]ring.NodeID{x.ids[:1]}, [][]ring.NodeID{x.ids}
	x.stores[1].replica.Syncing, x.stores[1].replica.Learner = true, causal.LearnerReady
	for _, m := range x.syncers {
		m.Install(x.now, &next, func(ring.Partition) bool { return true })
	}
	for i := range 10 {
		x.stores[0].write(fmt.Sprint("k", i))
	}
	x.connect(0, 1)
	x.settle()
	if !x.syncers[1].NearlyCaughtUp(0, x.ids[0]) {
		t.Fatalf("not caught up with %d of 10 rows", len(x.stores[1].rows))
	}
}

func TestARetiredReplicaIsNotComparedWithAnOwnerFarAhead(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	x.fill(20)
	next := *x.comparers[0].ring
	next.Epoch++
	next.Owners = [][]ring.NodeID{x.ids[:2]}
	x.stores[2].replica.Syncing, x.stores[2].replica.Learner = true, causal.LearnerRetired
	var ahead causal.Clock
	for seq := range uint64(outrunAfter + 1) {
		ahead.Add(causal.Dot{Actor: 99, Seq: seq + 1})
	}
	c := x.comparers[2]
	c.DurableAt = func(_ ring.Partition, peer ring.NodeID) *causal.Clock {
		if peer == x.ids[0] {
			return &ahead
		}
		return &x.stores[1].replica.Clock
	}
	for _, c := range x.comparers {
		c.Install(x.now, &next)
	}
	if !c.Compared(0, x.ids[0]) || c.Compared(0, x.ids[1]) {
		t.Fatal("only the owner that is far ahead counts as compared at once")
	}
	x.pass(5000)
	if !c.Compared(0, x.ids[1]) || c.Stats.Exchanges != 1 {
		t.Fatalf("%d exchanges instead of one", c.Stats.Exchanges)
	}
}
