package coord

import (
	"fmt"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onlyAtA returns a cluster in which only A has a transaction on {k}a and {k}b, and B fetches. It also returns the
// nodes that B asked.
func onlyAtA(t *testing.T) (x *cluster, asked *[]ring.NodeID) {
	x, asked = newCluster(t), new([]ring.NodeID)
	x.machines[b].Buffer.Fetch = func(_ int64, _ ring.Partition, peer ring.NodeID) bool {
		*asked = append(*asked, peer)
		return true
	}
	x.group(a, "OK OK", "set {k}a 1", "set {k}b 1")
	for _, s := range x.stores[b:] {
		clear(s.rows)
		s.replica.Clock = causal.Clock{}
	}
	x.held[[2]int{a, c}], x.held[[2]int{c, a}] = true, true
	return x, asked
}

func getA() wire.Op {
	o := op("get")
	o.Key = []byte("{k}a")
	return o
}

// fetched gives a node all rows of another.
func (x *cluster) fetched(at, from int) {
	for key, row := range x.stores[from].rows {
		var dots []causal.Dot
		for _, v := range row.Versions {
			dots = append(dots, v.Dot)
		}
		x.stores[at].Put(wire.Ref{Key: []byte(key)}, row, dots)
	}
	x.stores[at].replica.Clock.Union(&x.stores[from].replica.Clock)
	x.machines[at].Fetched(x.now, 0, x.ids[from])
	x.settle()
}

func TestOneRowOfATransactionWaitsForTheOthers(t *testing.T) {
	x, asked := onlyAtA(t)
	id := x.begin(a, getA())
	if _, done := x.done[id]; done || len(*asked) != 1 || (*asked)[0] != x.ids[a] || len(x.stores[b].rows) > 0 {
		t.Fatalf("answered: %v, asked %v, and B has %d rows", done, *asked, len(x.stores[b].rows))
	}
	x.fetched(b, a)
	if r := x.done[id]; string(r.Value) != "1" || len(x.torn()) > 0 || len(x.stores[b].rows) != 2 {
		t.Fatalf("%q is answered, B has %d rows, and %v a part", r.Value, len(x.stores[b].rows), x.torn())
	}
	if m := &x.machines[b].Buffer; len(m.rows) > 0 || m.bytes[onClock] != 0 {
		t.Errorf("%d items of %d bytes are left", len(m.rows), m.bytes[onClock])
	}
}

// An answer to a read is buffered in the same way.
func TestAReaderWaitsForTheOthers(t *testing.T) {
	x, _ := onlyAtA(t)
	id := x.begin(b, getA())
	if _, done := x.done[id]; done || len(x.stores[b].rows) > 0 {
		t.Fatalf("answered: %v, and B has %d rows", done, len(x.stores[b].rows))
	}
	x.fetched(b, a)
	if string(x.done[id].Value) != "1" || len(x.torn()) > 0 {
		t.Fatalf("%q is answered, and %v have a part", x.done[id].Value, x.torn())
	}
}

// The sync is slow. With Strict the row is not stored alone, and the read need not fail.
func TestAReadThatWaitsForLongIsHandedOver(t *testing.T) {
	x, _ := onlyAtA(t)
	x.fetched(c, a)
	clear(x.held)
	x.machines[b].cfg.Strict = true
	id := x.begin(b, getA())
	for range 9 {
		x.wait(x.machines[b].cfg.Timeout / 10)
	}
	if r := x.done[id]; string(r.Value) != "1" || len(x.torn()) > 0 {
		t.Fatalf("%+v is answered, and %v have a part", r, x.torn())
	}
}

// Predecessors that no owner has are not awaited, because a sync that started after the row arrived brings all that
// exist.
func TestPredecessorsThatExistNowhereAreNotAwaited(t *testing.T) {
	x, asked := onlyAtA(t)
	delete(x.stores[a].rows, "{k}b")
	id := x.begin(a, getA())
	for range 2 {
		x.machines[b].Fetched(x.now, 0, x.ids[a])
		x.settle()
	}
	if r := x.done[id]; string(r.Value) != "1" || len(*asked) != 2 {
		t.Fatalf("%q is answered after %d questions", r.Value, len(*asked))
	}
}

func TestBufferedMessagesExpire(t *testing.T) {
	x, _ := onlyAtA(t)
	x.begin(a, getA())
	m := &x.machines[b].Buffer
	if len(m.rows) != 1 || m.bytes[onClock] == 0 {
		t.Fatal("nothing is buffered")
	}
	x.wait(1001)
	if len(m.rows) > 0 || m.bytes[onClock] != 0 {
		t.Errorf("%d items of %d bytes are left", len(m.rows), m.bytes[onClock])
	}
	x.begin(a, getA())
	x.down(a)
	if len(m.rows) > 0 || m.bytes[onClock] != 0 {
		t.Errorf("%d items of %d bytes are left of a connection", len(m.rows), m.bytes[onClock])
	}
}

// The predecessors need not come from the sender, nor by a sync.
func TestPredecessorsMayArriveFromAnySource(t *testing.T) {
	x, _ := onlyAtA(t)
	x.begin(b, getA())
	id := x.begin(a, getA())
	row := x.stores[a].rows["{k}b"]
	x.stores[b].Put(wire.Ref{Key: []byte("{k}b")}, row, []causal.Dot{row.Versions[0].Dot})
	x.wait(10)
	if r, m := x.done[id], &x.machines[b].Buffer; string(r.Value) != "1" || len(m.rows) > 0 || m.bytes[onClock] != 0 {
		t.Fatalf("%q is answered, and %d items of %d bytes are left", r.Value, len(m.rows), m.bytes[onClock])
	}
}

// With R=1 an APPEND reads nobody before it writes. An owner that refused the transaction, or was disconnected, must
// not store the single row, however it arrives.
func TestAWriteOverOneRowOfATransactionWaitsForTheOthers(t *testing.T) {
	more := op("append", "2")
	more.Key = []byte("{k}a")
	for _, why := range []string{"refused", "away"} {
		for _, how := range []string{"as a copy", "with the answer", "beside another row"} {
			t.Run(why+", "+how, func(t *testing.T) {
				x, asked := onlyAtA(t)
				m, has := x.machines[b], x.stores[a].rows
				m.cfg.R, x.machines[a].cfg.R = 1, 1
				rows := []wire.KeyRow{{Key: []byte("{k}a"), Row: has["{k}a"]}, {Key: []byte("{k}b"), Row: has["{k}b"]}}
				all := wire.Message{Kind: wire.MsgWriteAll, Flags: wire.FlagConditional, ActorID: newActor(a),
					Rows: rows}
				if why == "away" {
					m.View.ReadFirstUnless(func(ring.Partition) bool { return false })
				} else {
					x.inSync[b] = false
					m.Step(x.now, x.ids[a], []wire.Message{all})
					x.inSync[b] = true
				}
				var id uint64
				switch how {
				case "as a copy":
					id = x.begin(a, more)
				case "with the answer":
					id = x.begin(b, more)
				default:
					id = x.begin(a, groupOp(nil, "append {k}a 2", "set {k}c 1"))
				}
				if len(*asked) != 1 || len(x.stores[b].rows) > 0 {
					t.Fatalf("asked %v, and B has %d rows", *asked, len(x.stores[b].rows))
				}
				x.fetched(b, a)
				x.ends(id, wire.OK)
			})
		}
	}
}

// B refuses two transactions. Whatever becomes of the other, it takes no write over one row of the one it still lacks.
func TestARefusedTransactionIsNotForgottenOverAnother(t *testing.T) {
	for _, other := range []string{"an earlier one comes after all", "a later one is of another coordinator"} {
		t.Run(other, func(t *testing.T) {
			x := newCluster(t)
			m := x.machines[b]
			m.Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return true }
			for i, y := range x.machines {
				y.cfg.R = 1
				for j := range x.machines {
					x.held[[2]int{i, j}] = true
				}
			}
			refused := func(at int, one, two string) []wire.Message {
				x.begin(at, groupOp(nil, "set "+one+" 1", "set "+two+" 1"))
				has := x.stores[at].rows
				rows := []wire.KeyRow{{Key: []byte(one), Row: has[one]}, {Key: []byte(two), Row: has[two]}}
				all := []wire.Message{{Kind: wire.MsgWriteAll, Flags: wire.FlagConditional, ActorID: newActor(at),
					Rows: rows}}
				x.inSync[b] = false
				m.Step(x.now, x.ids[at], all)
				x.inSync[b] = true
				return all
			}
			if other == "an earlier one comes after all" {
				earlier := refused(a, "{k}c", "{k}d")
				refused(a, "{k}a", "{k}b")
				m.Step(x.now, x.ids[a], earlier)
			} else {
				refused(a, "{k}a", "{k}b")
				x.machines[c].Down(x.now, x.ids[a])
				x.machines[c].View.SetSkewed(x.ids[b], true)
				refused(c, "{k}c", "{k}d")
			}
			x.held[[2]int{a, b}], x.held[[2]int{b, a}] = false, false
			more := op("append", "2")
			more.Key = []byte("{k}a")
			x.begin(a, more)
			if len(x.torn()) > 0 {
				t.Fatalf("torn at %v", x.torn())
			}
		})
	}
}

// With Strict a copy waits for all its predecessors. If they are large, its coordinator must wait as long.
func TestACopyThatWaitsForALargeSyncIsWaitedFor(t *testing.T) {
	for _, announced := range []string{"before", "after"} {
		x, _ := onlyAtA(t)
		for _, m := range x.machines {
			m.cfg.Strict, m.cfg.Travel = true, wire.Travel{Free: 1000, PerMs: 1}
		}
		announce := func(when string) {
			if when == announced {
				x.machines[b].Step(x.now, x.ids[a], []wire.Message{wire.AnnounceLarge(wire.MsgSynced, 77, 3000)})
				x.settle()
			}
		}
		announce("before")
		more := op("append", "2")
		more.Key = []byte("{k}a")
		id := x.begin(a, more)
		announce("after")
		x.wait(2500)
		x.expectOpen(id)
		x.fetched(b, a)
		x.ends(id, wire.OK)
	}
}

// orphanDelta is a copy whose predecessor never arrives.
func orphanDelta(id uint64, payload []byte) wire.Message {
	base, dot := causal.Dot{Actor: 99, Seq: id}, causal.Dot{Actor: 99, Seq: id + 1}
	row := causal.Row{}.Add(causal.Version{Dot: dot, Kind: causal.KindHash, Payload: payload})
	row.Delta = &causal.Delta{From: causal.Vector{base}, Kind: causal.KindHash}
	return wire.Message{Kind: wire.MsgWrite, ID: id, ActorID: 99, Key: []byte("h"), Row: row}
}

func TestBufferedDeltasAreDiscarded(t *testing.T) {
	for name, end := range map[string]func(*cluster){
		"expiry":     func(x *cluster) { x.wait(deltaTTL + 10) },
		"disconnect": func(x *cluster) { x.down(a) },
	} {
		x := newCluster(t)
		buffer := &x.machines[b].Buffer
		x.machines[b].Step(x.now, x.ids[a], []wire.Message{orphanDelta(1, []byte("\x01fv"))})
		x.wait(deltaTTL / 2)
		if len(buffer.deltas) != 1 || buffer.bytes[onKey] == 0 {
			t.Fatalf("%s: the delta is not buffered", name)
		}
		end(x)
		if len(buffer.deltas) > 0 || buffer.bytes[onKey] != 0 {
			t.Errorf("%s: %d keys and %d bytes are left", name, len(buffer.deltas), buffer.bytes[onKey])
		}
	}
}

func TestAnEarlyDeltaFromAnotherSiteDelaysNoLocalOne(t *testing.T) {
	x := newCluster(t)
	crossed := orphanDelta(1, []byte("\x01fv"))
	crossed.ID, crossed.Flags = 0, wire.FlagPassedOn
	x.machines[b].Step(x.now, x.ids[c], []wire.Message{crossed})

	dot := causal.Dot{Actor: 77, Seq: 1}
	row := causal.Row{}.Add(causal.Version{Dot: dot, Kind: causal.KindHash, Payload: []byte("\x01gv")})
	row.Delta = &causal.Delta{Kind: causal.KindHash}
	local := wire.Message{Kind: wire.MsgWrite, ID: 5, ActorID: dot.Actor, Key: []byte("h"), Row: row}
	x.machines[b].Step(x.now, x.ids[a], []wire.Message{local})

	if !x.machines[b].Buffer.hasDeltas([]byte("h")) {
		t.Error("the early delta is not buffered")
	}
	if !x.stores[b].Replica(0).Clock.Contains(dot) {
		t.Error("the local delta is not stored")
	}
}

func TestABacklogOfDeltasIsBoundedAndTearsNoTransaction(t *testing.T) {
	x, _ := onlyAtA(t)
	m, payload := x.machines[b], make([]byte, 1<<20)
	for id := range uint64(20) {
		m.Step(x.now, x.ids[c], []wire.Message{orphanDelta(id+1, payload)})
	}
	if n := len(m.Buffer.deltas[queueID{key: "h"}].list); n != 15 || m.Buffer.bytes[onKey] > maxBufferBytes {
		t.Fatalf("%d deltas of %d bytes are buffered", n, m.Buffer.bytes[onKey])
	}
	m.Reset()
	m.Buffer.bytes[onKey] = maxBufferBytes
	x.begin(a, getA())
	if len(m.Buffer.rows) != 1 || len(x.stores[b].rows) > 0 {
		t.Errorf("%d messages are buffered, and %d rows are stored", len(m.Buffer.rows), len(x.stores[b].rows))
	}
}

// Small frames overtake a large one. Transactions and single writes that follow it wait, in any mixture, and the
// collection is not sent in full.
func TestDeltasThatOvertakeALargeWriteWaitForIt(t *testing.T) {
	x := newCluster(t)
	fill := "hset {k}a"
	for i := range 1000 {
		fill += fmt.Sprintf(" field:%d value", i)
	}
	x.group(a, "1000", fill)
	x.machines[b].Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return true }
	x.held[[2]int{a, c}] = true
	hset := func(field string) wire.Op {
		o := op("hset", field, "1")
		o.Key = []byte("{k}a")
		return o
	}
	x.machines[a].Exec(x.now, 1000, []wire.Op{hset("large")})
	var overtaken []wire.Message
	for _, box := range x.machines[a].Effects().Peers {
		if box.To == x.ids[b] {
			overtaken = lasting(box.Items)
		}
	}
	x.machines[a].Reset()

	before := x.bytes
	later := []uint64{
		x.begin(a, groupOp(nil, "hset {k}a first 1", "set {k}b 1")),
		x.begin(a, hset("second")),
		x.begin(a, groupOp(nil, "hset {k}a third 1", "set {k}c 1")),
	}
	if len(x.stores[b].rows) != 1 {
		t.Fatalf("B has %d rows: it stored a part of a transaction", len(x.stores[b].rows))
	}
	x.machines[b].Step(x.now, x.ids[a], overtaken)
	x.wait(20)
	for _, id := range later {
		x.ends(id, wire.OK)
	}
	if !causal.Same(x.stores[a].rows["{k}a"], x.stores[b].rows["{k}a"]) || len(x.stores[b].rows) != 3 {
		t.Error("B differs from A")
	}
	if n := x.bytes - before; n > 2000 {
		t.Errorf("%d bytes were sent", n)
	}
}
