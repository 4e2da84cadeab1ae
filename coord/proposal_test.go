package coord

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// proposing starts a group at A and lets it pass the barrier. Its copies are sent by the next settle.
func (x *cluster) proposing(token uint64, op wire.Op) {
	x.machines[a].Exec(x.now, token, []wire.Op{op})
	x.hand(a, b)
	x.hand(b, a)
}

// watchingA is a transaction that watches {k}a in its current state.
func (x *cluster) watchingA(lines ...string) wire.Op {
	return groupOp(map[string][]byte{"{k}a": x.mark("{k}a")}, lines...)
}

func withKey(key string, op wire.Op) wire.Op {
	op.Key = []byte(key)
	return op
}

func TestTheLoserOfAVoteIsEvaluatedAgain(t *testing.T) {
	for name, lines := range map[string][2][]string{
		"strings": {{"set {k}a one", "incr {k}b"}, {"set {k}a two", "incr {k}b"}},
		"removal": {{"del {k}a", "incr {k}b"}, {"set {k}a two", "incr {k}b"}},
	} {
		x := newCluster(t)
		x.group(a, "OK", "set {k}a 0")
		one, two := x.race(x.watchingA(lines[0]...), x.watchingA(lines[1]...))
		if one.Form != types.Raw || two.Status != wire.OK || two.Form != types.Null {
			t.Fatalf("%s: %s and %s", name, replies(one), replies(two))
		}
		x.group(b, map[string]string{"strings": "one 1", "removal": "nil 1"}[name], "get {k}a", "get {k}b")
		if rep := &x.stores[b].replica; rep.Seq == 0 || rep.Clock.Base(rep.ActorID) != rep.Seq {
			t.Errorf("%s: the loser's dots are not processed", name)
		}
	}
}

// The lock is taken together with an overwrite, so it could not be withdrawn.
func TestALosingLockThatOverwritesLeavesNothing(t *testing.T) {
	x := newCluster(t)
	x.group(a, "OK", "set {k}b nobody")
	one, two := x.race(
		groupOp(nil, "setnx {k}a one", "set {k}b one"), groupOp(nil, "setnx {k}a two", "set {k}b two"))
	if got := replies(one) + ", " + replies(two); got != "1 OK, 0 OK" {
		t.Fatal(got)
	}
	x.group(b, "one two", "get {k}a", "get {k}b")
}

func TestRequestsForAProposedKeyFollowTheVote(t *testing.T) {
	x := newCluster(t)
	x.group(a, "OK", "set {k}a 0")
	exec := x.watchingA("set {k}a 1")
	x.proposing(1001, exec)
	if got := x.stores[a].rows["{k}a"].Visible(x.now).Payload; string(got) != "0" {
		t.Fatalf("%q is stored before the vote", got)
	}
	x.machines[a].Exec(x.now, 1002, []wire.Op{exec})
	x.machines[a].Exec(x.now, 1003, []wire.Op{withKey("{k}a", op("append", "+"))})
	x.settle()
	if got := replies(x.done[1001]); got != "OK" || x.done[1002].Form != types.Null || x.done[1003].Int != 2 {
		t.Fatalf("%s, %+v and %+v", got, x.done[1002], x.done[1003])
	}
	x.group(c, "1+", "get {k}a")
}

func TestAProposalHoldsOnlyItsKeys(t *testing.T) {
	x := newCluster(t)
	x.proposing(1001, x.watchingA("set {k}a 1"))
	x.machines[a].Reset() // the copies are lost
	x.group(a, "OK", "set {k}b 1")
	read := x.begin(c, withKey("{k}a", op("get")))
	if _, ended := x.done[read]; ended {
		t.Fatal("a peer has read the key during the vote")
	}
	actor := x.stores[a].replica.ActorID
	x.wait(1000)
	x.ends(1001, wire.Uncertain)
	if x.stores[a].replica.ActorID == actor || !x.stores[a].rows["{k}a"].Empty() || x.machines[a].proposals.reads != 0 {
		t.Fatal("the proposal was not abandoned")
	}
	x.group(a, "nil 1", "get {k}a", "get {k}b")
}

func TestAProposalIsItsCoordinatorsVote(t *testing.T) {
	x := newCluster(t)
	x.proposing(1001, x.watchingA("set {k}a 1"))
	x.machines[a].Reset()
	rival := causal.Row{}.Add(causal.Version{Dot: x.stores[b].replica.Next(), Kind: causal.KindString})
	for _, c := range []struct{ copy, answer wire.Flags }{
		{wire.FlagConditional, wire.FlagRefused | wire.FlagUncovered},
		{0, wire.FlagUncovered}, // a blind write is repeated over the proposal
	} {
		x.machines[a].Step(x.now, x.ids[b], []wire.Message{{
			Kind: wire.MsgWrite, ID: 7, Flags: c.copy, Key: []byte("{k}a"), ActorID: newActor(b), Row: rival,
		}})
		boxes := x.machines[a].Effects().Peers
		at := slices.IndexFunc(boxes, func(o Outbox) bool { return o.To == x.ids[b] })
		if got := boxes[at].Items[0].Flags; got != c.answer {
			t.Errorf("a copy with flags %#x is answered with %#x", c.copy, got)
		}
		x.machines[a].Reset()
	}
}

// The coordinator has garbage-collected a tombstone of an earlier actor, and the other owners have not.
func TestAProposalCoversTombstonesThatItsCoordinatorCollected(t *testing.T) {
	x := newCluster(t)
	x.group(a, "OK", "set {k}a 0")
	x.group(a, "1", "del {k}a")
	delete(x.stores[a].rows, "{k}a")
	_ = x.stores[a].Renew(0)
	if got := replies(x.do(a, x.watchingA("set {k}a 1"))); got != "OK" || x.machines[a].Stats.LostVotes != 1 {
		t.Fatalf("%s after %d lost votes", got, x.machines[a].Stats.LostVotes)
	}
	x.group(b, "1", "get {k}a")
}

// Holding the shared counter would allow one script per round trip.
func TestGroupsThatQueueOnASharedKeyAreStoredBeforeTheirVotes(t *testing.T) {
	x := newCluster(t)
	x.group(a, "1", "incr {k}fence")
	take := func(lock string) wire.Op { return groupOp(nil, "setnx "+lock+" token", "incr {k}fence") }
	x.machines[a].Exec(x.now, 1001, []wire.Op{take("{k}a")})
	x.proposing(1002, take("{k}b"))
	x.settle()
	if got := replies(x.done[1001]) + ", " + replies(x.done[1002]); got != "1 2, 1 3" {
		t.Fatal(got)
	}
	storedFirst := func(lock string) bool {
		x.proposing(1003, take(lock))
		defer x.settle()
		return !x.stores[a].rows[lock].Empty()
	}
	if !storedFirst("{k}c") {
		t.Error("the shared key is held")
	}
	x.machines[a].View.ReadFirstUnless(func(ring.Partition) bool { return false })
	if storedFirst("{k}d") {
		t.Error("a coordinator that may be stale stores before the vote")
	}
	x.machines[a].View.ReadFirstUnless(nil)
	x.wait(1000)
	if storedFirst("{k}e") {
		t.Error("the key counts as shared for good")
	}
}

// The full sync begins after the read round of the write.
func TestAWriteThatWaitedForAVoteDoesNotRunOnASyncingReplica(t *testing.T) {
	x := newCluster(t)
	x.proposing(1001, x.watchingA("set {k}a 1"))
	x.machines[a].Exec(x.now, 1002, []wire.Op{withKey("{k}a", op("append", "+"))})
	for _, o := range x.machines[a].Effects().Peers { // the copies are lost
		isCopy := func(it wire.Message) bool { return it.Kind == wire.MsgWriteAll }
		if o.To == x.ids[b] {
			x.machines[b].Step(x.now, x.ids[a], lasting(slices.DeleteFunc(o.Items, isCopy)))
		}
	}
	x.machines[a].Reset()
	x.settle()
	x.waiting(1001, 1002)
	x.setFullSync(a, true, true)
	x.machines[a].ops.oldest.origin.deadline = x.now
	x.wait(1)
	x.ends(1001, wire.Uncertain)
	x.ends(1002, wire.OK)
	if !x.stores[a].rows["{k}a"].Empty() || x.value(b, "{k}a") != "+" || x.value(c, "{k}a") != "+" {
		t.Fatal("a replica in a full sync has coordinated the write, and counted toward W")
	}
}

// The event that ends a vote also concerns the script that waits for it, which then reads a row that only A has.
func TestARequestThatWaitsForAVoteLearnsOfTheEventThatEndsIt(t *testing.T) {
	for name, event := range map[string]func(x *cluster){
		"its client's node disconnects": func(x *cluster) { x.machines[a].Down(x.now, x.ids[c]) },
		"the owners change": func(x *cluster) {
			next := *x.machines[a].ring
			next.Owners = [][]ring.NodeID{{x.ids[a]}}
			x.machines[a].Install(x.now, &next)
		},
	} {
		x := newCluster(t)
		m := x.machines[a]
		x.countScripts()
		x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
		x.begin(a, withKey("{k}b", plainSet("v")))
		clear(x.held)
		x.proposing(1001, x.watchingA("set {k}a 1"))
		m.Reset() // the copies are lost
		refusal := wire.Message{Kind: wire.MsgAck, ID: m.ops.newest.id, Flags: wire.FlagRefused | wire.FlagUncovered}
		m.Step(x.now, x.ids[b], []wire.Message{refusal})
		x.waiting(x.begin(c, jobOp("eval", `redis.call('get', '{k}a') return redis.call('get', '{k}b')`)))
		event(x)
		for p := range m.ops.all {
			if !slices.Equal(p.owners, m.ring.OwnersOf(0)) {
				t.Errorf("%s: an operation counts on former owners", name)
			}
			if p.origin.from != 0 && !p.origin.orphan && !m.View.up[p.origin.from] {
				t.Errorf("%s: the result would go to the peer's next connection", name)
			}
		}
	}
}
