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

// heavyRetirement is a partition with one heavy collection. Its third replica retires.
type heavyRetirement struct {
	*compareWorld
	row      causal.Row
	reported [2]causal.Clock // the owners' durable clocks
	fetched  [2]bool         // from each owner, by the retired replica
}

func newHeavyRetirement(t *testing.T) *heavyRetirement {
	x := &heavyRetirement{compareWorld: newCompareWorld(t, 3, func(c *CompareConfig) { c.Every, c.HeavyFrom = 0, 1 })}
	x.addField("old", x.stores...)
	x.report()
	x.comparers[2].DurableAt = func(_ ring.Partition, owner ring.NodeID) *causal.Clock {
		return &x.reported[slices.Index(x.ids, owner)]
	}
	x.alter = func(from, to int, msg *wire.Message) {
		if from == 2 && msg.Kind == wire.MsgFetch {
			x.fetched[to] = true
		}
	}
	return x
}

func (x *heavyRetirement) addField(name string, at ...*hashStore) {
	v := causal.Version{
		Dot: x.stores[0].replica.Next(), Kind: causal.KindHash, Payload: causal.ElementPayload([]byte(name), nil),
	}
	x.row = x.row.Add(v)
	for _, s := range at {
		s.Put(wire.Ref{Slot: slotOf([]byte("k")), Key: []byte("k")}, x.row, []causal.Dot{v.Dot})
	}
}

func (x *heavyRetirement) report() {
	for i := range x.reported {
		x.reported[i] = x.stores[i].replica.Clock.Clone()
	}
}

func (x *heavyRetirement) retire() {
	next := *x.comparers[0].ring
	next.Epoch++
	next.Owners = [][]ring.NodeID{x.ids[:2]}
	x.stores[2].replica.Syncing, x.stores[2].replica.Learner = true, causal.LearnerRetired
	for _, c := range x.comparers {
		c.Install(x.now, &next)
	}
}

func (x *heavyRetirement) finish() {
	x.t.Helper()
	x.pass(5000)
	for _, owner := range x.ids[:2] {
		if !x.comparers[2].Compared(0, owner) {
			x.t.Error("the retired replica stays")
		}
	}
}

// The owners' clocks lag, so at first they seem to have taken no write since the replica retired.
func TestABusyHeavyCollectionIsNeitherHashedNorFetched(t *testing.T) {
	x := newHeavyRetirement(t)
	x.addField("last", x.stores...)
	x.retire()
	x.addField("new", x.stores[:2]...)
	x.pass(200)
	x.report()
	x.finish()
	if x.jobs > 0 || x.fetched != [2]bool{} {
		t.Errorf("%d jobs have run; fetched from the owners: %v", x.jobs, x.fetched)
	}
}

// The first owner has written to the collection and ignores the flag, as an earlier release does. The second has
// lost it.
func TestARetiredReplicaFetchesNoBusyHeavyCollection(t *testing.T) {
	x := newHeavyRetirement(t)
	x.retire()
	x.addField("new", x.stores[0])
	delete(x.stores[1].rows, "k")
	x.stores[1].replica.Mark([]causal.Dot{x.stores[1].replica.Next()})
	x.report()
	note := x.alter
	x.alter = func(from, to int, msg *wire.Message) {
		if to == 0 && (msg.Kind == wire.MsgSums || msg.Kind == wire.MsgKeys) {
			msg.Flags &^= wire.FlagHeavyByKey
		}
		note(from, to, msg)
	}
	x.finish()
	if x.fetched != [2]bool{false, true} {
		t.Errorf("fetched from the owners: %v", x.fetched)
	}
}

// The owner lacks the last write for good, because its row is corrupt.
func TestARetiredReplicaRestoresAHeavyCollectionToAnOwnerThatIsBehind(t *testing.T) {
	x := newHeavyRetirement(t)
	x.addField("last", x.stores[1:]...)
	x.stores[0].corrupt["k"] = true
	x.report()
	x.retire()
	x.finish()
	if !causal.Same(x.stores[0].rows["k"].Flat(), x.row) {
		t.Errorf("the owner has %v", x.stores[0].rows["k"])
	}
}
