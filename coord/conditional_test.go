package coord

import (
	"testing"

	"shoal/internal/rdb"
	"shoal/internal/types"
	"shoal/internal/wire"
)

func claim(v string) wire.Op { return op("set", v, "nx") }

// won reports whether a conditional write succeeded.
func won(r wire.Result) bool { return r.Status == wire.OK && r.Form != types.Null }

// A conditional write costs as much as a SET: there is no read before the vote.
func TestAConditionalWriteCostsAsMuchAsASet(t *testing.T) {
	for _, at := range []int{a, b, d} {
		x := newCluster(t)
		x.do(at, op("set", "v"))
		set := x.sent
		x = newCluster(t)
		if r := x.do(at, claim("v")); !won(r) {
			t.Fatalf("%+v", r)
		}
		if x.sent != set {
			t.Fatalf("at %d a SET NX takes %d items and a SET %d", at, x.sent, set)
		}
	}
}

func TestOfTwoPartitionedCoordinatorsOneWins(t *testing.T) {
	x := newCluster(t)
	x.machines[a].Down(x.now, x.ids[b]) // c still sees both
	x.machines[b].Down(x.now, x.ids[a])
	x.held[[2]int{a, b}], x.held[[2]int{b, a}] = true, true
	x.giveUp()
	x.machines[a].Exec(x.now, 101, []wire.Op{claim("one")})
	x.machines[b].Exec(x.now, 102, []wire.Op{claim("two")})
	x.settle()
	x.wait(2000)
	if one, two := x.done[101], x.done[102]; won(one) == won(two) {
		t.Fatalf("%+v and %+v", one, two)
	}
}

// The loser withdraws all that it wrote, even a collection.
func TestOfTwoConditionallyCreatedCollectionsOneRemains(t *testing.T) {
	restore := func(field string) wire.Op {
		hash := rdb.Value{Kind: rdb.Hash}
		for _, x := range []string{"1", "2", "3"} {
			hash.Items = append(hash.Items, []byte(field+x), []byte("v"))
		}
		return op("restore", "0", string(hash.Append(nil)))
	}
	x := newCluster(t)
	x.machines[b].Down(x.now, x.ids[a])
	x.held[[2]int{a, b}], x.held[[2]int{a, c}], x.held[[2]int{b, a}] = true, true, true
	x.machines[a].Exec(x.now, 101, []wire.Op{restore("one")}) // nobody hears of it yet
	x.settle()
	x.now++
	x.expect(x.do(b, restore("two")), wire.OK)
	x.held[[2]int{a, c}] = false
	x.machines[a].Down(x.now, x.ids[b]) // so that c is asked
	x.wait(20)
	if r := x.done[101]; r.Form == types.OK {
		t.Fatalf("%+v", r)
	}
	if r := x.do(c, op("hlen")); r.Int != 3 {
		t.Fatalf("%d fields are there", r.Int)
	}
}

// A minority refuses a conditional write before anything is written. Fallbacks do not vote.
func TestAMinorityRefusesConditionalWrites(t *testing.T) {
	x := newCluster(t)
	x.down(b)
	x.down(c)
	x.expect(x.do(a, claim("v")), wire.NoReplicas)
	if len(x.stores[a].rows) != 0 {
		t.Fatal("written all the same")
	}
	x.expect(x.do(a, plainSet("v")), wire.OK)
	if r := x.do(a, claim("w")); r.Status != wire.OK || won(r) {
		t.Fatalf("%+v, and there is a value", r)
	}
	if r := x.do(a, op("getdel")); string(r.Value) != "v" {
		t.Fatalf("GETDEL %+v: where no majority answers it goes the way of any write", r)
	}
}

// A coordinator that asks another owner later must not send what it has merged meanwhile: that row would cover
// everything and be accepted.
func TestTheRowThatWasEvaluatedIsVotedOn(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	x.machines[a].Exec(x.now, 101, []wire.Op{claim("one")})
	m := x.machines[a]
	sent := lasting(m.Effects().Peers[0].Items)
	m.Reset()
	x2 := newCluster(t) // where b and c hold a lock by now
	x2.down(a)
	x2.expect(x2.do(b, claim("two")), wire.OK)
	lock := x2.stores[b].rows["k"]
	m.Step(x.now, x.ids[c], []wire.Message{{Kind: wire.MsgWrite, Key: []byte("k"), ActorID: newActor(b), Row: lock}})
	m.Reset()
	m.Down(x.now, x.ids[b]) // so that c is asked
	m.Tick(x.now)
	for _, o := range m.Effects().Peers {
		for _, it := range o.Items {
			if it.Kind == wire.MsgWrite && len(it.Row.Versions) > 0 && it.Row.Vector.CoversAll(lock.Vector) {
				t.Fatalf("the vote is on %+v, the write had seen %+v", it.Row, sent[0].Row)
			}
		}
	}
}

// An owner that is not in sync does not vote, even if it is the coordinator.
func TestAnOwnerThatIsNotInSyncDoesNotVote(t *testing.T) {
	x := newCluster(t)
	x.inSync[a], x.inSync[b] = false, false
	if r := x.do(c, claim("v")); won(r) {
		t.Fatalf("one owner that is in sync decided: %+v", r)
	}
	x.inSync[b] = true
	if r := x.do(c, claim("w")); r.Status == wire.NoReplicas {
		t.Fatalf("%+v", r)
	}
}

// Releasing a lock removes the value that was compared, and none of its siblings.
func TestAReleaseRemovesOnlyItsOwnValue(t *testing.T) {
	x := newCluster(t)
	x.do(a, vset("mine", nil))
	x.do(a, vset("yours", nil))
	if r := x.do(b, op("delifeq", "mine")); r.Int != 1 {
		t.Fatalf("%+v", r)
	}
	if r := x.do(c, op("get")); string(r.Value) != "yours" {
		t.Fatalf("%+v", r)
	}
	if r := x.do(b, op("delifeq", "mine")); r.Int != 0 {
		t.Fatalf("%+v", r)
	}
}

// FENCE grows from holder to holder. A conditional write keeps its timestamp when it is voted on again, so it must not
// win after a holder with a later timestamp.
func TestAConditionalWriteDoesNotWinBehindALaterHolder(t *testing.T) {
	x := newCluster(t)
	x.machines[b].Down(x.now, x.ids[a])
	x.giveUp()
	x.machines[b].Drift(100)
	x.expect(x.do(b, claim("one")), wire.OK)
	first := string(x.do(b, op("fence")).Value)
	x.expect(x.do(b, op("delifeq", "one")), wire.OK)
	x.machines[b].Up(x.ids[a])
	if !won(x.do(a, claim("two"))) && !won(x.do(a, claim("three"))) {
		t.Fatal("the lock is free, and cannot be had at the second try")
	}
	if second := string(x.do(a, op("fence")).Value); first == "" || second <= first {
		t.Fatalf("FENCE is %q after %q", second, first)
	}
}

// A value that a pipeline overwrote is not in the row on which its conditional write would be evaluated again.
func TestAMixedChainIsNotEvaluatedAgain(t *testing.T) {
	for name, h := range map[string]struct {
		before, other, write wire.Op
		read, want           string
	}{
		"a count": {
			op("hset", "n", "10"), op("hset", "g", "1"), chain("expire 100", "hsetnx f 1", "hincrby n 1"),
			"hget n", "11",
		},
		"a removal": {op("hset", "g", "1"), op("hset", "g", "2"), chain("hsetnx f 1", "hdel g"), "hget g", "nil"},
		"a string":  {plainSet("old"), op("del"), chain("getdel", "set new"), "get", "new"},
	} {
		t.Run(name+" after the other", func(t *testing.T) {
			x := newCluster(t)
			x.do(a, h.before)
			x.down(a)
			x.machines[b].Drift(100)
			x.expect(x.do(b, h.other), wire.OK)
			x.machines[a].Up(x.ids[c])
			x.machines[c].Up(x.ids[a])
			r := x.do(a, h.write)
			if got := replies(x.do(a, chain(h.read))); got != h.want || r.Status != wire.OK {
				t.Errorf("after %s: %s answers %s, want %s", replies(r), h.read, got, h.want)
			}
		})
		t.Run(name+" beside the other", func(t *testing.T) {
			x := newCluster(t)
			x.do(a, h.before)
			var g types.Group // it reads first, too: so it is written between the read and the vote
			g.Add(h.other.Code, h.other.Key, h.other.Args)
			_, r := x.race(wire.Op{Code: g.Code, Key: h.other.Key, Args: g.Args}, h.write)
			x.expect(r, wire.Uncertain)
		})
	}
}
