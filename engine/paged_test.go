package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"runtime"
	"slices"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/golden"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// pagedStore is a store of format 3 with one partition, and a hash in it.
type pagedStore struct {
	*Store
	t   *testing.T
	fs  *vfs.MemFS
	opt Options
}

var hashRef = refOf(0, "hash")

func newPagedStore(t *testing.T, level ring.Level, memory int64) *pagedStore {
	x := &pagedStore{t: t, fs: vfs.NewCrashableMem()}
	x.opt = testOptions(x.fs, 1, EverySec)
	x.opt.largeLeast, x.opt.pagedLeast, x.opt.MemoryBytes, x.opt.LogBytes = 0, 0, memory, 4<<20
	x.Store = mustOpen(t, x.opt)
	t.Cleanup(func() { must(t, x.Close()) })
	must(t, x.Create(0))
	must(t, x.Store.RaiseFormat(level))
	return x
}

func fieldName(i int) []byte { return fmt.Appendf(nil, "field:%d", i) }

func fieldValue(i, round int) []byte { return fmt.Appendf(nil, "value %08d of round %04d", i, round) }

func (x *pagedStore) look() causal.Row {
	x.t.Helper()
	row, err := x.Look(hashRef)
	must(x.t, err)
	return row
}

// write sets the fields from, from+step, ... below to, in one write.
func (x *pagedStore) write(from, to, step, round int) {
	x.t.Helper()
	row, dots := x.look(), []causal.Dot(nil)
	var e *causal.Elements
	if row.Large() {
		e = row.Edit()
	}
	for i := from; i < to; i += step {
		v := causal.Version{Dot: x.Replica(0).Next(), Kind: causal.KindHash, HLC: 1}
		dots = append(dots, v.Dot)
		if e != nil {
			e.Put(fieldName(i), v, fieldValue(i, round))
		} else {
			v.Payload = causal.ElementPayload(fieldName(i), fieldValue(i, round))
			row.Versions = append(row.Versions, v)
		}
	}
	row.Vector = slices.Clone(row.Vector).With(dots[len(dots)-1])
	if e != nil {
		row.Edited(e)
	}
	x.Put(hashRef, row, dots)
	x.Trim(0, row.Vector)
	must(x.t, x.EndTick())
}

// checkpointAll moves everything from the log to the sorted store.
func (x *pagedStore) checkpointAll() {
	x.t.Helper()
	must(x.t, x.EndTick())
	x.Mark(hashRef, []causal.Dot{x.Replica(0).Next()}) // an empty segment is not rotated
	must(x.t, x.EndTick())
	through := x.rows.Segment()
	settle(x.t, x.Store, func() bool { return x.checkpoint == nil && x.wal.Rotate() })
	x.noteEnd(x.rows.Segment())
	x.rows.BeginSegment(x.wal.Segment())
	if x.rows.SpilledTo() < through {
		x.checkpoint = x.newCheckpoint(x.ends[len(x.ends)-1].segment)
		x.endCheckpoints()
	}
}

// restart reopens the store; if unclean, with what a killed process would have left.
func (x *pagedStore) restart(unclean bool) {
	x.t.Helper()
	if unclean {
		x.endCheckpoints()
		x.fs = x.fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
	}
	must(x.t, x.Close())
	x.opt.FS = x.fs
	x.Store = mustOpen(x.t, x.opt)
}

func (x *pagedStore) expect(row causal.Row, i, round int) {
	x.t.Helper()
	if got, _ := row.Elements.Get(fieldName(i)); string(got) != string(fieldValue(i, round)) {
		x.t.Fatalf("field %d is %q, want %q", i, got, fieldValue(i, round))
	}
}

// loaded returns the bytes of the pages that f reads from the sorted store.
func (x *pagedStore) loaded(f func()) int64 {
	_, before := x.rows.Pages.Loads()
	f()
	_, after := x.rows.Pages.Loads()
	return after - before
}

func TestAPagedCollectionCostsWhatIsTouched(t *testing.T) {
	const onePath = 20 << 10
	for _, fields := range []int{5_000, 50_000} {
		x := newPagedStore(t, ring.Level3, 0)
		x.write(0, fields, 1, 0)
		x.checkpointAll()
		x.restart(true)
		if _, bytes := x.rows.Pages.Loads(); bytes > 0 || x.Count(0, 0) != 1 {
			t.Fatalf("Open reads %d bytes of pages, and counts %d keys", bytes, x.Count(0, 0))
		}
		if bytes := x.loaded(func() {
			if row := x.look(); row.Elements.Len() != fields || row.Visible(0) == nil || row.ExpiresAt() != 0 {
				t.Fatalf("the head says %d fields of %d", row.Elements.Len(), fields)
			}
			_, _, err := x.List(0, 0, 10, 1<<20, 0, func(ring.Cursor, []byte, causal.Kind) {})
			must(t, err)
			x.Recheck(0)
			x.Dead(0, 1<<50, causal.Frontier{}, 10, nil)
		}); bytes > 0 {
			t.Errorf("%d fields: the length, SCAN and garbage collection read %d bytes of pages", fields, bytes)
		}
		get := func(row causal.Row) { x.expect(row, 77, 0) }
		if Resident(x.look(), get) {
			t.Error("a page that was never read is resident")
		}
		if bytes := x.loaded(func() { get(x.look()) }); bytes == 0 || bytes > onePath || !Resident(x.look(), get) {
			t.Errorf("%d fields: a cold read loads %d bytes", fields, bytes)
		}
		before := auditPages(t, x.Store)
		if bytes := x.loaded(func() { x.write(0, 3000, 1000, 1) }); bytes > 3*onePath {
			t.Errorf("%d fields: three writes load %d bytes", fields, bytes)
		}
		x.checkpointAll()
		written := 0
		for _, name := range auditPages(t, x.Store) {
			if _, old := slices.BinarySearch(before, name); !old {
				must(t, x.sorted.Read([]byte(name), func(page []byte) { written += len(page) }))
			}
		}
		if written == 0 || written > 3*onePath {
			t.Errorf("%d fields: the checkpoint after three writes stores %d bytes", fields, written)
		}
	}
}

func TestRowsArePagedOnlyInFormat3(t *testing.T) {
	x := newPagedStore(t, ring.Level2, 0)
	x.write(0, 2000, 1, 0)
	x.checkpointAll()
	x.restart(false)
	if x.rows.Pages.Any() || len(auditPages(t, x.Store)) > 0 {
		t.Fatal("a data directory of format 2 has pages")
	}
	must(t, x.Store.RaiseFormat(ring.Level3))
	x.write(5, 6, 1, 1)
	x.checkpointAll()
	x.restart(false)
	if !x.look().Paged() {
		t.Fatal("the old row was not split at its next checkpoint")
	}
	x.expect(x.look(), 5, 1)
	x.expect(x.look(), 6, 0)
}

// However a collection ends, its pages are deleted without being read, and a reader of its tree is not disturbed.
func TestPagesEndWithTheirRow(t *testing.T) {
	ends := map[string]func(x *pagedStore){
		"overwritten": func(x *pagedStore) {
			d := x.Replica(0).Next()
			x.Put(hashRef, causal.Row{Vector: x.look().Vector}.Add(causal.Version{Dot: d, HLC: 2}), []causal.Dot{d})
		},
		"collected": func(x *pagedStore) { x.Collect(hashRef, causal.Row{}, x.look().Vector) },
		"flushed": func(x *pagedStore) {
			dropped := x.Replica(0).Clock.Clone()
			x.Flush(0, x.Replica(0).Next(), &dropped)
			settle(x.t, x.Store, func() bool { return len(x.sweeps) == 0 })
		},
		"dropped": func(x *pagedStore) {
			settle(x.t, x.Store, func() bool { done, err := x.Drop(0); return done && err == nil })
			must(x.t, x.Create(0))
		},
	}
	for name, end := range ends {
		for _, crash := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "-", crash), func(t *testing.T) {
				x := newPagedStore(t, ring.Level3, 0)
				x.write(0, 2000, 1, 0)
				x.checkpointAll()
				x.restart(false)
				held := x.look()
				if bytes := x.loaded(func() { end(x) }); bytes > 0 {
					t.Errorf("%d bytes of pages were read", bytes)
				}
				must(t, x.EndTick())
				if crash {
					x.restart(true)
				}
				x.checkpointAll()
				if left := auditPages(t, x.Store); len(left) > 0 || x.rows.Pages.CachedBytes() > 0 {
					t.Fatalf("%d pages are left, and %d bytes in the cache", len(left), x.rows.Pages.CachedBytes())
				}
				if !crash {
					x.expect(held, 1999, 0)
				}
			})
		}
	}
}

func TestOldTreesOutliveTheirPages(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 64<<10)
	var held []causal.Row
	for round := range 4 {
		x.write(0, 2000, 1, round)
		x.checkpointAll()
		held = append(held, x.look())
	}
	runtime.GC()
	x.sorted.Thaw()
	must(t, x.sorted.DB.Compact(t.Context(), []byte{0}, []byte{0xFF}, false))
	for round, row := range held {
		for i := 0; i < 2000; i += 97 {
			x.expect(row, i, round)
		}
	}

	other := refOf(0, "copy")
	x.Put(other, held[1], nil)
	held = nil
	x.checkpointAll()
	settle(t, x.Store, func() bool { runtime.GC(); return x.sorted.Thaw() == 0 })
	auditPages(t, x.Store)
	copied, err := x.Look(other)
	must(t, err)
	x.expect(copied, 1234, 1)
}

func TestACollectionLargerThanMemory(t *testing.T) {
	const fields, memory = 60_000, 1 << 20
	x := newPagedStore(t, ring.Level3, memory)
	x.write(0, fields, 1, 0)
	x.checkpointAll()
	x.write(0, fields, 5000, 1)
	x.restart(true)
	for i, row := 0, x.look(); i < fields; i += 50 {
		round := 0
		if i%5000 == 0 {
			round = 1
		}
		x.expect(row, i, round)
		if _, err := x.Maintain(1); err != nil || x.rows.Used() > memory*5/4 {
			t.Fatalf("%d bytes in memory; %v", x.rows.Used(), err)
		}
	}
}

// spoil makes a page fail its checksum.
func (x *pagedStore) spoil(name string) {
	t := x.sorted.NewTables(x.wal.CheckSpace, nil)
	t.Set([]byte(name), []byte("not a page"))
	must(x.t, t.Ingest())
}

func TestACorruptPageMakesItsRowUnreadableUntilItIsReplaced(t *testing.T) {
	finders := map[string]func(x *pagedStore){
		"a read": func(x *pagedStore) {
			x.restart(false)
			row := x.look()
			if err := causal.Try(func() { row.Flat() }); !errors.Is(err, ErrUnreadable) {
				x.t.Fatalf("the read answers %v", err)
			}
		},
		"a deep walk, although it is cached": func(x *pagedStore) {
			for w := x.Walk(0, true); !w.Next(10, func(Row) {}); {
			}
		},
		"a write of the full state, and a crash": func(x *pagedStore) {
			x.restart(false)
			d := x.Replica(0).Next()
			x.Put(hashRef, x.look().Add(causal.Version{Dot: d, HLC: 2}), []causal.Dot{d})
			must(x.t, x.EndTick())
			x.restart(true)
		},
		"the replay of a delta": func(x *pagedStore) {
			x.write(0, 2000, 7, 1)
			x.restart(true)
		},
		"a read before a checkpoint": func(x *pagedStore) {
			x.write(0, 1, 1, 1)
			x.rows.Pages.SetCacheBytes(0)
			_, _ = x.Row(hashRef)
			x.checkpointAll()
		},
	}
	for name, find := range finders {
		t.Run(name, func(t *testing.T) {
			x := newPagedStore(t, ring.Level3, 0)
			x.write(0, 2000, 1, 0)
			x.checkpointAll()
			intact := x.look().Flat()
			x.spoil(auditPages(t, x.Store)[2])
			find(x)
			_, err := x.Maintain(1)
			must(t, err)
			if _, err := x.Look(hashRef); !errors.Is(err, ErrUnreadable) {
				t.Fatalf("Look answers %v", err)
			}
			if found := x.TakeCorrupt(); len(found) != 1 || x.Stats().Unreadable == 0 {
				t.Errorf("corrupt partitions: %v, %d rows", found, x.Stats().Unreadable)
			}
			x.Put(hashRef, intact, nil)
			x.checkpointAll()
			auditPages(t, x.Store)
			x.restart(true)
			if !causal.Same(x.look().Flat(), intact) || x.Count(0, 0) != 1 {
				t.Fatal("the repaired row differs")
			}
		})
	}
}

func TestFlippedBitsInPagesAreNeverData(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 0)
	x.write(0, 3000, 1, 0)
	x.checkpointAll()
	want := x.look().Flat().Append(nil)
	must(t, x.Close())
	rng, found := rand.New(rand.NewPCG(4, 4)), 0
	for range repeats(12, 4) {
		fs := x.fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng})
		names, err := fs.List("data/rows")
		must(t, err)
		names = slices.DeleteFunc(names, func(name string) bool { return path.Ext(name) != ".sst" })
		slices.Sort(names)
		flip(t, fs, "data/rows/"+names[rng.IntN(len(names))], rng)
		s, err := Open(testOptions(fs, 2, EverySec))
		if err != nil {
			continue
		}
		if row, err := s.Row(hashRef); errors.Is(err, ErrUnreadable) {
			found++
		} else if err != nil || !slices.Equal(row.Append(nil), want) {
			t.Fatalf("the row has changed: %v", err)
		}
		must(t, s.Close())
	}
	if found == 0 {
		t.Error("no flip hit the row")
	}
}

// The golden file holds all names and values that a paged row has in the sorted store.
func TestPagedRowsOfAllVersionsAreRead(t *testing.T) {
	const fields = 330
	x := newPagedStore(t, ring.Level3, 0)
	x.opt.pagedLeast = 1
	x.restart(false)
	x.write(0, fields, 1, 0)
	x.checkpointAll()
	var today []byte
	it, err := x.sorted.Iter([]byte{0}, []byte{0xFF})
	must(t, err)
	for ok := it.First(); ok; ok = it.Next() {
		if it.Key()[0] >= format.SpaceData || string(it.Key()[1:]) == "pages" {
			today = format.AppendBlock(format.AppendBlock(today, it.Key()), it.Value())
		}
	}
	must(t, it.Close())
	for _, b := range golden.Open(t, "testdata/paged").Forms("hash", today) {
		y := newPagedStore(t, ring.Level3, 0)
		tables := y.sorted.NewTables(y.wal.CheckSpace, nil)
		for len(b) > 0 {
			var name, value []byte
			name, b, _ = format.TakeBlock(b)
			value, b, err = format.TakeBlock(b)
			must(t, err)
			tables.Set(name, value)
		}
		must(t, tables.Ingest())
		y.restart(true)
		auditPages(t, y.Store)
		for i := range fields {
			y.expect(y.look(), i, 0)
		}
	}
}
