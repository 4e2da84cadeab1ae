package antientropy

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// newBusyOwner returns two owners and a retired replica. The first owner has lost a row, and waits in vain for the
// second to answer a comparison, until that times out.
func newBusyOwner(t *testing.T) (x *compareWorld, lost string) {
	x = newCompareWorld(t, 3, func(c *CompareConfig) { c.Every = 0 })
	lost = x.fill(20)[0]
	delete(x.stores[0].rows, lost)
	next := *x.comparers[0].ring
	next.Epoch++
	next.Owners = [][]ring.NodeID{x.ids[:2]}
	x.stores[2].replica.Syncing, x.stores[2].replica.Learner = true, causal.LearnerRetired
	for _, c := range x.comparers {
		c.Install(x.now, &next)
	}
	x.alter = func(from, to int, msg *wire.Message) {
		if from == 1 && to == 0 {
			*msg = wire.Message{}
		}
	}
	x.comparers[0].Repair(x.now, 0)
	return x, lost
}

func TestARetiredReplicaWaitsForABusyOwner(t *testing.T) {
	for _, queued := range []int{0, maxSuspicions} { // from other exchanges
		x, lost := newBusyOwner(t)
		x.pass(10)
		for range queued {
			x.comparers[0].suspicions = append(x.comparers[0].suspicions, suspicion{peer: x.ids[1]})
		}
		for end := x.now + 20_000; !x.comparers[2].Compared(0, x.ids[0]); x.pass(10) {
			if x.now >= end {
				t.Fatalf("%d queued: the retired replica stays forever", queued)
			}
		}
		if x.stores[0].rows[lost].Empty() {
			t.Errorf("%d queued: the retired replica may be deleted, and the owner has not fetched its row", queued)
		}
	}
}

// An owner on a full disk fetches nothing, and may be waiting for the space of a retired replica in turn.
func TestARetiredReplicaDoesNotWaitForAFullOwner(t *testing.T) {
	x, _ := newBusyOwner(t)
	x.stores[0].full = true
	x.pass(2000)
	if !x.comparers[2].Compared(0, x.ids[0]) {
		t.Error("the retired replica stays")
	}
}

// The first owner has written to a heavy collection since the replica retired, and the second has lost it.
func TestARetiredReplicaFetchesNoBusyHeavyCollection(t *testing.T) {
	x := newCompareWorld(t, 3, func(c *CompareConfig) { c.Every, c.HeavyFrom = 0, 1 })
	ref, row := wire.Ref{Slot: slotOf([]byte("k")), Key: []byte("k")}, causal.Row{}
	addField := func(name string, at ...*hashStore) {
		v := causal.Version{
			Dot: x.stores[0].replica.Next(), Kind: causal.KindHash, Payload: causal.ElementPayload([]byte(name), nil),
		}
		row = row.Add(v)
		for _, s := range at {
			s.Put(ref, row, []causal.Dot{v.Dot})
		}
	}
	addField("old", x.stores...)
	addField("new", x.stores[0])
	delete(x.stores[1].rows, "k")
	x.stores[1].replica.Mark([]causal.Dot{x.stores[1].replica.Next()})

	next := *x.comparers[0].ring
	next.Epoch++
	next.Owners = [][]ring.NodeID{x.ids[:2]}
	x.stores[2].replica.Syncing, x.stores[2].replica.Learner = true, causal.LearnerRetired
	x.comparers[2].DurableAt = func(_ ring.Partition, owner ring.NodeID) *causal.Clock {
		return &x.stores[slices.Index(x.ids, owner)].replica.Clock
	}
	for _, c := range x.comparers {
		c.Install(x.now, &next)
	}
	fetched := map[int]bool{}
	x.alter = func(from, to int, msg *wire.Message) {
		fetched[to] = fetched[to] || from == 2 && msg.Kind == wire.MsgFetch
	}
	x.pass(5000)
	if fetched[0] || !fetched[1] || !x.comparers[2].Compared(0, x.ids[0]) {
		t.Errorf("fetched from the owners: %v; compared: %v", fetched, x.comparers[2].Compared(0, x.ids[0]))
	}
}
