package coord

import (
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// fillUp makes a node's disk full or frees it, and tells the others if told is set.
func (x *cluster) fillUp(at int, full, told bool) {
	x.stores[at].full = full
	for i, m := range x.machines {
		if told && i != at {
			m.View.Full(x.ids[at], full)
		}
	}
}

// The next owner coordinates the writes of one with a full disk, whichever node gets the request and whether or not the
// peers know. Every node reads the result, including the full one, which stores nothing.
func TestAFullOwnerHandsItsWritesOver(t *testing.T) {
	for full := range 3 {
		for _, told := range []bool{false, true} {
			x := newCluster(t)
			x.expect(x.do(a, plainSet("old")), wire.OK)
			x.settle()
			before := x.value(full, "k")
			x.fillUp(full, true, told)
			for at := range x.machines {
				v := string(rune('0' + at))
				x.expect(x.do(at, plainSet(v)), wire.OK)
				for other := range x.machines {
					if r := x.do(other, op("get")); string(r.Value) != v || x.do(other, op("siblings")).Int != 1 {
						t.Fatalf("%d is full: set %q on %d, got %+v on %d", full, v, at, r, other)
					}
				}
			}
			if x.value(full, "k") != before {
				t.Fatalf("%d is full and took a write", full)
			}
		}
	}
}

// A node with no space to store a flush still does not return what the flush removed.
func TestAFlushWhileAnOwnerIsFull(t *testing.T) {
	for full := range 3 {
		x := newCluster(t)
		x.expect(x.do(a, plainSet("v")), wire.OK)
		x.fillUp(full, true, true)
		x.expect(x.do(full, wire.Op{Code: wire.OpFlush}), wire.OK)
		for at := range x.machines {
			if r := x.do(at, op("get")); r.Status != wire.OK || r.Found() {
				t.Fatalf("%d is full: %+v on %d", full, r, at)
			}
		}
		if !x.stores[full].replica.Flushed.IsZero() {
			t.Fatalf("%d is full and took the flush", full)
		}
	}
}

// If all disks are full, writes are refused before anything is done and reads continue. A value that only one owner
// holds cannot be written back; with Strict it is not returned.
func TestReadsGoOnWhenAllAreFull(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	x.begin(a, plainSet("alone"))
	x.wait(1000)
	x.machines[a].Reset()
	clear(x.held)
	for at := range x.machines {
		x.fillUp(at, true, true)
	}
	for at := range x.machines {
		if r := x.do(at, plainSet("v")); r.Status != wire.Failed || !strings.HasPrefix(r.Err, "MISCONF") {
			t.Fatalf("%+v", r)
		}
		if r := x.do(at, op("get")); string(r.Value) != "alone" {
			t.Fatalf("%+v on %d", r, at)
		}
	}
	x.machines[b].cfg.Strict = true
	x.expect(x.do(b, op("get")), wire.ClusterDown)
}

// If too few owners have space, fallbacks store hints. The full owners, which agree with each other, must not outvote
// the one that has the write.
func TestHintsReplaceFullOwners(t *testing.T) {
	x := newClusterOf(t, 4)
	x.expect(x.do(a, plainSet("old")), wire.OK)
	x.fillUp(b, true, true)
	x.fillUp(c, true, true)
	x.expect(x.do(b, plainSet("v")), wire.OK)
	if x.value(a, "k") != "v" || x.hint(d, "k") != "v" {
		t.Fatalf("owner %q, hint %q", x.value(a, "k"), x.hint(d, "k"))
	}
	x.fillUp(a, true, true)
	for at := range x.machines {
		if r := x.do(at, op("get")); string(r.Value) != "v" {
			t.Fatalf("%+v on %d", r, at)
		}
	}
	if r := x.do(a, plainSet("w")); r.Status != wire.Failed || x.value(a, "k") != "v" {
		t.Fatalf("%+v", r)
	}
}

// Writes that were in progress when the disk filled up are still stored, up to a limit.
func TestTheReserveOfAFullDisk(t *testing.T) {
	x := newCluster(t)
	large := strings.Repeat("x", reserveBytes*2/3)
	x.expect(x.filledMeanwhile(77, large), wire.OK)
	x.expect(x.filledMeanwhile(78, large), wire.Uncertain)
	x.stores[b].full = false
	x.expect(x.do(b, plainSet("v")), wire.OK)
	x.expect(x.filledMeanwhile(79, large), wire.OK)
}

// filledMeanwhile writes through b, whose disk is full before the answer comes.
func (x *cluster) filledMeanwhile(token uint64, value string) wire.Result {
	x.stores[b].full = false
	x.machines[b].Exec(x.now, token, []wire.Op{plainSet(value)})
	x.hand(b, a)
	x.stores[b].full = true
	x.hand(a, b)
	x.settle()
	return x.done[token]
}

// hand delivers only the messages from one node to another.
func (x *cluster) hand(from, to int) {
	for _, o := range x.machines[from].Effects().Peers {
		if o.To == x.ids[to] {
			items := lasting(o.Items)
			x.machines[from].Reset()
			x.machines[to].Step(x.now, x.ids[from], items)
			return
		}
	}
}

// If no owner is known to have space, the write is offered to those that had none: one may have space by now.
func TestSpaceComesBackWhileAnotherDiskFillsUp(t *testing.T) {
	x := newClusterOf(t, 3)
	x.fillUp(b, true, true)
	x.stores[b].full = false // nobody has been told
	x.fillUp(c, true, false)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	if x.value(b, "k") != "v" {
		t.Fatalf("b has %q", x.value(b, "k"))
	}
}

// A DEL that finds nothing is a read: a deletion that only one owner holds is written back to another first.
func TestDelOfMissingKeyReplicatesTombstone(t *testing.T) {
	x := newClusterOf(t, 3)
	x.machines[a].cfg.Strict = true
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.machines[a].Exec(x.now, 77, []wire.Op{op("del")})
	x.hand(a, b)
	x.hand(b, a)
	x.machines[a].Reset() // no copy leaves
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	x.wait(1000)
	x.ends(77, wire.Uncertain)
	clear(x.held)
	if r := x.do(a, op("del")); r.Status != wire.OK || r.Int != 0 {
		t.Fatalf("%+v", r)
	}
	if x.value(b, "k") == "v" && x.value(c, "k") == "v" {
		t.Fatal("answered 0, and the deletion dies with its coordinator")
	}
}

// A reader with a full disk remembers the flushes it was told of, because a later answer may have what they removed.
func TestAReaderWithoutSpaceRemembersFlushes(t *testing.T) {
	first, second := causal.Dot{Actor: 1, Seq: 1}, causal.Dot{Actor: 1, Seq: 2}
	holding := func(d causal.Dot) causal.Row {
		return causal.Row{}.Add(causal.Version{Dot: d, Kind: causal.KindString})
	}
	var dropped causal.Clock
	dropped.Add(first)
	dropped.Add(second)
	p := &findings{}
	if row := p.withoutFlushed(holding(first), &wire.Message{}); len(row.Versions) != 1 {
		t.Error("nothing was flushed yet")
	}
	if row := p.withoutFlushed(holding(first),
		&wire.Message{Flags: wire.FlagFlushed, Clock: &dropped}); len(row.Versions) != 0 {
		t.Error("a flushed value is shown")
	}
	if row := p.withoutFlushed(holding(second), &wire.Message{}); len(row.Versions) != 0 {
		t.Error("a flushed value is shown since another owner has not heard of the flush")
	}
}

// A reader with a full disk stores nothing, so an actor can be retired without what it has merged. Its write-back must
// not remove the acknowledged value that the void one had replaced.
func TestAWriteBackOfAVoidValueIsRefused(t *testing.T) {
	for _, void := range []wire.Op{plainSet("void"), op("set", "void", "ex", "100")} { // the second can be collected
		refusesVoid(t, void)
	}
}

func refusesVoid(t *testing.T, void wire.Op) {
	for _, kind := range []wire.Kind{wire.MsgWrite, wire.MsgWriteAll} {
		x := newCluster(t)
		x.expect(x.do(a, plainSet("kept")), wire.OK)
		x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
		x.begin(a, void)
		key, heard := []byte("k"), x.stores[a].rows["k"]
		x.stores[b].Replica(0).Clock.Add(heard.Versions[0].Dot) // as retiring an actor does
		x.machines[b].Step(x.now, x.ids[c], lasting([]wire.Message{{
			Kind: kind, ID: 1, Flags: wire.FlagMayDepend, ActorID: newActor(c),
			Key: key, Row: heard, Rows: []wire.KeyRow{{Key: key, Row: heard}},
		}}))
		if row := x.stores[b].rows["k"]; len(row.Versions) != 1 || string(row.Versions[0].Payload) != "kept" {
			t.Errorf("after an item of kind %d the row is %+v", kind, row)
		}
	}
}

// One disk is full when a copy arrives, and has space again when the next owner's is found to be full.
func TestAnOwnerThatHasSpaceAgainIsAskedAgain(t *testing.T) {
	x := newCluster(t)
	x.machines[a].cfg.Strict = true
	x.fillUp(b, true, false)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	id := x.begin(a, plainSet("v"))
	x.fillUp(b, true, true)
	x.answer(a, b, wire.Message{Kind: wire.MsgAck, Flags: wire.FlagRefused})
	x.fillUp(b, false, true)
	x.fillUp(c, true, true)
	clear(x.held)
	x.answer(a, c, wire.Message{Kind: wire.MsgAck, Flags: wire.FlagRefused})
	x.ends(id, wire.OK)
}
