package coord

import (
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// newSlowCluster is one in which 100 bytes and more take a millisecond a byte.
func newSlowCluster(t *testing.T) *cluster {
	x := newCluster(t)
	for _, m := range x.machines {
		m.cfg.Travel = wire.Travel{Free: 100, PerMs: 1}
	}
	return x
}

func (x *cluster) expectOpen(id uint64) {
	x.t.Helper()
	if r, ok := x.done[id]; ok {
		x.t.Fatalf("ended with status %d %s", r.Status, r.Err)
	}
}

// answer lets a node have an answer to its last question, as if it came only now.
func (x *cluster) answer(at, from int, it wire.Item) {
	it.ID = x.machines[at].ops.last
	x.machines[at].Step(x.now, x.ids[from], []wire.Item{it})
	x.settle()
}

func TestALargeWriteIsUncertainOnlyAfterItsTime(t *testing.T) {
	for size, late := range map[int]bool{50: true, 2000: false} {
		x := newSlowCluster(t)
		x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
		id := x.begin(a, plainSet(strings.Repeat("v", size)))
		sent := x.sent
		x.wait(500)
		if size > 100 && x.sent != sent {
			t.Fatal("a large row was sent twice")
		}
		x.wait(1000)
		if late {
			x.ends(id, wire.Uncertain)
			continue
		}
		x.expectOpen(id)
		x.answer(a, c, wire.Item{Kind: wire.ItemAck}) // everybody was asked, so any will do
		x.ends(id, wire.OK)
	}
}

// Who was asked has given its place to another meanwhile: the value travels once more.
func TestALargeWriteThatIsForwardedAgainHasItsTimeAgain(t *testing.T) {
	x := newSlowCluster(t)
	x.held[[2]int{d, a}], x.held[[2]int{d, b}] = true, true
	id := x.begin(d, plainSet(strings.Repeat("v", 2000)))
	x.wait(2500)
	x.answer(d, a, wire.Item{
		Kind: wire.ItemResult, Flags: wire.FlagRefused, Result: &wire.Result{Status: wire.TryAgain},
	})
	x.wait(2000)
	x.expectOpen(id)
	x.answer(d, b, wire.Item{Kind: wire.ItemResult, Result: &wire.Result{}})
	x.ends(id, wire.OK)
}

// Nobody knows in advance how large an answer is.
func TestAnAnnouncedAnswerIsWaitedFor(t *testing.T) {
	x := newSlowCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.held[[2]int{a, d}], x.held[[2]int{b, d}], x.held[[2]int{c, d}] = true, true, true
	id := x.begin(d, op("get"))
	x.answer(d, a, wire.Coming(wire.ItemResult, 0, 3000))
	x.wait(3500)
	x.expectOpen(id)
	x.wait(1000)
	x.ends(id, wire.ClusterDown)
}

// A small operation on a large row takes as long as a large one, and who forwarded it must know.
func TestWhoForwardedHearsThatTheRowIsLarge(t *testing.T) {
	x := newSlowCluster(t)
	x.expect(x.do(a, plainSet(strings.Repeat("v", 2000))), wire.OK)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	expire := op("expire", "1000")
	id := x.begin(d, expire)
	x.answer(a, b, wire.Item{Kind: wire.ItemRow, Flags: wire.FlagSame | wire.FlagInSync}) // it looks before it writes
	x.wait(1500)
	x.expectOpen(id)
	x.answer(a, b, wire.Item{Kind: wire.ItemAck})
	x.ends(id, wire.OK)
}

// Rows that came after a long time are no reason to wait as long for the copies of what is written then, if that is
// small.
func TestASmallWriteOverALargeRowIsHedged(t *testing.T) {
	x := newSlowCluster(t)
	x.expect(x.do(a, plainSet(strings.Repeat("v", 2000))), wire.OK)
	x.held[[2]int{a, b}] = true
	id := x.begin(a, op("getset", "v")) // it looks before it writes
	x.answer(a, b, wire.Coming(wire.ItemRow, 0, 3000))
	x.answer(a, b, wire.Item{Kind: wire.ItemRow, Flags: wire.FlagSame | wire.FlagInSync})
	x.expectOpen(id)
	x.wait(100)
	x.ends(id, wire.OK)
}

// What came while the node itself did nothing must be looked at before anything is taken for unanswered.
func TestOwnDelayIsNobodysSilence(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	id := x.begin(a, plainSet("v"))
	x.machines[a].Paused(5000)
	x.wait(5000)
	x.expectOpen(id)
	x.wait(1000)
	x.ends(id, wire.Uncertain)
}

// What owners told before this node stood still is no ground to write on: others have written since, and the old value
// would come back beside theirs, as the newest.
func TestAnswersFromBeforeAStandstillAreNotWrittenOn(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	before := x.stores[a].replica.Seq
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	id := x.begin(a, op("expire", "1000"))
	x.now += 5000
	x.machines[a].Paused(5000)
	x.answer(a, b, wire.Item{Kind: wire.ItemRow, Flags: wire.FlagSame | wire.FlagInSync})
	if r, ok := x.done[id]; !ok || r.Status != wire.NoReplicas || x.stores[a].replica.Seq != before {
		t.Fatalf("ended: %v, status %d, %d dots", ok, r.Status, x.stores[a].replica.Seq-before)
	}
}

// Each of three owners may be alone on its side of a cut, so each writes a third of what a row may be when they meet.
func TestValuesThatCouldNotBeReplicatedAreRefused(t *testing.T) {
	x := newCluster(t)
	for _, m := range x.machines {
		m.cfg.MaxRow = 3000
	}
	refused := func(at int, o wire.Op) {
		t.Helper()
		before := x.stores[a].replica.Seq
		r := x.do(at, o)
		if x.expect(r, wire.Failed); !strings.Contains(r.Err, "the most is 1000") || x.stores[a].replica.Seq != before {
			t.Fatalf("%q, and %d dots", r.Err, x.stores[a].replica.Seq-before)
		}
	}
	refused(d, plainSet(strings.Repeat("v", 1001)))
	first := x.do(a, vset(strings.Repeat("1", 600), nil))
	x.expect(first, wire.OK)
	refused(b, vset(strings.Repeat("2", 600), nil))
	x.expect(x.do(b, vset(strings.Repeat("2", 600), first.Value)), wire.OK)

	// What a cut leaves is more than one owner would write. It can be deleted and replaced, not written again as it is.
	for i := range x.stores[:3] {
		row := causal.Row{}
		for life := range 2 {
			v := causal.Version{
				Dot: causal.Dot{Actor: newLife(100 + life), Seq: 1}, Kind: causal.KindString, HLC: 1,
				Payload: []byte(strings.Repeat("s", 900)),
			}
			row = row.Add(v)
			x.stores[i].replica.Mark([]causal.Dot{v.Dot})
		}
		x.stores[i].rows["k"] = row
	}
	expire := op("expire", "1000")
	refused(a, expire)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.expect(x.do(a, op("del")), wire.OK)
}

// The others have given A up while it stood still, and B has pushed. A's clients come before the news that its
// connections are gone.
func TestWhoStoodStillDoesNotPushBeforeWhatOthersPushedMeanwhile(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, op("rpush", "1")), wire.OK)
	row, clock := x.stores[a].rows["k"], x.stores[a].replica.Clock.Clone()
	x.machines[b].Down(x.now, x.ids[a])
	x.expect(x.do(b, op("rpush", "2")), wire.OK)
	x.stores[a].rows["k"], x.stores[a].replica.Clock = row, clock
	x.machines[a].cfg.Silence = 700
	x.now += 750
	x.expect(x.do(a, op("rpush", "3")), wire.OK)
	if last := x.do(a, op("lindex", "-1")); string(last.Value) != "3" {
		t.Errorf("the last item is %q", last.Value)
	}
}

func TestWhoStoodStillDoesNotRefuseWritesWhileItConnectsAgain(t *testing.T) {
	x := newClusterOf(t, 3)
	x.now += 5000
	m := x.machines[a]
	m.Down(x.now, x.ids[b])
	m.Down(x.now, x.ids[c])
	id := x.begin(a, plainSet("v"))
	x.expectOpen(id)
	m.Up(x.ids[b])
	x.wait(50)
	x.ends(id, wire.OK)
}
