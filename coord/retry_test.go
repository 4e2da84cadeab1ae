package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// alone drives the first owner step by step. It writes a SET on its own row, and the second owner answers that it held
// a value which the write had not seen. alone returns the ID of the first attempt.
func alone(t *testing.T) (x *cluster, m *Machine, first uint64) {
	x = newCluster(t)
	m = x.machines[a]
	m.Exec(x.now, 1, []wire.Op{plainSet("three")})
	first = asked(m, x.ids[b], wire.MsgWrite)
	m.Reset()
	m.Step(x.now, x.ids[b], []wire.Message{{Kind: wire.MsgAck, ID: first, Flags: wire.FlagUncovered}})
	if len(m.Effects().Done) != 0 {
		t.Fatal("answered, and the other value stands beside it")
	}
	return x, m, first
}

// asked returns the ID of the last request of a kind to a peer.
func asked(m *Machine, to ring.NodeID, kind wire.Kind) (id uint64) {
	for _, o := range m.Effects().Peers {
		for _, it := range o.Items {
			if o.To == to && it.Kind == kind {
				id = it.ID
			}
		}
	}
	return id
}

func TestASetThatIsWrittenAgainIsAcknowledgedAnew(t *testing.T) {
	x, m, first := alone(t)
	second := asked(m, x.ids[b], wire.MsgRead)
	two := causal.Version{Dot: causal.Dot{Actor: newActor(b), Seq: 1}, HLC: 1 << 62, Payload: []byte("two")}
	m.Step(x.now, x.ids[b], []wire.Message{
		{Kind: wire.MsgRow, ID: second, Flags: wire.FlagInSync, Row: causal.Row{}.Add(two)},
	})
	if n := len(x.stores[a].rows["k"].Versions); n != 1 {
		t.Fatalf("%d versions", n)
	}
	m.Step(x.now, x.ids[c], []wire.Message{{Kind: wire.MsgAck, ID: first}})
	if len(m.Effects().Done) != 0 {
		t.Fatal("a late acknowledgement of the first attempt was taken for one of the second")
	}
	m.Step(x.now, x.ids[b], []wire.Message{{Kind: wire.MsgAck, ID: second}})
	if done := m.Effects().Done; len(done) != 1 || done[0].Result.Status != wire.OK {
		t.Fatalf("%+v", done)
	}
}

// Another SET replaces the first attempt before its quorum read, and has not seen the conflicting value either. That
// value may be older and acknowledged, so the outcome is uncertain.
func TestASetThatWasReplacedIsUncertainWhileAnotherValueStands(t *testing.T) {
	for _, stands := range []bool{true, false} {
		x, m, _ := alone(t)
		second := asked(m, x.ids[b], wire.MsgRead)
		m.Exec(x.now, 2, []wire.Op{plainSet("four")})
		m.Reset()
		met, want := causal.Row{}, wire.OK
		if stands {
			two := causal.Version{
				Dot: causal.Dot{Actor: newActor(b), Seq: 1}, Kind: causal.KindString, HLC: 1, Payload: []byte("two"),
			}
			met, want = met.Add(two), wire.Uncertain
		}
		m.Step(x.now, x.ids[b], []wire.Message{{Kind: wire.MsgRow, ID: second, Flags: wire.FlagInSync, Row: met}})
		if done := m.Effects().Done; len(done) != 1 || done[0].Token != 1 || done[0].Result.Status != want {
			t.Errorf("%v: %+v", stands, done)
		}
	}
}

// field returns a value of the field f that an owner has written alone, with a clock that is ahead.
func field(owner int, value string) causal.Version {
	return causal.Version{
		Dot: causal.Dot{Actor: newActor(owner), Seq: 1}, Kind: causal.KindHash, HLC: 1 << 62,
		Payload: causal.ElementPayload([]byte("f"), []byte(value)),
	}
}

// The same holds for a field of a hash, be that small or large.
func TestAFieldThatWasReplacedIsUncertainWhileAnotherValueStands(t *testing.T) {
	for _, stands := range []bool{true, false} {
		for _, x := range []*cluster{newCluster(t), filled(t, "hset")} {
			m := x.machines[a]
			m.Exec(x.now, 11, []wire.Op{op("hset", "f", "three")})
			first := asked(m, x.ids[b], wire.MsgWrite)
			m.Step(x.now, x.ids[b], []wire.Message{{Kind: wire.MsgAck, ID: first, Flags: wire.FlagUncovered}})
			second := asked(m, x.ids[b], wire.MsgRead)
			m.Exec(x.now, 12, []wire.Op{op("hset", "f", "four")})
			m.Reset()
			met, want := causal.Row{}, wire.OK
			if stands {
				met, want = met.Add(field(b, "two")), wire.Uncertain
			}
			m.Step(x.now, x.ids[b], []wire.Message{{Kind: wire.MsgRow, ID: second, Flags: wire.FlagInSync, Row: met}})
			if done := m.Effects().Done; len(done) != 1 || done[0].Token != 11 || done[0].Result.Status != want {
				t.Errorf("%v: %+v", stands, done)
			}
		}
	}
}

// The owner that forwarded an HSET lacks its delta's predecessors, and has a value of the field that the coordinator
// had not seen. It finds that out only when the full row arrives.
func TestAFieldWhoseDeltaWasBufferedIsWrittenAgain(t *testing.T) {
	x := filled(t, "hset")
	x.machines[a].Exec(x.now, 11, []wire.Op{op("hset", "g", "nobody hears of it")})
	x.machines[a].Reset()
	x.machines[b].Step(x.now, x.ids[c], []wire.Message{
		{Kind: wire.MsgWrite, Key: []byte("k"), ActorID: newActor(c), Row: causal.Row{}.Add(field(c, "two"))},
	})
	x.expect(x.do(b, op("hset", "f", "three")), wire.OK)
	if r := x.do(b, op("hget", "f")); string(r.Value) != "three" {
		t.Fatalf("the field is %q after an acknowledged HSET", r.Value)
	}
}

// A later copy is the current row. Its receiver assumes that the write had seen all of it, so the sender must note the
// conflict.
func TestASetThatGainedASiblingIsWrittenAgain(t *testing.T) {
	x := newCluster(t)
	m := x.machines[a]
	m.Exec(x.now, 1, []wire.Op{plainSet("three")})
	m.Reset()
	two := causal.Version{
		Dot: causal.Dot{Actor: newActor(c), Seq: 1}, Kind: causal.KindString, HLC: 1 << 62, Payload: []byte("two"),
	}
	m.Step(x.now, x.ids[c], []wire.Message{
		{Kind: wire.MsgWrite, Key: []byte("k"), ActorID: newActor(c), Row: causal.Row{}.Add(two)},
	})
	m.Reset()
	m.Tick(x.now + 20) // b is slow: c is asked
	m.Step(x.now+20, x.ids[c], []wire.Message{{Kind: wire.MsgAck, ID: asked(m, x.ids[c], wire.MsgWrite)}})
	if done := m.Effects().Done; len(done) != 0 {
		t.Fatalf("answered, and the other value stands beside it: %+v", done)
	}
	if asked(m, x.ids[c], wire.MsgRead)+asked(m, x.ids[b], wire.MsgRead) == 0 {
		t.Fatal("no quorum is read")
	}
}

// The same holds if the second of two fields has gained a sibling.
func TestFieldsThatGainedASiblingAreWrittenAgain(t *testing.T) {
	x := newCluster(t)
	m := x.machines[a]
	m.Exec(x.now, 1, []wire.Op{op("hset", "e", "one", "f", "three")})
	m.Step(x.now, x.ids[c], []wire.Message{
		{Kind: wire.MsgWrite, Key: []byte("k"), ActorID: newActor(c), Row: causal.Row{}.Add(field(c, "two"))},
	})
	m.Reset()
	m.Tick(x.now + 20) // b is slow: c is asked
	m.Step(x.now+20, x.ids[c], []wire.Message{{Kind: wire.MsgAck, ID: asked(m, x.ids[c], wire.MsgWrite)}})
	if done := m.Effects().Done; len(done) != 0 {
		t.Fatalf("answered, and the other value stands beside it: %+v", done)
	}
}

// Once a first attempt is stored, no reply may say that the write was not applied.
func TestASetThatCannotBeWrittenAgainIsUncertain(t *testing.T) {
	x, m, _ := alone(t)
	m.cfg.Strict = true
	m.Tick(x.now + 2000)
	if done := m.Effects().Done; len(done) != 1 || done[0].Result.Status != wire.Uncertain {
		t.Fatalf("%+v", done)
	}
}

// A disconnected owner does not make a SET cost more: the first owner sends one copy and reads nobody.
func TestASetCostsTheSameWhileAnOwnerIsAway(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.down(c)
	before := x.sent
	x.expect(x.do(a, plainSet("w")), wire.OK)
	if n := x.sent - before; n != 2 || x.machines[a].Stats.ReadFirst != 0 {
		t.Fatalf("%d items instead of a copy and its acknowledgement", n)
	}
}

// An owner that acknowledges a copy and disconnects before the reply no longer counts: it may return without its last
// second of writes, be in sync again, and answer reads without the write.
func TestADisconnectedOwnersAcknowledgementDoesNotCount(t *testing.T) {
	x := newCluster(t)
	m := x.machines[a]
	m.cfg.W, m.cfg.Strict = 3, true
	x.held[[2]int{a, c}] = true
	id := x.begin(a, plainSet("v")) // b has it
	m.Down(x.now, x.ids[b])
	m.Down(x.now, x.ids[c])
	x.held[[2]int{a, c}] = false
	m.Up(x.ids[c])
	x.wait(20) // now c has it, too
	if r, ok := x.done[id]; ok {
		t.Fatalf("answered by the word of an owner that is gone: %+v", r)
	}
	m.Up(x.ids[b])
	x.wait(20)
	x.ends(id, wire.OK)
}

// Answers from before a pause may be stale. A write that read them ends without being applied, because its client has
// stopped waiting.
func TestAQuorumReadFromBeforeAPauseIsDiscarded(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.machines[a].Exec(x.now, 77, []wire.Op{op("del")})
	x.hand(a, b)
	x.now += 2000 // answers come before the timers
	x.hand(b, a)
	x.settle()
	x.ends(77, wire.NoReplicas)
	if x.value(a, "k") != "v" {
		t.Fatal("deleted all the same")
	}
}
