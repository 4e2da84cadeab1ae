package coord

import (
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// newSlowCluster returns a cluster in which messages of 100 bytes or more take a millisecond per byte.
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

// answer delivers a reply to a node's last request.
func (x *cluster) answer(at, from int, it wire.Message) {
	it.ID = x.machines[at].ops.last
	x.machines[at].Step(x.now, x.ids[from], []wire.Message{it})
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
		x.answer(a, c, wire.Message{Kind: wire.MsgAck}) // all owners were asked, so any will do
		x.ends(id, wire.OK)
	}
}

// The target has lost its position meanwhile, so the value is sent once more.
func TestALargeWriteThatIsForwardedAgainHasItsTimeAgain(t *testing.T) {
	x := newSlowCluster(t)
	x.held[[2]int{d, a}], x.held[[2]int{d, b}] = true, true
	id := x.begin(d, plainSet(strings.Repeat("v", 2000)))
	x.wait(2500)
	x.answer(d, a, wire.Message{
		Kind: wire.MsgResult, Flags: wire.FlagRefused, Result: &wire.Result{Status: wire.TryAgain},
	})
	x.wait(2000)
	x.expectOpen(id)
	x.answer(d, b, wire.Message{Kind: wire.MsgResult, Result: &wire.Result{}})
	x.ends(id, wire.OK)
}

// The requester cannot know the size of an answer in advance.
func TestAnAnnouncedAnswerIsWaitedFor(t *testing.T) {
	x := newSlowCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.held[[2]int{a, d}], x.held[[2]int{b, d}], x.held[[2]int{c, d}] = true, true, true
	id := x.begin(d, op("get"))
	x.answer(d, a, wire.AnnounceLarge(wire.MsgResult, 0, 3000))
	x.wait(3500)
	x.expectOpen(id)
	x.wait(1000)
	x.ends(id, wire.ClusterDown)
}

// A small operation on a large row takes as long as a large one, and the forwarding node must be told.
func TestTheForwardingNodeHearsThatTheRowIsLarge(t *testing.T) {
	x := newSlowCluster(t)
	x.expect(x.do(a, plainSet(strings.Repeat("v", 2000))), wire.OK)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	expire := op("expire", "1000")
	id := x.begin(d, expire)
	x.answer(a, b, wire.Message{Kind: wire.MsgRow, Flags: wire.FlagSame | wire.FlagInSync}) // a read-modify-write
	x.wait(1500)
	x.expectOpen(id)
	x.answer(a, b, wire.Message{Kind: wire.MsgAck})
	x.ends(id, wire.OK)
}

// A slow read of large rows does not delay the hedge of a small write that follows.
func TestASmallWriteOverALargeRowIsHedged(t *testing.T) {
	x := newSlowCluster(t)
	x.expect(x.do(a, plainSet(strings.Repeat("v", 2000))), wire.OK)
	x.held[[2]int{a, b}] = true
	id := x.begin(a, op("getset", "v")) // a read-modify-write
	x.answer(a, b, wire.AnnounceLarge(wire.MsgRow, 0, 3000))
	x.answer(a, b, wire.Message{Kind: wire.MsgRow, Flags: wire.FlagSame | wire.FlagInSync})
	x.expectOpen(id)
	x.wait(100)
	x.ends(id, wire.OK)
}

// Replies that arrived during a pause are processed before any request times out.
func TestAPauseTimesNothingOut(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	id := x.begin(a, plainSet("v"))
	x.machines[a].Paused(5000)
	x.wait(5000)
	x.expectOpen(id)
	x.wait(1000)
	x.ends(id, wire.Uncertain)
}

// A write must not rely on answers from before a pause: others have written since, and the old value would return as
// the newest sibling.
func TestAnswersFromBeforeAPauseAreNotWrittenOn(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	before := x.stores[a].replica.Seq
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	id := x.begin(a, op("expire", "1000"))
	x.now += 5000
	x.machines[a].Paused(5000)
	x.answer(a, b, wire.Message{Kind: wire.MsgRow, Flags: wire.FlagSame | wire.FlagInSync})
	if r, ok := x.done[id]; !ok || r.Status != wire.NoReplicas || x.stores[a].replica.Seq != before {
		t.Fatalf("ended: %v, status %d, %d dots", ok, r.Status, x.stores[a].replica.Seq-before)
	}
}

// A network partition may isolate each of three owners, so each may write a third of the largest row.
func TestValuesThatCouldNotBeReplicatedAreRefused(t *testing.T) {
	x := newCluster(t)
	for _, m := range x.machines {
		m.cfg.MaxRow = 3000
		m.Eval.runner.Install(m.ring)
	}
	refused := func(at int, o wire.Op) {
		t.Helper()
		before := x.stores[a].replica.Seq
		r := x.do(at, o)
		x.expect(r, wire.Failed)
		if !strings.Contains(r.Err, "the limit is 1000") || x.stores[a].replica.Seq != before {
			t.Fatalf("%q, and %d dots", r.Err, x.stores[a].replica.Seq-before)
		}
	}
	refused(d, plainSet(strings.Repeat("v", 1001)))
	first := x.do(a, vset(strings.Repeat("1", 600), nil))
	x.expect(first, wire.OK)
	refused(b, vset(strings.Repeat("2", 600), nil))
	x.expect(x.do(b, vset(strings.Repeat("2", 600), first.Value)), wire.OK)

	// A network partition can leave more than one owner may write. That row can be deleted or replaced, but not
	// rewritten.
	for i := range x.stores[:3] {
		row := causal.Row{}
		for life := range 2 {
			v := causal.Version{
				Dot: causal.Dot{Actor: newActor(100 + life), Seq: 1}, Kind: causal.KindString, HLC: 1,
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

// Each key of a transaction has its own limit. Together they must fit one message.
func TestATransactionMayWriteSeveralKeysThatAreNearTheirLimit(t *testing.T) {
	x := newCluster(t)
	for _, m := range x.machines {
		m.cfg.MaxRow = 3000
		m.Eval.runner.Install(m.ring)
	}
	value := strings.Repeat("v", 900)
	x.group(a, "2 2", "hset {k}a f 1 g "+value, "hset {k}b f 1 g "+value)
	x.group(a, "1 1", "hdel {k}a f", "hdel {k}b f")
	for limit, lines := range map[string][]string{
		"the limit is 1000": {"hdel {k}a g", "hset {k}b f " + value},
		"the limit is 3000": {"set {k}a " + value, "set {k}b " + value, "set {k}c " + value, "set {k}d " + value},
	} {
		if r := x.do(a, groupOp(nil, lines...)); r.Status != wire.Failed || !strings.Contains(r.Err, limit) {
			t.Errorf("got %q, want an error with %q", replies(r), limit)
		}
	}
	x.group(b, "1 1", "hlen {k}a", "hlen {k}b")
}

// The others declared A down during its pause, and B has pushed. A's clients arrive before A notices that its
// connections are gone.
func TestAResumedNodePushesBehindOtherPushes(t *testing.T) {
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

func TestAResumedNodeQueuesWritesWhileItReconnects(t *testing.T) {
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

// The coordinator collects the vote on a deletion, instead of sending the row along with the result.
func TestTheVoteOnADeletionDoesNotTravelWithItsResult(t *testing.T) {
	x := newSlowCluster(t)
	start := x.sent
	x.do(b, plainSet("v"))
	delegated := x.sent - start
	for _, size := range []int{50, 2000} {
		x.do(a, plainSet(strings.Repeat("v", size)))
		before := x.sent
		if r := x.do(b, op("getdel")); len(r.Value) != size {
			t.Fatalf("GETDEL returns %+v", r)
		}
		if sent := x.sent - before; sent <= delegated {
			t.Errorf("GETDEL of %d bytes takes %d messages and SET %d, so no vote came back", size, sent, delegated)
		}
	}
}
