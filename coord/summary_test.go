package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// lagging is a cluster with a list of 1,001 items, where B has missed the last and C is down. It counts the syncs.
func lagging(t *testing.T, pulls bool) (x *cluster, pulled *int) {
	return lag(filled(t, "rpush"), pulls)
}

func lag(x *cluster, pulls bool) (_ *cluster, pulled *int) {
	pulled = new(int)
	row, clock := x.stores[b].rows["k"], x.stores[b].replica.Clock.Clone()
	x.expect(x.do(a, op("rpush", "missed")), wire.OK)
	x.stores[b].rows["k"], x.stores[b].replica.Clock = row, clock
	x.down(c)
	if pulls {
		x.machines[b].Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool {
			*pulled++
			return false // the sync has far to go
		}
	}
	x.bytes = 0
	return x, pulled
}

// lengths are a read of the list by itself, and one in a transaction.
func lengths() map[string]wire.Op {
	return map[string]wire.Op{"alone": op("llen"), "in a group": groupOp(nil, "llen k")}
}

func (x *cluster) answersLength(id uint64) {
	x.t.Helper()
	x.ends(id, wire.OK)
	if r := x.done[id]; r.Int != 1001 && replies(r) != "1001" {
		x.t.Fatalf("%+v", r)
	}
	if !causal.Same(x.stores[a].rows["k"], x.stores[b].rows["k"]) {
		x.t.Fatal("what one owner alone holds was shown")
	}
}

func TestAReadWaitsForAnOwnerThatSyncsWhatItLacks(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, pulled := lagging(t, true)
			id := x.begin(a, o)
			x.machines[b].Fetched(x.now, 0, x.ids[a]) // the first of many pieces
			x.settle()
			x.expectOpen(id)
			if *pulled == 0 {
				t.Fatal("B does not pull")
			}
			x.stores[b].rows["k"] = x.stores[a].rows["k"]
			x.stores[b].replica.Clock.Union(&x.stores[a].replica.Clock)
			x.wait(10)
			x.answersLength(id)
			if x.bytes > 1000 {
				t.Errorf("they send %d bytes", x.bytes)
			}
		})
	}
}

func TestRowsThatNoSyncBringsAreWrittenBackInFull(t *testing.T) {
	for name, o := range lengths() {
		for _, pulls := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				x, _ := lagging(t, pulls)
				id := x.begin(a, o)
				x.wait(x.machines[a].cfg.Timeout / 3)
				x.answersLength(id)
			})
		}
	}
}

// Here the first owner is the one that is behind, so no owner hands the read over to it.
func TestAnUnresolvedSummaryLeadsToFullState(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, _ := lagging(t, false)
			x.stores[a].rows, x.stores[b].rows = x.stores[b].rows, x.stores[a].rows
			x.stores[a].replica.Clock, x.stores[b].replica.Clock = x.stores[b].replica.Clock, x.stores[a].replica.Clock
			x.answersLength(x.begin(a, o))
		})
	}
}

func TestAnEarlyDeltaWaitsForASync(t *testing.T) {
	for _, comes := range []bool{true, false} {
		x, pulled := lagging(t, true)
		missed, clock := x.stores[a].rows["k"], x.stores[a].replica.Clock.Clone()
		id := x.begin(a, op("rpush", "early"))
		x.expectOpen(id)
		if *pulled != 1 {
			t.Fatalf("%d pulls", *pulled)
		}
		if comes {
			x.stores[b].rows["k"], x.stores[b].replica.Clock = missed, clock
			x.machines[b].Fetched(x.now, 0, x.ids[a])
			x.settle()
		} else {
			x.wait(x.machines[a].cfg.Timeout / 3)
		}
		x.ends(id, wire.OK)
		if !causal.Same(x.stores[a].rows["k"], x.stores[b].rows["k"]) || comes && x.bytes > 1000 {
			t.Errorf("the pull comes: %v, and they send %d bytes", comes, x.bytes)
		}
	}
}

func TestAHeavyCollectionIsNotRequestedDuringASync(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, more := newCluster(t), op("rpush")
			for range causal.DefaultHeavyFrom {
				more.Args = append(more.Args, []byte("item"))
			}
			x.expect(x.do(a, more), wire.OK)
			lag(x, true)
			id := x.begin(a, o)
			x.wait(x.machines[a].cfg.Timeout * 3 / 4)
			if x.bytes > 1000 {
				t.Fatalf("they send %d bytes", x.bytes)
			}
			x.expectOpen(id)
			x.machines[b].Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return true }
			for range 2 { // complete syncs have not brought it
				x.machines[b].Fetched(x.now, 0, x.ids[a])
				x.settle()
			}
			x.ends(id, wire.OK)
		})
	}
}

// No client waits for a background repair, but it is atomic too.
func TestRowsWithAnUnresolvedSummaryAreNotStored(t *testing.T) {
	x, _ := lagging(t, false)
	small := causal.Row{}.Add(causal.Version{Dot: causal.Dot{Actor: 99, Seq: 1}, Kind: causal.KindString})
	x.machines[b].Step(x.now, x.ids[a], []wire.Message{{Kind: wire.MsgWriteAll, Flags: wire.FlagMayDepend,
		Rows: []wire.KeyRow{
			{Key: []byte("k"), Row: x.stores[a].rows["k"].ToLarge(1).Summary()}, {Key: []byte("{k}s"), Row: small},
		}}})
	if !x.stores[b].rows["{k}s"].Empty() {
		t.Error("one row is stored without the other")
	}
}

// A corrupt row of another key may block a sync forever.
func TestASummaryWaitsForItsOwnKeyAlone(t *testing.T) {
	x, pulled := lagging(t, true)
	x.stores[b].rows["k"] = x.stores[a].rows["k"]
	x.machines[b].Step(x.now, x.ids[a], []wire.Message{{
		Kind: wire.MsgWrite, Flags: wire.FlagMayDepend, Key: []byte("k"),
		Row: x.stores[a].rows["k"].ToLarge(1).Summary(),
	}})
	if *pulled > 0 || len(x.machines[b].Buffer.rows) > 0 {
		t.Error("it waits for a dot that the row has")
	}
}

// One sync may have started before the missing write, or its reply may be lost.
func TestABufferedDeltaSyncsAgain(t *testing.T) {
	x, pulled := lagging(t, true)
	id := x.begin(a, op("rpush", "early"))
	x.wait(x.machines[b].cfg.syncWait() / 2)
	x.expectOpen(id)
	if *pulled < 2 {
		t.Errorf("%d pulls", *pulled)
	}
}

// B has learned in a read that a flush removed the first items of a list. Its vector still equals A's, but its row does
// not.
func TestAnOwnerThatAppliedAFlushEarlyAnswersInFull(t *testing.T) {
	x := filled(t, "rpush")
	first := x.stores[a].rows["k"].Flat().Versions[0].Dot
	dropped, llen := causal.Upto(first.Actor, first.Seq), op("llen")
	x.expect(x.do(a, op("rpush", "stays")), wire.OK)
	owner, question := &x.machines[b].responder, &wire.Message{Flags: wire.FlagSummary}
	if !owner.maySummarize(question) {
		t.Fatal("no reference is answered before")
	}
	owner.stageFlushed(llen.Ref(), x.stores[b].rows["k"].ToLarge(1), &dropped)
	if owner.maySummarize(question) {
		t.Error("a reference stands for elements that are gone")
	}
	owner.commit()
	x.wait(deltaTTL + 10)
	if !owner.maySummarize(question) {
		t.Error("no reference is answered when the flush must have come")
	}
}

// A transaction has written a small row together with the list, after a write that B lacks.
func TestStrictOwnersKeepWaitingForASmallRowsPredecessors(t *testing.T) {
	x, _ := lagging(t, true)
	x.machines[b].cfg.Strict = true
	list := x.stores[b].rows["k"].ToLarge(1).Summary()
	small := causal.Row{}.Add(causal.Version{Dot: causal.Dot{Actor: 99, Seq: 1}, Kind: causal.KindString})
	small.Vector = small.Vector.With(causal.Dot{Actor: 98, Seq: 1})
	x.machines[b].Step(x.now, x.ids[a], []wire.Message{{Kind: wire.MsgWriteAll, Flags: wire.FlagMayDepend,
		Rows: []wire.KeyRow{
			{Key: []byte("k"), Row: list}, {Key: []byte("{k}s"), Row: small},
		}}})
	x.wait(x.machines[b].cfg.Timeout / 2)
	if !x.stores[b].rows["{k}s"].Empty() {
		t.Error("the row is stored without what it follows")
	}
}

// B, which is connected, shows A that its list is stale. A must not return that list.
func TestAReadDoesNotReturnARowKnownToBeStale(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, _ := lagging(t, false)
			x.stores[a].rows, x.stores[b].rows = x.stores[b].rows, x.stores[a].rows
			x.stores[a].replica.Clock, x.stores[b].replica.Clock = x.stores[b].replica.Clock, x.stores[a].replica.Clock
			x.machines[b].cfg.HeavyFrom = 1
			x.machines[a].Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return false }
			id := x.begin(a, o)
			for range 11 {
				x.wait(x.machines[a].cfg.Timeout / 10)
			}
			x.ends(id, wire.ClusterDown)
		})
	}
}
