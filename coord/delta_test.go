package coord

import (
	"fmt"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// filled returns a cluster in which the key is a collection of a thousand elements.
func filled(t *testing.T, command string) *cluster {
	x := newCluster(t)
	o := op(command)
	for i := range 1000 {
		o.Args = append(o.Args, fmt.Appendf(nil, "element %d", i))
		if command == "hset" {
			o.Args = append(o.Args, []byte("value"))
		}
	}
	x.expect(x.do(a, o), wire.OK)
	return x
}

// same fails unless all owners hold the same row.
func (x *cluster) same() {
	x.t.Helper()
	for i := range x.stores[:3] {
		if !causal.Same(x.stores[i].rows["k"], x.stores[0].rows["k"]) {
			x.t.Fatalf("owner %d differs from the first", i)
		}
	}
}

// Popping one element from a large collection does not send the others, whichever node gets the request.
func TestAPopSendsADelta(t *testing.T) {
	for fill, take := range map[string]string{"rpush": "rpop", "sadd": "spop", "hset": "hsetnx"} {
		for _, at := range []int{a, b, d} {
			x := filled(t, fill)
			before := x.bytes
			for i := range 5 {
				o := op(take)
				if take == "hsetnx" {
					o = op(take, fmt.Sprint("new ", i), "v")
				}
				x.expect(x.do(at, o), wire.OK)
			}
			if n := x.bytes - before; n > 5*1000 {
				t.Errorf("five %s at %d send %d bytes", take, at, n)
			}
			x.same()
		}
	}
}

// An owner that missed a write can still vote, as can one that has a write the others lack.
func TestAnOwnerThatMissedAWriteVotesOnFullState(t *testing.T) {
	x := filled(t, "rpush")
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	x.begin(a, op("rpush", "nobody hears of it"))
	for _, m := range x.machines { // what was under way is lost
		m.Reset()
	}
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = false, false
	if r := x.do(a, op("rpop")); string(r.Value) != "nobody hears of it" {
		t.Fatalf("%+v", r)
	}
	x.same()
}

// Deleting the field with the empty name leaves the other fields, also on the owner that forwarded the write.
func TestDeletingTheEmptyFieldKeepsTheHash(t *testing.T) {
	for _, at := range []int{a, b, c, d} {
		x := filled(t, "hset")
		x.expect(x.do(a, op("hset", "", "v")), wire.OK)
		x.expect(x.do(at, op("hdel", "")), wire.OK)
		x.same()
		if r := x.do(b, op("hlen")); r.Int != 1000 {
			t.Fatalf("%d fields are left", r.Int)
		}
	}
}

// A read on any owner costs only what it reads, even if a large collection is never the same on two owners.
func TestAReadDuringWritesTransfersNoFullState(t *testing.T) {
	for _, at := range []int{a, b, c, d} {
		x := filled(t, "hset")
		before := x.bytes
		for i := range 5 {
			x.machines[a].Exec(x.now, 1000, []wire.Op{op("hset", "element 7", fmt.Sprint(i))})
			x.machines[at].Exec(x.now, 2000, []wire.Op{op("hget", "element 7")})
			x.machines[at].Exec(x.now, 2001, []wire.Op{op("hlen")})
			x.machines[a].Exec(x.now, 3000, []wire.Op{op("hsetnx", "element 8", "v")}) // which writes nothing
			x.machines[a].Exec(x.now, 1001, []wire.Op{op("hset", "element 9", fmt.Sprint(i))})
			x.settle()
			if r := x.done[2000]; r.Status != wire.OK || at == a && string(r.Value) != fmt.Sprint(i) {
				t.Fatalf("at %d: %+v", at, r)
			}
			if r := x.done[2001]; r.Int != 1000 {
				t.Fatalf("at %d: %+v", at, r)
			}
		}
		if n := x.bytes - before; n > 5*1500 {
			t.Errorf("five reads at %d beside writes send %d bytes", at, n)
		}
		x.same()
	}
}

// The same holds for SINTER, EVAL_RO and transactions that read.
func TestAMultiKeyReadDuringWritesTransfersNoFullState(t *testing.T) {
	for _, at := range []int{a, b, c, d} {
		x, fill := newCluster(t), "hset {k}a"
		for i := range 1000 {
			fill += fmt.Sprintf(" field:%d value", i)
		}
		x.group(a, "1000", fill)
		before := x.bytes
		for i := range 5 {
			set := op("hset", "field:7", fmt.Sprint(i))
			set.Key = []byte("{k}a")
			x.machines[a].Exec(x.now, 1000, []wire.Op{set})
			x.machines[at].Exec(x.now, 2000, []wire.Op{groupOp(nil, "hlen {k}a", "hlen {k}b")})
			x.settle()
			if got := replies(x.done[2000]); got != "1000 0" {
				t.Fatalf("at %d: %s", at, got)
			}
		}
		if n := x.bytes - before; n > 5*1500 {
			t.Errorf("five reads at %d beside writes send %d bytes", at, n)
		}
	}
}

// It also holds for a write that finds nothing to do after its quorum read, such as a script that only reads, or the
// second of two removals of one element.
func TestANoOpWriteTransfersNoFullState(t *testing.T) {
	x, fill := newCluster(t), "hset {k}a"
	for i := range 1000 {
		fill += fmt.Sprintf(" field:%d value", i)
	}
	x.group(a, "1000", fill)
	remove := op("hdel", "field:7")
	remove.Key = []byte("{k}a")
	before := x.bytes
	x.machines[a].Exec(x.now, 1000, []wire.Op{remove})
	x.machines[a].Exec(x.now, 1001, []wire.Op{remove})
	x.machines[a].Exec(x.now, 1002, []wire.Op{groupOp(nil, "hdel {k}a field:7", "hlen {k}a")})
	x.settle()
	x.ends(1001, wire.OK)
	if x.done[1000].Int != 1 || x.done[1001].Int != 0 || replies(x.done[1002]) != "0 999" {
		t.Fatalf("%+v", x.done)
	}
	if n := x.bytes - before; n > 1500 {
		t.Errorf("they send %d bytes", n)
	}
}

// EXEC after WATCH sends deltas of large collections, and full state only to an owner that needs it.
func TestATransactionThatComparesCostsWhatItTouches(t *testing.T) {
	x := newCluster(t)
	fill := "hset {k}a"
	for i := range 1000 {
		fill += fmt.Sprintf(" field:%d value", i)
	}
	x.group(a, "1000", fill)
	for _, at := range []int{a, b, d, a} {
		before := x.bytes
		mark := x.mark("{k}a")
		if r := x.do(at, groupOp(map[string][]byte{"{k}a": mark}, "hset {k}a field:1 new",
			"set {k}b x")); r.Status != wire.OK || r.Form == types.Null {
			t.Fatalf("at %d: %+v", at, r)
		}
		if n := x.bytes - before; n > 2000 {
			t.Errorf("at %d it sends %d bytes", at, n)
		}
	}
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	lost := op("hset", "lost", "1")
	lost.Key = []byte("{k}a")
	x.begin(a, lost)
	for _, m := range x.machines { // what was under way is lost
		m.Reset()
	}
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = false, false
	if r := x.do(a, groupOp(map[string][]byte{"{k}a": x.mark("{k}a")}, "hset {k}a field:2 new")); r.Status != wire.OK ||
		r.Form == types.Null {
		t.Fatalf("%+v", r)
	}
	x.group(b, "1001", "hlen {k}a")
}

// If a transaction needs the votes of several owners that missed a write, each is sent the full state.
func TestAllOwnersThatMissedAWriteGetFullState(t *testing.T) {
	x := newCluster(t)
	for _, m := range x.machines {
		m.cfg.W = 3
	}
	fill := "hset {k}a"
	for i := range 1000 {
		fill += fmt.Sprintf(" field:%d value", i)
	}
	x.group(a, "1000", fill)
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	alone := op("hset", "field:2", "nobody hears of it")
	alone.Key = []byte("{k}a")
	x.begin(a, alone)
	for _, m := range x.machines { // what was under way is lost
		m.Reset()
	}
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = false, false
	if r := x.do(a, groupOp(nil, "hsetnx {k}a new v", "set {k}b x")); r.Status != wire.OK {
		t.Fatalf("%+v", r)
	}
	x.group(b, "1001", "hlen {k}a")
}

// A large collection that changed while its full state was in transit, as in read repair, is not searched once per
// element. If it is, this test times out.
func TestLateFullStateIsScannedOnce(t *testing.T) {
	x, o := newCluster(t), op("sadd")
	for i := range 150_000 {
		o.Args = append(o.Args, fmt.Appendf(nil, "%d", i))
	}
	x.expect(x.do(a, o), wire.OK)
	row := x.stores[a].rows["k"].Flat()
	x.expect(x.do(a, op("sadd", "meanwhile")), wire.OK)
	late := wire.Message{
		Kind: wire.MsgWrite, Partition: o.Partition, Slot: o.Slot, Key: o.Key, ActorID: row.Vector[0].Actor, Row: row,
	}
	x.machines[b].Step(x.now, x.machines[a].cfg.Self, []wire.Message{late})
	x.same()
}

// After a pause an owner finds many requests for a large collection, and flattens it once for all of them, until it
// changes.
func TestQueuedRequestsShareOneFlattenedRow(t *testing.T) {
	x := filled(t, "rpush")
	m, s := x.machines[b], x.stores[b]
	questions := make([]wire.Message, 20)
	for i := range questions {
		questions[i] = wire.Message{Kind: wire.MsgRead, ID: uint64(i + 1), Key: []byte("k")}
	}
	s.rows["k"] = s.rows["k"].ToLarge(1)
	m.Step(x.now, x.ids[a], questions)
	s.rows["k"] = s.rows["k"].Add(causal.Version{Dot: causal.Dot{Actor: 99, Seq: 1}, Kind: causal.KindTombstone})
	m.Step(x.now, x.ids[a], questions)
	lists := map[*causal.Version]int{}
	for _, o := range m.Effects().Peers {
		for i := range o.Items {
			versions := o.Items[i].Row.Versions
			lists[&versions[0]]++
			if len(versions) != 1000+i/len(questions) {
				t.Fatalf("answer %d has %d versions", i, len(versions))
			}
		}
	}
	if len(lists) != 2 {
		t.Errorf("%d lists of two rows", len(lists))
	}
}
