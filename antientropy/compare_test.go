package antientropy

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// hashStore extends memory to the store of a Comparer. Keys are in slot 7 unless they name another slot.
type hashStore struct {
	memory
	renewed int
	actor   causal.Actor
	deep    int
}

func slotOf(key []byte) ring.Slot {
	if len(key) > 2 && key[0] == 's' {
		return ring.Slot(key[1])
	}
	return 7
}

func (s *hashStore) Renew(ring.Partition) error {
	s.renewed++
	s.actor += 100
	s.replica.ActorID, s.replica.Seq = s.actor, 0
	return nil
}

func (s *hashStore) EndDurably() error { return nil }

func (s *hashStore) Trim(_ ring.Partition, to causal.Vector) {
	s.replica.Watermark = s.replica.Watermark.Join(to)
}

func (s *hashStore) Walk(_ ring.Partition, deep bool) Walk {
	if deep {
		s.deep++
	}
	w := &keptWalk{s: s}
	for key := range s.rows {
		w.keys = append(w.keys, key)
	}
	slices.Sort(w.keys)
	return w
}

type keptWalk struct {
	s    *hashStore
	keys []string
}

func (w *keptWalk) Next(limit int, fn func(ring.Slot, []byte, causal.Row, error)) bool {
	for ; limit > 0 && len(w.keys) > 0; limit-- {
		row, err := w.s.Look(wire.Ref{Key: []byte(w.keys[0])})
		fn(slotOf([]byte(w.keys[0])), []byte(w.keys[0]), row, err)
		w.keys = w.keys[1:]
	}
	return len(w.keys) == 0
}

// Put clears the corruption of the row that it writes, as an engine does.
func (s *hashStore) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	delete(s.corrupt, string(ref.Key))
	s.memory.Put(ref, row, dots)
}

// compareWorld holds the owners of one partition, with Comparers. The test delivers their messages.
type compareWorld struct {
	t         *testing.T
	now       int64
	ids       []ring.NodeID
	comparers []*Comparer
	stores    []*hashStore
	wire      int // items delivered
	jobs      int // that have run
	alter     func(from, to int, msg *wire.Message)
}

func newCompareWorld(t *testing.T, n int, change func(*CompareConfig)) *compareWorld {
	x := &compareWorld{t: t, now: 1_000_000}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, n, 1, member(1))
	for id := ring.NodeID(2); int(id) <= n; id++ {
		next, err := m.WithMember(member(id))
		if err != nil {
			t.Fatal(err)
		}
		m = next
	}
	x.ids = m.OwnersOf(0)
	for i, id := range x.ids {
		s := &hashStore{
			memory: memory{rows: map[string]causal.Row{}, corrupt: map[string]bool{}}, actor: causal.Actor(10 + i),
		}
		s.replica.ActorID = s.actor
		cfg := CompareConfig{
			Self: id, Every: 100_000, First: 1000, Retry: 500, Timeout: 10_000,
			TickRows: 100, MaxKeys: 50, MaxBytes: 2000, Batch: 8, MaxRepairs: 1000,
		}
		if change != nil {
			change(&cfg)
		}
		c := NewComparer(cfg, s)
		c.Jobs = &wire.Jobs{}
		c.Install(x.now, m)
		x.comparers, x.stores = append(x.comparers, c), append(x.stores, s)
	}
	for i, c := range x.comparers {
		for _, id := range x.ids {
			if id != x.ids[i] {
				c.Up(x.now, id)
			}
		}
	}
	return x
}

// pass lets time pass in steps of 10 ms.
func (x *compareWorld) pass(ms int64) {
	for end := x.now + ms; x.now < end; x.now += 10 {
		for i, c := range x.comparers {
			c.Tick(x.now)
			if run := c.Jobs.Start(); run != nil {
				x.jobs++
				run()
				c.Jobs.Finish(x.now)
			}
			out := slices.Clone(c.Outs())
			c.Reset()
			for _, o := range out {
				x.wire++
				to := slices.Index(x.ids, o.To)
				if x.alter != nil {
					x.alter(i, to, &o.Msg)
				}
				x.comparers[to].Step(x.now, x.ids[i], []wire.Message{o.Msg})
			}
		}
	}
}

// write is a plain SET through an owner, known to all.
func (x *compareWorld) write(at int, key string) causal.Dot {
	s := x.stores[at]
	row := s.rows[key]
	d := s.replica.Next()
	row = row.Discard(row.Context()).Add(causal.Version{Dot: d, Kind: causal.KindString, Payload: []byte(key + "!")})
	for _, o := range x.stores {
		a := o.replica.Admit(o.rows[key], row)
		o.Put(wire.Ref{Slot: slotOf([]byte(key)), Key: []byte(key)}, a.Row, a.Fresh)
	}
	return d
}

func (x *compareWorld) fill(n int) (keys []string) {
	for i := range n {
		key := fmt.Sprintf("s%c-%d", 'a'+i%20, i)
		x.write(i%len(x.stores), key)
		keys = append(keys, key)
	}
	return keys
}

// equal checks that all owners hold the same rows, n of them.
func (x *compareWorld) equal(n int) {
	x.t.Helper()
	for i, s := range x.stores {
		if len(s.rows) != n || len(s.corrupt) != 0 {
			x.t.Fatalf("owner %d has %d rows of %d, %d corrupt", i, len(s.rows), n, len(s.corrupt))
		}
		for key, row := range s.rows {
			if !causal.Same(row, x.stores[0].rows[key]) {
				x.t.Fatalf("key %s: owner %d has %+v, owner 0 %+v", key, i, row, x.stores[0].rows[key])
			}
		}
	}
}

// Rows vanish or are corrupted at each of three owners, but every key survives somewhere. One round repairs them all.
func TestLostAndCorruptRowsAreRepaired(t *testing.T) {
	for _, n := range []int{10, 300, 2000} {
		x := newCompareWorld(t, 3, nil)
		keys := x.fill(n)
		for i, key := range keys {
			switch at := x.stores[i%3]; i % 5 {
			case 0:
				delete(at.rows, key)
			case 1:
				at.corrupt[key] = true
			}
		}
		x.pass(90_000)
		x.equal(n)
		for i, c := range x.comparers {
			if c.Stats.Lost == 0 || c.Stats.Bytes == 0 || c.Stats.Unsettled+c.Stats.Doubtful+c.Stats.TwoValues != 0 ||
				x.stores[i].renewed != 1 {
				t.Errorf("owner %d: %+v, %d new lives", i, c.Stats, x.stores[i].renewed)
			}
			if d := c.Divergences(x.now); d[0].Partitions != 1 || d[1].Partitions != 1 ||
				d[0].Differed+d[1].Differed == 0 || d[0].Age < 0 {
				t.Errorf("owner %d: %+v", i, d)
			}
		}
		for _, c := range x.comparers {
			c.Repair(x.now, -1)
		}
		x.pass(90_000)
		for i, c := range x.comparers {
			if d := c.Divergences(x.now); d[0].Differed+d[1].Differed != 0 || c.Due(x.now) != 0 ||
				x.stores[i].deep == 0 {
				t.Errorf("owner %d, again: %+v", i, d)
			}
		}
	}
}

// A row with a TTL may be missing because it has expired, and so may the row that replaced it. An owner with clock skew
// cannot tell, and leaves the repair to the others.
func TestASkewedClockRestoresNothingWithATTL(t *testing.T) {
	for _, off := range []bool{true, false} {
		x := newCompareWorld(t, 2, nil)
		for _, key := range []string{"ends", "stays"} {
			dot := x.write(0, key)
			for _, s := range x.stores {
				if row := s.rows[key]; key == "ends" {
					row.Find(dot).Expiry = x.now + 3_600_000
				}
			}
			delete(x.stores[1].rows, key)
		}
		x.comparers[1].ClockOff(off)
		x.pass(90_000)
		_, ends := x.stores[1].rows["ends"]
		if _, stays := x.stores[1].rows["stays"]; !stays || ends == off {
			t.Errorf("its clock is off: %v; what ends is back: %v, the other: %v", off, ends, stays)
		}
	}
}

// However many keys a slot has, a few lost rows are found by a few walks over it.
func TestAFewLostRowsOfALargeSlotCostAFewWalks(t *testing.T) {
	const n = 20_000
	x := newCompareWorld(t, 2, func(c *CompareConfig) { c.TickRows = 1000 })
	keys := x.fill(n)
	for i := range 30 {
		delete(x.stores[0].rows, keys[i*600])
	}
	x.pass(30_000)
	x.equal(n)
	if c := x.comparers[0]; c.Stats.Lost != 30 || c.Stats.Rows > 8*n { // for its own hashes, and as many for the peer's
		t.Errorf("%+v", c.Stats)
	}
}

// A retired replica is compared with each owner before it is deleted. Later writes do not count as differences; rows
// that an owner has lost do.
func TestARetiredReplicaIsComparedOnceIfNothingIsLost(t *testing.T) {
	for lost, most := range map[bool]uint64{false: 2, true: 3} { // exchanges, with two owners
		x := newCompareWorld(t, 3, nil)
		keys := x.fill(20)
		next := *x.comparers[0].ring
		next.Epoch++
		next.Owners = [][]ring.NodeID{x.ids[:2]}
		x.stores[2].replica.Syncing, x.stores[2].replica.Learner = true, causal.LearnerRetired
		all := x.stores
		x.stores = all[:2]
		for _, key := range keys[10:] {
			x.write(0, key)
		}
		x.stores = all
		if lost {
			delete(x.stores[0].rows, keys[0])
		}
		for _, c := range x.comparers {
			c.Install(x.now, &next)
		}
		x.pass(5000)
		c := x.comparers[2]
		if !c.Compared(0, x.ids[0]) || !c.Compared(0, x.ids[1]) || c.Stats.Exchanges != most {
			t.Errorf("lost %v: %d exchanges instead of %d", lost, c.Stats.Exchanges, most)
		}
		if x.stores[0].rows[keys[0]].Empty() {
			t.Error("the last good copy would go")
		}
	}
}

// Equal owners send three messages per partition and peer in a round, and none between rounds.
func TestEqualOwnersAreQuiet(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	x.fill(500)
	x.pass(900)
	if x.wire != 0 {
		t.Fatalf("%d items before the first round", x.wire)
	}
	x.pass(50_000)
	if x.wire != 12 { // sums and their answers, each owner with two others
		t.Errorf("%d items in a round", x.wire)
	}
	walked := x.comparers[0].Stats.Rows
	x.pass(40_000)
	if x.wire != 12 || x.comparers[0].Stats.Rows != walked || walked != 4*500 {
		t.Errorf("%d items, %d rows looked at", x.wire, x.comparers[0].Stats.Rows)
	}
	x.pass(60_000)
	if x.wire != 24 {
		t.Errorf("%d items in two rounds", x.wire)
	}
}

// With Every 0, owners compare only on request.
func TestAZeroIntervalComparesOnlyOnDemand(t *testing.T) {
	x := newCompareWorld(t, 2, func(c *CompareConfig) { c.Every = 0 })
	keys := x.fill(30)
	delete(x.stores[0].rows, keys[3])
	x.pass(200_000)
	if x.wire != 0 || x.comparers[0].Age(x.now) != -1 {
		t.Fatalf("%d items", x.wire)
	}
	if n := x.comparers[1].Repair(x.now, 0); n != 1 { // the intact owner tells the other which rows to check
		t.Fatalf("%d comparisons", n)
	}
	x.comparers[1].Tick(x.now)
	if x.comparers[1].active == nil || x.comparers[1].Due(x.now) != 1 {
		t.Errorf("%d due while it is under way", x.comparers[1].Due(x.now))
	}
	x.pass(3000)
	x.equal(30)
	if x.comparers[1].Repair(x.now, 1) != 0 {
		t.Error("a partition that is not there")
	}
}

// A corrupt row that no other owner has, because a flush dropped it there, becomes usable again.
func TestACorruptRowWithoutACopyIsEmptied(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	x.write(0, "sa-1")
	dropped := x.stores[0].replica.Clock.Clone()
	for _, s := range x.stores {
		s.replica.Flush(&dropped)
		delete(s.rows, "sa-1")
	}
	x.stores[1].rows["sa-1"], x.stores[1].corrupt["sa-1"] = causal.Row{}, true
	x.pass(5000)
	if row, err := x.stores[1].Row(wire.Ref{Key: []byte("sa-1")}); err != nil || !row.Empty() {
		t.Fatalf("%+v, %v", row, err)
	}
}

// Two owners that cannot read their rows do not accept each other's answers. They use the row of the third.
func TestCorruptRowsWaitForTheReadableCopy(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	keys := x.fill(6)
	for _, key := range keys[2:5] {
		x.stores[0].corrupt[key], x.stores[1].corrupt[key] = true, true
	}
	for _, i := range []int{0, 1} {
		x.comparers[i].Down(x.now, x.ids[2])
		x.comparers[2].Down(x.now, x.ids[i])
	}
	x.pass(20_000)
	if n := x.comparers[0].Stats.Repaired + x.comparers[1].Stats.Repaired; n > 0 {
		t.Fatalf("%d rows repaired by nobody's", n)
	}
	for _, i := range []int{0, 1} {
		x.comparers[i].Up(x.now, x.ids[2])
		x.comparers[2].Up(x.now, x.ids[i])
		x.comparers[i].Repair(x.now, 0)
	}
	x.pass(20_000)
	x.equal(6)
}

// An owner that once found a peer's row corrupt asks again when its own is, because the peer may have been repaired.
func TestARepairedRowIsNotTakenForCorrupt(t *testing.T) {
	for _, repaired := range []int{1, 2} { // one of them is compared with last
		x := newCompareWorld(t, 3, nil)
		key, other := x.fill(6)[2], 3-repaired
		x.alter = func(_, to int, msg *wire.Message) {
			if msg.Kind == wire.MsgFetched && to != 0 { // the test alone decides which peers are corrupt
				*msg = wire.Message{}
			}
		}
		x.stores[repaired].corrupt[key] = true
		x.pass(5000)
		delete(x.stores[repaired].corrupt, key)
		x.stores[0].corrupt[key], x.stores[other].corrupt[key] = true, true
		x.comparers[0].Repair(x.now, 0)
		x.pass(5000)
		if n := x.comparers[0].Stats.Repaired; n != 1 || x.stores[0].rows[key].Empty() {
			t.Errorf("the row was given up or is still corrupt, after %d repairs", n)
		}
	}
}

// A row that no owner can read is lost, and its key can be used again.
func TestARowCorruptEverywhereIsEmptied(t *testing.T) {
	x := newCompareWorld(t, 3, nil)
	keys := x.fill(6)
	for _, s := range x.stores {
		s.corrupt[keys[2]] = true
	}
	x.pass(200_000)
	for i, s := range x.stores {
		if row, err := s.Row(wire.Ref{Key: []byte(keys[2])}); err != nil || !row.Empty() {
			t.Errorf("owner %d: %+v, %v", i, row, err)
		}
	}
}

// An answer is ignored if its sender has not processed every dot that the requester has.
func TestAnAnswerFromALaggingOwnerIsIgnored(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	x.write(0, "sa-1")
	behind := x.stores[1].rows["sa-1"]
	clock := x.stores[1].replica.Clock.Clone()
	// Owner 0 deletes the key, owner 1 misses the deletion, and owner 0 loses the tombstone.
	x.stores[0].Mark(wire.Ref{Key: []byte("sa-1")}, []causal.Dot{x.stores[0].replica.Next()})
	delete(x.stores[0].rows, "sa-1")
	x.pass(30_000)
	if _, back := x.stores[0].rows["sa-1"]; back {
		t.Fatal("the deleted value is back")
	}
	if x.comparers[0].Stats.Unsettled == 0 || x.comparers[0].Due(x.now) != 0 {
		t.Errorf("%+v", x.comparers[0].Stats)
	}
	// Once it has the dot, from a sync that brought no row, its state counts.
	x.stores[1].replica.Clock.Union(&x.stores[0].replica.Clock)
	x.comparers[0].Repair(x.now, 0)
	x.pass(5000)
	if !causal.Same(x.stores[0].rows["sa-1"], behind) || clock.Equal(&x.stores[1].replica.Clock) {
		t.Fatal("the row was not put back")
	}
}

// An answer in flight lacks a row that is written and corrupted meanwhile. It must not bring back the older value.
func TestAnAnswerOlderThanACorruptWriteRestoresNothing(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	x.write(0, "sa-1")
	old := x.stores[1].rows["sa-1"]
	delete(x.stores[0].rows, "sa-1") // so that it is asked for
	answers := 0
	x.alter = func(_, to int, msg *wire.Message) {
		if msg.Kind != wire.MsgFetched || to != 0 {
			return
		}
		answers++
		if answers == 1 {
			s := x.stores[0]
			s.Mark(wire.Ref{Key: []byte("sa-1")}, []causal.Dot{s.replica.Next()})
			s.corrupt["sa-1"] = true
		}
	}
	x.pass(3000)
	if answers == 0 || !x.stores[0].corrupt["sa-1"] {
		t.Fatalf("%d answers; the row is %+v, after one that had replaced %+v", answers, x.stores[0].rows["sa-1"], old)
	}
}

// A bound on repairs spreads them over several exchanges.
func TestRepairsPerExchangeAreBounded(t *testing.T) {
	x := newCompareWorld(t, 2, func(c *CompareConfig) { c.MaxRepairs = 20 })
	keys := x.fill(50)
	for _, key := range keys {
		delete(x.stores[0].rows, key)
	}
	most := uint64(0)
	for range 300 {
		before := x.comparers[0].Stats
		x.pass(10)
		if after := x.comparers[0].Stats; after.Exchanges != before.Exchanges {
			most = max(most, after.Repaired)
			break
		}
	}
	if most > 20 {
		t.Errorf("%d repairs in one exchange", most)
	}
	x.pass(30_000)
	x.equal(50)
}

// An unanswered request does not block the others forever.
func TestAnUnansweredRequestTimesOut(t *testing.T) {
	x := newCompareWorld(t, 3, func(c *CompareConfig) { c.Timeout = 400 })
	keys := x.fill(40)
	delete(x.stores[0].rows, keys[0])
	x.alter = func(from, to int, msg *wire.Message) {
		if from == 1 || to == 1 {
			msg.Kind = wire.MsgInvalid
		}
	}
	x.pass(20_000)
	x.equal(40)
	x.comparers[0].Down(x.now, x.ids[1])
	x.comparers[1].Repair(x.now, -1)
	x.alter = nil
	x.comparers[0].Up(x.now, x.ids[1])
	x.pass(3000)
	if x.comparers[1].Age(x.now) < 0 {
		t.Error("not compared after the owner could be reached again")
	}
}

// Messages with which a peer could do harm are rejected.
func TestInvalidMessagesAreIgnored(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	x.fill(10)
	c, from := x.comparers[0], x.ids[1]
	for _, msg := range []wire.Message{
		{Kind: wire.MsgSums, Compare: &wire.Compare{}},
		{Kind: wire.MsgSums, Compare: &wire.Compare{Leaves: []wire.Leaf{{Depth: 9}}}},
		{Kind: wire.MsgSums, Compare: &wire.Compare{Leaves: []wire.Leaf{{}, {}}}},
		{Kind: wire.MsgKeys, Compare: &wire.Compare{Leaves: []wire.Leaf{{Depth: maxDepth + 1}}}},
		{Kind: wire.MsgKeys, Partition: 3, Compare: &wire.Compare{Leaves: []wire.Leaf{{}}}},
		{Kind: wire.MsgFetch, Partition: 3, Compare: &wire.Compare{}},
		{Kind: wire.MsgHashed, ID: 1, Compare: &wire.Compare{}},
		{Kind: wire.MsgFetched, ID: 1, Clock: &causal.Clock{}},
	} {
		c.Step(x.now, from, []wire.Message{msg})
		c.Tick(x.now)
		if len(c.Outs()) != 0 {
			t.Errorf("kind %d: answered", msg.Kind)
		}
	}
	// A leaf whose prefix is a full hash is valid.
	c.Step(x.now, from, []wire.Message{
		{Kind: wire.MsgKeys, Compare: &wire.Compare{Leaves: []wire.Leaf{{Depth: maxDepth, Slot: 97, Prefix: 5}}}},
	})
	c.Tick(x.now)
	if len(c.Outs()) != 1 || len(c.Outs()[0].Msg.Compare.Digests) != 0 {
		t.Error("not answered")
	}
}

// Both owners use a GC watermark that only one of them has.
func TestWatermarksAreJoined(t *testing.T) {
	x := newCompareWorld(t, 2, nil)
	x.write(0, "sa-1")
	x.write(1, "sa-1")
	x.write(0, "sb-2")
	low := causal.Vector{{Actor: x.stores[0].actor, Seq: 1}}
	x.stores[1].replica.Watermark = low
	row := x.stores[1].rows["sa-1"]
	row.Vector = row.Vector[1:] // trimmed, as the watermark allows
	x.stores[1].rows["sa-1"] = row
	x.pass(10_000)
	for i, c := range x.comparers {
		if c.Stats.Differed != 0 || c.Stats.Exchanges == 0 {
			t.Errorf("owner %d: %+v", i, c.Stats)
		}
	}
	delete(x.stores[1].rows, "sa-1") // the row's own dot is above the watermark
	delete(x.stores[0].rows, "sb-2")
	x.comparers[1].Repair(x.now, -1)
	x.pass(5000)
	if len(x.stores[1].rows) != 2 || len(x.stores[0].rows) != 2 {
		t.Errorf("%d and %d rows", len(x.stores[0].rows), len(x.stores[1].rows))
	}
}

func TestFingerprintsOmitReplicaSpecificState(t *testing.T) {
	var rep causal.Replica
	of := func(c causal.Row) uint64 { return Fingerprint(&rep, []byte("k"), c, 5000, nil) }
	v := causal.Version{Dot: causal.Dot{Actor: 1, Seq: 2}, Kind: causal.KindString, Payload: []byte("v")}
	row := causal.Row{}.Add(v)
	dead := causal.Row{}.Add(causal.Version{Dot: causal.Dot{Actor: 1, Seq: 3}, Kind: causal.KindTombstone})
	if of(causal.Row{}) != 0 || of(dead) != 0 {
		t.Error("a row without a value counts")
	}
	expired := v
	expired.Expiry = 4000
	if of(causal.Row{}.Add(expired)) != 0 {
		t.Error("a row that expired long ago counts")
	}
	expired.Expiry = 4001
	if of(causal.Row{}.Add(expired)) == 0 {
		t.Error("a row that another clock may show does not count")
	}
	other := v
	other.Payload = []byte("w")
	longer := causal.Row{Versions: row.Versions, Vector: row.Vector.Join(causal.Vector{{Actor: 9, Seq: 1}})}
	for _, c := range []causal.Row{{}, causal.Row{}.Add(other), longer, causal.Row{}.Add(expired)} {
		if of(c) == of(row) {
			t.Errorf("%+v looks like %+v", c, row)
		}
	}
	if Fingerprint(&rep, []byte("k"), longer, 0, causal.Vector{{Actor: 9, Seq: 1}}) != of(row) {
		t.Error("what the GC watermark covers counts")
	}
	rep.Flushed.Add(causal.Dot{Actor: 9, Seq: 1})
	if of(longer) != of(row) {
		t.Error("what a flush covers counts")
	}
}
