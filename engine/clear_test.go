package engine

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

const clearedKeys = 1500

// newFilledStore returns a store with a paged hash and several times its memory in strings.
func newFilledStore(t *testing.T, level ring.Level) *pagedStore {
	x := newPagedStore(t, level, 512<<10)
	x.fillStrings()
	return x
}

func (x *pagedStore) fillStrings() {
	x.write(0, 2000, 1, 0)
	for i := range clearedKeys {
		set(x.t, x.Store, 0, fmt.Sprint("key", i), noise(i, 1000), 0)
		x.Trim(0, x.Replica(0).Clock.Bases())
		must(x.t, x.EndTick())
	}
	x.checkpointAll()
	settle(x.t, x.Store, func() bool { return !x.rows.Complete() })
}

func (x *pagedStore) flushAll() { x.Flush(0, x.Replica(0).Next(), new(x.Replica(0).Clock.Clone())) }

// awaitFlushed waits for the end of the work after a flush, and returns the bytes that it has logged.
func (x *pagedStore) awaitFlushed() (logged int64) {
	must(x.t, x.EndTick())
	before := x.wal.Bytes()
	settle(x.t, x.Store, func() bool {
		return len(x.sweeps)+len(x.cleared) == 0 && x.checkpoint == nil && !x.reclaimer.purging.Load()
	})
	return x.wal.Bytes() - before
}

// purgeBacksOff reports whether the purge has resumed its postponed ranges, and has had to postpone them again.
func (x *pagedStore) purgeBacksOff() (does bool) {
	r := x.reclaimer
	r.gate.pass(true, func() { does = r.waiting && !r.erased.Busy() && r.erased.backoff > minBackoff })
	return does
}

// liveTableBytes returns the size of the tables that Pebble has not given up.
func (x *pagedStore) liveTableBytes() int64 {
	return int64(x.sorted.DB.Metrics().Table.Local.LiveSize)
}

func (x *pagedStore) wantOnly(key, value string) {
	x.t.Helper()
	if got := get(x.t, x.Store, 0, key, 0); got != value || x.Count(0, 0) != 1 || x.Stats().Rows != 1 {
		x.t.Fatalf("%s is %q; %d keys in %d rows", key, got, x.Count(0, 0), x.Stats().Rows)
	}
}

func TestAFlushFreesTheTablesWithoutASweep(t *testing.T) {
	x := newFilledStore(t, ring.Level4)
	x.restart(true) // the bound is stored
	full := x.liveTableBytes()
	x.flushAll()
	set(t, x.Store, 0, "key1", "after", 0)
	if logged := x.awaitFlushed(); logged > 1000 {
		t.Errorf("%d bytes are logged", logged)
	}
	if left := x.liveTableBytes(); left > full/20 || len(auditPages(t, x.Store)) > 0 {
		t.Errorf("%d of %d bytes are left, or pages", left, full)
	}
	x.wantOnly("key1", "after")
	x.restart(true)
	x.wantOnly("key1", "after")
	x.checkpointAll()
	x.restart(true)
	x.wantOnly("key1", "after")
}

func TestAClearKeepsAWriteThatTheFlushHasNotSeen(t *testing.T) {
	x := newFilledStore(t, ring.Level4)
	seen := x.Replica(0).Clock.Clone()
	set(t, x.Store, 0, "key1", "concurrent", 0)
	x.Flush(0, x.Replica(0).Next(), &seen)
	if !x.sorted.Hidden.Has(0) {
		t.Fatal("the replica is not cleared")
	}
	x.wantOnly("key1", "concurrent")
	must(t, x.EndTick())
	x.restart(true) // before the erasure
	x.wantOnly("key1", "concurrent")
}

// The clock of the replica does not show that a row on disk has replaced a version that is still on its way.
func TestAClearSparesTheVectorThatGuardsALateDot(t *testing.T) {
	for _, level := range []ring.Level{ring.Level3, ring.Level4} { // at 3, the row is stored without a bound
		x, late := newPagedStore(t, level, 512<<10), causal.Dot{Actor: 9, Seq: 1}
		x.Put(refOf(0, "guard"), causal.Row{Vector: causal.Vector{late}}, nil)
		set(t, x.Store, 0, "guard", "newer", 0)
		x.fillStrings()
		x.rows.Forget(x.replicas.of(0).rows, format.AppendRow(nil, refOf(0, "guard")))
		must(t, x.RaiseFormat(ring.Level4))
		set(t, x.Store, 0, "other", "v", 0)
		x.checkpointAll()
		x.flushAll()
		x.awaitFlushed()
		row, err := x.Row(refOf(0, "guard"))
		if err != nil || !row.Vector.Covers(late) || x.Stats().Rows != 1 {
			t.Errorf("level %d: %+v, %v; %d rows", level, row, err, x.Stats().Rows)
		}
	}
}

// Without its run file, a directory has the lowest format until the node raises it again.
func TestBoundsHoldWhileTheFormatIsForgotten(t *testing.T) {
	x, late := newFilledStore(t, ring.Level4), causal.Dot{Actor: 9, Seq: 1}
	x.Put(refOf(0, "guard"), causal.Row{Vector: causal.Vector{late}}, nil)
	set(t, x.Store, 0, "guard", "newer", 0)
	must(t, x.Close())
	must(t, x.fs.Remove("data/run"))
	x.Store = mustOpen(t, x.opt)
	x.checkpointAll()
	x.rows.Forget(x.replicas.of(0).rows, format.AppendRow(nil, refOf(0, "guard")))
	must(t, x.RaiseFormat(ring.Level4))
	x.flushAll()
	x.awaitFlushed()
	if row, err := x.Row(refOf(0, "guard")); err != nil || !row.Vector.Covers(late) {
		t.Errorf("%+v, %v", row, err)
	}
}

func TestSnapshotsAndOldTreesOutliveAClear(t *testing.T) {
	x := newFilledStore(t, ring.Level4)
	x.restart(true)
	full, hash := x.liveTableBytes(), x.look()
	before, err := x.TakeSnapshot(0)
	must(t, err)
	x.flushAll()
	x.clearSome(1)
	must(t, x.EndTick())
	hidden, err := x.TakeSnapshot(0)
	must(t, err)
	x.awaitFlushed()
	settle(t, x.Store, x.purgeBacksOff)
	for i := range 2000 {
		x.expect(hash, i, 0)
	}
	if got := snapshotValues(t, before); len(got) < clearedKeys || got["key7"] != noise(7, 1000) {
		t.Errorf("the earlier snapshot has %d keys, or other values", len(got))
	}
	if got := snapshotValues(t, hidden); len(got) > 0 {
		t.Errorf("the later snapshot has %d keys", len(got))
	}
	settle(t, x.Store, func() bool { return x.liveTableBytes() < full/20 }) // nothing reads the tables any more
}

// The stores of a node's threads erase their ranges one after another.
func TestASecondFlushKeepsTheRangesThatTheFirstHasPostponed(t *testing.T) {
	x := newFilledStore(t, ring.Level4)
	x.restart(true)
	full := x.liveTableBytes()
	snapshot, err := x.TakeSnapshot(0)
	must(t, err)
	x.flushAll()
	x.awaitFlushed()
	x.reclaimer.beside(func() { x.reclaimer.purge(sorted.Spans{{From: []byte{0xFD}, To: []byte{0xFE}}}) })
	x.awaitFlushed()
	snapshot.Close()
	settle(t, x.Store, func() bool { return x.liveTableBytes() < full/20 })
}

// The rows of another replica keep the file of a flushed one on the disk, until they are copied out of it.
func TestAPostponedPurgeFreesTablesThatHoldOtherRows(t *testing.T) {
	x := newPagedStore(t, ring.Level4, 512<<10)
	must(t, x.Create(1))
	x.fillStrings()
	set(t, x.Store, 1, "other", "kept", 0)
	x.checkpointAll()
	must(t, x.sorted.DB.Compact(t.Context(), []byte{0}, []byte{0xFF}, false))
	x.restart(true)
	full := x.liveTableBytes()
	snapshot, err := x.TakeSnapshot(0)
	must(t, err)
	x.flushAll()
	x.awaitFlushed()
	settle(t, x.Store, x.purgeBacksOff)
	snapshot.Close()
	settle(t, x.Store, func() bool { return x.liveTableBytes() < full/20 })
	if got := get(t, x.Store, 1, "other", 0); got != "kept" {
		t.Errorf("the key of the other replica is %q", got)
	}
}

// flushingTick is randomTick, or sometimes a flush of everything or of all but the last few ticks.
func (m *model) flushingTick(t *testing.T, s *Store, rng *rand.Rand, size int) {
	if rng.IntN(50) > 0 {
		m.randomTick(t, s, rng, size)
		return
	}
	c := m.change(s, rng)
	c.flush(m.states[len(m.states)-1-rng.IntN(min(3, len(m.states)))].clock.Clone())
	c.each(t)
	m.states, m.flushes = append(m.states, c.next), true
}

func TestCrashesDuringClears(t *testing.T) {
	for seed := range uint64(repeats(6, 2)) {
		crashAtSomeMoments(t, seed, ring.Level4, (*model).flushingTick)
	}
}
