package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// lagging is a cluster with a list of 1,001 items, of which B has missed the last, and C is gone. Who pulls is noted.
func lagging(t *testing.T, pulls bool) (x *cluster, pulled *int) {
	return lag(filled(t, "rpush"), pulls)
}

func lag(x *cluster, pulls bool) (_ *cluster, pulled *int) {
	pulled = new(int)
	row, clock := x.stores[b].rows["k"], x.stores[b].replica.Clock.Clone()
	x.expect(x.do(a, op("rpush", "missed")), wire.OK)
	x.stores[b].rows["k"], x.stores[b].replica.Clock = row, clock
	if x.down(c); pulls {
		x.machines[b].Parts.Fetch = func(int64, ring.Partition, ring.NodeID) bool {
			*pulled++
			return false // much is to come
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

func TestAReadWaitsForAnOwnerThatPullsWhatItLacks(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, pulled := lagging(t, true)
			id := x.begin(a, o)
			x.machines[b].Fetched(x.now, 0, x.ids[a]) // the first of many pieces
			x.settle()
			if x.expectOpen(id); *pulled == 0 {
				t.Fatal("B does not pull")
			}
			x.stores[b].rows["k"] = x.stores[a].rows["k"]
			x.stores[b].replica.Clock.Union(&x.stores[a].replica.Clock)
			x.wait(10)
			if x.answersLength(id); x.bytes > 1000 {
				t.Errorf("they send %d bytes", x.bytes)
			}
		})
	}
}

func TestWhatNoPullBringsIsWrittenBackInFull(t *testing.T) {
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

// The first owner is the one that is behind here, so that nobody hands the read over to it.
func TestWhoIsAnsweredAReferenceToWhatItLacksAsksForAll(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, _ := lagging(t, false)
			x.stores[a].rows, x.stores[b].rows = x.stores[b].rows, x.stores[a].rows
			x.stores[a].replica.Clock, x.stores[b].replica.Clock = x.stores[b].replica.Clock, x.stores[a].replica.Clock
			x.answersLength(x.begin(a, o))
		})
	}
}

func TestADifferenceThatComesTooEarlyWaitsForAPull(t *testing.T) {
	for _, comes := range []bool{true, false} {
		x, pulled := lagging(t, true)
		missed, clock := x.stores[a].rows["k"], x.stores[a].replica.Clock.Clone()
		id := x.begin(a, op("rpush", "early"))
		if x.expectOpen(id); *pulled != 1 {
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

func TestAHeavyCollectionIsNotAskedForWhileAPullGoesOn(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, more := newCluster(t), op("rpush")
			for range defaultHeavyFrom {
				more.Args = append(more.Args, []byte("item"))
			}
			x.expect(x.do(a, more), wire.OK)
			lag(x, true)
			id := x.begin(a, o)
			if x.wait(x.machines[a].cfg.Timeout * 3 / 4); x.bytes > 1000 {
				t.Fatalf("they send %d bytes", x.bytes)
			}
			x.expectOpen(id)
			x.machines[b].Parts.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return true }
			for range 2 { // pulls that left nothing out have not brought it
				x.machines[b].Fetched(x.now, 0, x.ids[a])
				x.settle()
			}
			x.ends(id, wire.OK)
		})
	}
}

// Nobody waits for what is repaired on the side, but it is stored together or not at all, too.
func TestRowsThatComeWithAReferenceToWhatLacksAreNotStored(t *testing.T) {
	x, _ := lagging(t, false)
	small := causal.Row{}.Add(causal.Version{Dot: causal.Dot{Actor: 99, Seq: 1}, Kind: causal.KindString})
	x.machines[b].Step(x.now, x.ids[a], []wire.Item{{Kind: wire.ItemWriteAll, Flags: wire.FlagPart, Rows: []wire.KeyRow{
		{Key: []byte("k"), Row: x.stores[a].rows["k"].Grown(1).Reference()}, {Key: []byte("{k}s"), Row: small},
	}}})
	if !x.stores[b].rows["{k}s"].Empty() {
		t.Error("one row is stored without the other")
	}
}

// A pull may be held up by another key for good, which is damaged.
func TestAReferenceWaitsForItsOwnKeyAlone(t *testing.T) {
	x, pulled := lagging(t, true)
	x.stores[b].rows["k"] = x.stores[a].rows["k"]
	x.machines[b].Step(x.now, x.ids[a], []wire.Item{{
		Kind: wire.ItemWrite, Flags: wire.FlagPart, Key: []byte("k"), Row: x.stores[a].rows["k"].Grown(1).Reference(),
	}})
	if *pulled > 0 || len(x.machines[b].Parts.list) > 0 {
		t.Error("it waits for a dot that the row has")
	}
}

// One pull may have been under way before the write that is missing, or its answer may be lost.
func TestADifferenceThatWaitsPullsAgain(t *testing.T) {
	x, pulled := lagging(t, true)
	id := x.begin(a, op("rpush", "early"))
	x.wait(x.machines[b].cfg.syncWait() / 2)
	if x.expectOpen(id); *pulled < 2 {
		t.Errorf("%d pulls", *pulled)
	}
}

// B has heard in a read that a flush dropped the first items of a list. Its vector is A's still, and its row is not.
func TestWhoHasDroppedElementsForAFlushAnswersInFull(t *testing.T) {
	x := filled(t, "rpush")
	first := x.stores[a].rows["k"].Flat().Versions[0].Dot
	dropped, llen := causal.Upto(first.Actor, first.Seq), op("llen")
	x.expect(x.do(a, op("rpush", "stays")), wire.OK)
	owner, question := &x.machines[b].responder, &wire.Item{Flags: wire.FlagSummary}
	if !owner.maySummarize(question) {
		t.Fatal("no reference is answered before")
	}
	if owner.applyFlushed(llen.Ref(), x.stores[b].rows["k"].Grown(1), &dropped); owner.maySummarize(question) {
		t.Error("a reference stands for elements that are gone")
	}
	if x.wait(deltaTTL + 10); !owner.maySummarize(question) {
		t.Error("no reference is answered when the flush must have come")
	}
}

// A transaction has written a small row beside the list, after something that B lacks.
func TestStrictOwnersDoNotStopWaitingForWhatASmallRowFollows(t *testing.T) {
	x, _ := lagging(t, true)
	x.machines[b].cfg.Strict = true
	list := x.stores[b].rows["k"].Grown(1).Reference()
	small := causal.Row{}.Add(causal.Version{Dot: causal.Dot{Actor: 99, Seq: 1}, Kind: causal.KindString})
	small.Vector = small.Vector.With(causal.Dot{Actor: 98, Seq: 1})
	x.machines[b].Step(x.now, x.ids[a], []wire.Item{{Kind: wire.ItemWriteAll, Flags: wire.FlagPart, Rows: []wire.KeyRow{
		{Key: []byte("k"), Row: list}, {Key: []byte("{k}s"), Row: small},
	}}})
	if x.wait(x.machines[b].cfg.Timeout / 2); !x.stores[b].rows["{k}s"].Empty() {
		t.Error("the row is stored without what it follows")
	}
}

// A is told by B, which is there, that its own list is old. That list is no answer.
func TestAReaderThatIsStillPullingDoesNotAnswerWhatItKnowsToBeOld(t *testing.T) {
	for name, o := range lengths() {
		t.Run(name, func(t *testing.T) {
			x, _ := lagging(t, false)
			x.stores[a].rows, x.stores[b].rows = x.stores[b].rows, x.stores[a].rows
			x.stores[a].replica.Clock, x.stores[b].replica.Clock = x.stores[b].replica.Clock, x.stores[a].replica.Clock
			x.machines[b].cfg.HeavyFrom = 1
			x.machines[a].Parts.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return false }
			id := x.begin(a, o)
			for range 11 {
				x.wait(x.machines[a].cfg.Timeout / 10)
			}
			x.ends(id, wire.ClusterDown)
		})
	}
}
