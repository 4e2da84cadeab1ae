package antientropy

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// gcStore extends memory to a store that collects garbage.
type gcStore struct {
	*memory
	collects, trims, looks int
	waits                  map[string]wait
	dying                  uint64
}

// wait is the condition that the Collector has set for a row.
type wait struct {
	dot   causal.Dot
	until int64
}

func (s *gcStore) Collect(ref wire.Ref, left causal.Row, over causal.Vector) {
	s.collects++
	delete(s.rows, string(ref.Key))
	if !left.Empty() {
		s.rows[string(ref.Key)] = left
	}
	s.replica.Watermark = s.replica.Watermark.Join(over)
}

func (s *gcStore) Trim(_ ring.Partition, to causal.Vector) {
	s.trims++
	s.replica.Watermark = s.replica.Watermark.Join(to)
	s.log = slices.DeleteFunc(s.log, func(e wire.LogEntry) bool { return to.Covers(e.Dot) })
}

func (s *gcStore) Logged(ring.Partition) int { return len(s.log) }

func (s *gcStore) DeadOrExpiring() uint64     { return s.dying }
func (s *gcStore) Waiting(ring.Partition) int { return len(s.waits) }
func (s *gcStore) Recheck(ring.Partition)     { clear(s.waits) }

// Dead visits rows in order, and skips those that wait.
func (s *gcStore) Dead(p ring.Partition, expired int64, stable causal.Frontier, limit int, fn DeadRow) bool {
	var keys []string
	for key, row := range s.rows {
		x, waits := s.waits[key]
		over := x.dot.Seq > 0 && stable.Covers(x.dot) || x.until > 0 && x.until <= expired
		if row.GarbageAt() <= expired && (over || !waits) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range keys[:min(limit, len(keys))] {
		s.looks++
		delete(s.waits, key)
		if dot, until := fn(0, []byte(key), s.rows[key].Outline()); dot != (causal.Dot{}) || until != 0 {
			s.waits[key] = wait{dot, until}
		}
	}
	return len(keys) > limit
}

// gcWorld is two owners with Collectors.
type gcWorld struct {
	*owners
	gcStores   []*gcStore
	collectors []*Collector
}

func newGCWorld(t *testing.T, rows int) *gcWorld {
	x := &gcWorld{owners: newOwners(t, 2, 2, true, nil)}
	for i, s := range x.stores {
		s.sync()
		g := &gcStore{memory: s, waits: map[string]wait{}}
		r := NewCollector(GCConfig{Self: x.ids[i], Every: 100, Partitions: 4, Rows: rows}, g, x.syncers[i])
		r.Install(x.now, x.syncers[i].ring)
		r.ClockOff(false)
		x.gcStores, x.collectors = append(x.gcStores, g), append(x.collectors, r)
	}
	x.connect(0, 1)
	return x
}

// pass runs the Collectors for the given number of ticks, along with any syncs that are due.
func (x *gcWorld) pass(turns int) {
	for range turns {
		x.now += 100
		x.settle()
		for _, r := range x.collectors {
			r.Tick(x.now)
		}
	}
}

func (x *gcWorld) sync() {
	for _, s := range x.stores {
		s.sync()
	}
}

// put stores a version over a row at the first owner.
func (x *gcWorld) put(key string, v causal.Version) causal.Dot {
	s := x.stores[0]
	v.Dot = s.replica.Next()
	row := s.rows[key]
	s.Put(wire.Ref{Key: []byte(key)}, row.Discard(row.Context()).Add(v), []causal.Dot{v.Dot})
	return v.Dot
}

func TestATombstoneIsCollectedWhenAllOwnersHoldItDurably(t *testing.T) {
	x := newGCWorld(t, 100)
	x.put("k", causal.Version{Kind: causal.KindString})
	x.put("k", causal.Version{Kind: causal.KindTombstone})
	kept := x.put("j", causal.Version{Kind: causal.KindString})
	x.pass(40)
	if x.gcStores[0].collects+x.gcStores[1].collects+x.gcStores[0].trims+x.gcStores[1].trims != 0 {
		t.Fatal("forgotten before it was durable")
	}
	if g := x.gcStores[0]; len(g.waits) != 1 || g.looks != 1 {
		t.Fatalf("%d rows wait, and were looked at %d times", len(g.waits), g.looks)
	}
	x.sync()
	x.pass(25) // a little over two sync intervals
	for i, g := range x.gcStores {
		if len(g.rows) != 1 || len(g.log) != 0 || g.replica.Watermark.Of(kept.Actor) != 3 {
			t.Errorf("owner %d: %d rows, %d log entries, watermark %v", i, len(g.rows), len(g.log), g.replica.Watermark)
		}
		if s := x.collectors[i].Stats; s.Collected != 1 || s.Trimmed == 0 || len(g.waits) != 0 || s.Blocked == 0 {
			t.Errorf("owner %d: %+v", i, s)
		}
	}
	pulls, looked := x.syncers[0].Stats.Syncs, x.gcStores[0].trims
	x.pass(300)
	if n := x.syncers[0].Stats.Syncs - pulls; n > 6 || x.gcStores[0].trims != looked { // 30 intervals
		t.Errorf("%d pulls, trimmed %d times while nothing is to be done", n, x.gcStores[0].trims-looked)
	}
}

// A tombstone that is concurrent with a live value is collected, but the row keeps its vector. Otherwise the other
// owner's copy would bring back the tombstone, or the value that it deleted.
func TestATombstoneConcurrentWithAValue(t *testing.T) {
	x := newGCWorld(t, 100)
	dead := x.put("k", causal.Version{Kind: causal.KindTombstone})
	s := x.stores[1]
	v := causal.Version{Dot: s.replica.Next(), Kind: causal.KindString}
	s.Put(wire.Ref{Key: []byte("k")}, causal.Row{}.Add(v), []causal.Dot{v.Dot})
	x.pass(20)
	x.sync()
	x.pass(25)
	for i, g := range x.gcStores {
		if row := g.rows["k"]; len(row.Versions) != 1 || row.Versions[0].Dot != v.Dot || !row.Vector.Covers(dead) ||
			len(row.Vector) != 2 {
			t.Errorf("owner %d: %+v", i, row)
		}
	}
}

// The dot of a tombstone is stable, but its vector names a dot that an owner lacks. If the row were collected, the
// version with that dot would look new when it arrives, and would resurrect the deleted value.
func TestARowWaitsForItsWholeVector(t *testing.T) {
	x := newGCWorld(t, 100)
	late := causal.Dot{Actor: 99, Seq: 1}
	x.put("k", causal.Version{Kind: causal.KindTombstone})
	row := x.stores[0].rows["k"]
	row.Vector = row.Vector.Join(causal.Vector{late})
	x.stores[0].rows["k"] = row
	x.pass(20)
	x.sync()
	x.pass(30)
	for i, g := range x.gcStores {
		if len(g.rows) != 1 {
			t.Errorf("owner %d has collected it", i)
		}
		x.collectors[i].Install(x.now, x.syncers[i].ring) // the store stops reporting the row
		if v := x.collectors[i].Blocking(0); !slices.Equal(v, causal.Vector{late}) {
			t.Errorf("owner %d: blocked by %v", i, v)
		}
	}
	for _, s := range x.stores {
		s.replica.Mark([]causal.Dot{late})
	}
	x.sync()
	x.pass(25)
	for i, g := range x.gcStores {
		if len(g.rows) != 0 || !g.replica.Watermark.Covers(late) || len(x.collectors[i].Blocking(0)) != 0 {
			t.Errorf("owner %d: %+v, watermark %v, blocked by %v",
				i, g.rows, g.replica.Watermark, x.collectors[i].Blocking(0))
		}
	}
}

// An expired version counts as a tombstone when every clock agrees that it has expired, and never under clock skew.
func TestAnExpiredVersionIsCollectedWhenAllClocksAgree(t *testing.T) {
	x := newGCWorld(t, 100)
	x.put("k", causal.Version{Kind: causal.KindString, Expiry: x.now + 10_000})
	x.sync()
	x.pass(25)
	x.sync()
	x.collectors[1].ClockOff(true)
	x.pass(84) // now 10.9 s
	if len(x.gcStores[0].rows) != 1 {
		t.Fatal("collected while another clock may show it")
	}
	x.pass(20)
	if len(x.gcStores[0].rows) != 0 || len(x.gcStores[1].rows) != 1 {
		t.Fatalf("%d and %d rows", len(x.gcStores[0].rows), len(x.gcStores[1].rows))
	}
	x.collectors[1].ClockOff(false)
	x.pass(20)
	if len(x.gcStores[1].rows) != 0 {
		t.Fatal("never collected")
	}
}

// An abandoned vote gives a replica a new actor ID, although it has lost nothing.
func TestASyncCountsAsCompleteAfterANewActorID(t *testing.T) {
	x := newGCWorld(t, 100)
	x.sync()
	x.syncers[1].Renewed(0)
	since := x.now
	for range 2 {
		x.pass(25)
		x.sync()
	}
	if at := x.syncers[1].Complete(0, x.ids[0]); at < since {
		t.Errorf("the last complete sync was at %d, want one since %d", at, since)
	}
}

// Expired elements wait for a sync from every other owner. That sync counts after a corrupt row too, although it no
// longer shows that the replica is complete.
func TestExpiredElementsAreCollectedAfterACorruptRow(t *testing.T) {
	x := newGCWorld(t, 100)
	x.put("set", causal.Version{Kind: causal.KindSet, Payload: []byte("m"), Expiry: x.now + 10_000})
	for range 2 {
		x.sync()
		x.pass(25)
	}
	if len(x.gcStores[1].rows) != 1 || x.syncers[1].Complete(0, x.ids[0]) == 0 {
		t.Fatal("the second owner has not synced")
	}
	x.syncers[1].SetLostRows(0, x.ids[0], true)
	x.pass(100)
	for i, g := range x.gcStores {
		if len(g.rows) != 0 {
			t.Errorf("owner %d keeps the expired elements", i)
		}
	}
	if at := x.syncers[1].Complete(0, x.ids[0]); at != 0 {
		t.Errorf("the replica that lost a row counts as complete at %d", at)
	}
}

// A tombstone is kept until a time on the clock that wrote it. If that clock is set back, the time is far in the
// future.
func TestAClockThatIsSetBackDoesNotDelayCollection(t *testing.T) {
	const hour = 3_600_000
	x := newGCWorld(t, 100)
	for _, r := range x.collectors {
		r.Drift(hour)
	}
	x.put("k", causal.Version{Kind: causal.KindTombstone, HLC: uint64(x.now+hour+2*skewMargin) << 16})
	x.pass(12)
	x.sync()
	x.pass(12)
	if len(x.gcStores[0].rows) != 1 {
		t.Fatal("it is not left alone")
	}
	for _, r := range x.collectors {
		r.Drift(0)
	}
	x.pass(12)
	if len(x.gcStores[0].rows) != 0 {
		t.Fatal("it waits for an hour")
	}
}

// A Tick examines a bounded number of rows, and successive ticks reach all of them.
func TestCollectionIsIncremental(t *testing.T) {
	x := newGCWorld(t, 3)
	for i := range 20 {
		x.put(string(rune('a'+i)), causal.Version{Kind: causal.KindTombstone})
	}
	x.pass(12)
	x.sync()
	x.pass(12)
	most := 0
	for range 200 {
		before := x.gcStores[0].collects
		x.pass(1)
		most = max(most, x.gcStores[0].collects-before)
	}
	if most > 3 || len(x.gcStores[0].rows) != 0 {
		t.Fatalf("%d in one Tick, %d rows are left", most, len(x.gcStores[0].rows))
	}
}

// However little background work is allowed, dead rows do not accumulate, because each write adds to the GC budget.
func TestCollectionKeepsUpWithDeletes(t *testing.T) {
	x := newGCWorld(t, 30)
	for i := range 300 {
		for j := range 50 {
			x.put(fmt.Sprint(i, "-", j), causal.Version{Kind: causal.KindTombstone})
		}
		for k, r := range x.collectors {
			x.gcStores[k].dying += 50
			r.SetRate(1, 64)
		}
		x.sync()
		x.pass(1)
		if n := len(x.gcStores[0].rows); n > 50*40 {
			t.Fatalf("%d rows are dead after %d turns", n, i)
		}
	}
}

// Rows that wait for more unused actors than can be recorded at once are collected when all those are retired.
func TestBlockingActorsOverflow(t *testing.T) {
	x := newGCWorld(t, 100)
	const actors = 3 * maxBlocking
	for i := range actors {
		key := fmt.Sprint("k", i)
		x.put(key, causal.Version{Kind: causal.KindTombstone})
		row := x.stores[0].rows[key]
		row.Vector = row.Vector.Join(causal.Vector{{Actor: causal.Actor(1000 + i), Seq: 1}})
		x.stores[0].rows[key] = row
	}
	for range 20 {
		x.pass(30)
		x.sync()
		for i, s := range x.stores { // as retirement does
			for _, d := range x.collectors[i].Blocking(0) {
				s.replica.Mark([]causal.Dot{d})
			}
		}
	}
	for i, g := range x.gcStores {
		if len(g.rows) != 0 {
			t.Errorf("owner %d: %d rows wait for ever", i, len(g.rows))
		}
	}
}

// A DEL's record of the counts it saw is needed while those counts may still arrive, or they would count in full.
func TestACounterDeletionWaitsForIncrementsInFlight(t *testing.T) {
	x := newGCWorld(t, 100)
	x.put("k", causal.Version{Kind: causal.KindTombstone, Payload: []byte("seen")})
	x.put("j", causal.Version{Kind: causal.KindTombstone})
	other := x.stores[1]
	grown := causal.Version{Dot: other.replica.Next(), Kind: causal.KindCount}
	other.Put(wire.Ref{Key: []byte("k")}, causal.Row{}.Add(grown), []causal.Dot{grown.Dot})
	x.pass(20)
	x.sync()
	x.pass(40)
	for i, g := range x.gcStores {
		if row := g.rows["k"]; len(row.Versions) != 2 || len(g.rows) != 1 {
			t.Errorf("owner %d: the deletion is forgotten beside a count: %+v", i, g.rows)
		}
	}
	x.put("k", causal.Version{Kind: causal.KindTombstone, Payload: []byte("all of them")})
	x.pass(20)
	for _, g := range x.gcStores {
		delete(g.waits, "k") // the store reports a row again after a write
	}
	x.sync()
	x.pass(40)
	for i, g := range x.gcStores {
		if len(g.rows) != 0 {
			t.Errorf("owner %d: never forgotten: %+v", i, g.rows)
		}
	}
}

// Each expired key is reported once, however long its row stays. A key is not reported if it expired before reports
// were enabled, or if it has another value that is still live.
func TestExpiredKeysAreReportedOnce(t *testing.T) {
	x := newGCWorld(t, 100)
	ends := func(after int64) causal.Version {
		return causal.Version{Kind: causal.KindString, Expiry: x.now + after}
	}
	x.put("old", ends(-skewMargin-1))
	x.collectors[0].ReportExpired(x.now, true)
	x.put("a", ends(500))
	x.put("b", ends(700))
	x.put("goes on", ends(700))
	row := x.stores[0].rows["goes on"]
	x.stores[0].rows["goes on"] = row.Add(causal.Version{Dot: x.stores[0].replica.Next(), Kind: causal.KindString})
	told := ""
	for range 60 {
		x.pass(1)
		for i, r := range x.collectors {
			for _, e := range r.ExpiredKeys() {
				told += fmt.Sprint(i, ":", string(e.Key), " ")
			}
			r.Reset()
		}
		x.sync()
	}
	if told != "0:a 0:b " {
		t.Errorf("told: %s", told)
	}
}

// A mortal row is collected on expiry even while an owner is down, and does not raise the watermark. Other rows wait.
func TestAMortalRowIsCollectedWhileAnOwnerIsDown(t *testing.T) {
	x := newGCWorld(t, 100)
	x.pass(5)
	x.syncers[0].Down(x.now, x.ids[1])
	x.put("session", causal.Version{Kind: causal.KindString, Expiry: x.now + 2000, Mortal: true})
	x.put("lock", causal.Version{Kind: causal.KindTombstone, Expiry: x.now + 3000, Mortal: true})
	x.put("other", causal.Version{Kind: causal.KindString, Expiry: x.now + 2000})
	r, s := x.collectors[0], x.gcStores[0]
	for _, want := range []int{3, 2, 1, 1} { // at 0, 3000, 4000 and 5000
		r.Tick(x.now + 1)
		if len(s.rows) != want {
			t.Fatalf("%d rows at %d, want %d", len(s.rows), x.now, want)
		}
		x.now += 1000
		if want == 3 {
			x.now += 2000
		}
	}
	if _, kept := s.rows["other"]; !kept || len(s.replica.Watermark) != 0 {
		t.Fatalf("rows %v, GC watermark %v", s.rows, s.replica.Watermark)
	}
}

// The Retirer waits for an actor that blocks continuously, so a recheck of all rows must not interrupt the blocking.
func TestAnActorKeepsBlockingDuringARecheck(t *testing.T) {
	x := newGCWorld(t, 100)
	x.put("k", causal.Version{Kind: causal.KindTombstone})
	row := x.stores[0].rows["k"]
	row.Vector = row.Vector.Join(causal.Vector{{Actor: 1000, Seq: 1}})
	x.stores[0].rows["k"] = row
	x.pass(3)
	for range 3 * recheckAfter {
		x.pass(1)
		if x.collectors[0].Blocking(0).Of(1000) != 1 {
			t.Fatalf("at %d it does not", x.now)
		}
	}
}
