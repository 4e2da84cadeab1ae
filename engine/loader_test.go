package engine

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// coldStore has a Loader, and little memory. Partition 0 is for the test, and partition 1 for rows that displace it.
type coldStore struct {
	*Store
	t          *testing.T
	ready      chan struct{}
	tableReads atomic.Int64
	filled     int
}

func newColdStore(t *testing.T) *coldStore {
	x := &coldStore{t: t, ready: make(chan struct{}, 1)}
	o := testOptions(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, ".sst") {
			x.tableReads.Add(1)
		}
		return nil
	})), 1, EverySec)
	o.LogBytes, o.MemoryBytes = 512<<10, 1<<20
	x.Store = mustOpen(t, o)
	t.Cleanup(func() { must(t, x.Close()) })
	must(t, x.Create(0, 1))
	x.Store.StartLoader(func() {
		select {
		case x.ready <- struct{}{}:
		default:
		}
	})
	return x
}

// evictAll writes other rows until partition 0 has none in memory.
func (x *coldStore) evictAll() {
	x.t.Helper()
	for limit := x.filled + 20_000; x.replicas.of(0).rows.Len() > 0 || x.rows.Complete(); x.filled++ {
		if x.filled == limit {
			x.t.Fatal("the rows stay in memory")
		}
		set(x.t, x.Store, 1, fmt.Sprint("filler", x.filled), strings.Repeat("f", 4<<10), 0)
		must(x.t, x.EndTick())
		turned(x.t, x.Store)
	}
	settle(x.t, x.Store, func() bool { return x.checkpoint == nil })
}

// finish waits for all background reads.
func (x *coldStore) finish() {
	for x.loader.pending > 0 {
		<-x.ready
		x.loader.Finish()
	}
}

// withoutBlocking fails if f waits for the sorted store.
func (x *coldStore) withoutBlocking(what string, f func()) {
	x.t.Helper()
	before := x.Stats().BlockingReads
	f()
	if x.Stats().BlockingReads != before {
		x.t.Errorf("%s made %d blocking reads", what, x.Stats().BlockingReads-before)
	}
}

func (x *coldStore) write(n int, expiry int64) {
	for i := range n {
		set(x.t, x.Store, 0, fmt.Sprint("key", i), strings.Repeat("v", 500), expiry)
		must(x.t, x.EndTick())
		turned(x.t, x.Store)
	}
	x.evictAll()
	// Move all rows to the bottom level, so that no later compaction replaces blocks that are in the cache.
	must(x.t, x.sorted.DB.Compact(x.t.Context(), []byte{0}, []byte{0xff}, false))
}

func TestPrefetchedRowsAreReadFromMemory(t *testing.T) {
	x := newColdStore(t)
	x.write(2, 0)
	done := 0
	w := &Wait{Done: func() { done++ }}
	for _, key := range []string{"key0", "absent", "key0"} {
		x.loader.Prefetch(w, refOf(0, key))
	}
	x.finish()
	if _, reads := x.loader.Reads(); done != 1 || reads != 2 || w.Pending() || w.Failed() {
		t.Fatalf("Done was called %d times after %d reads: %+v", done, reads, w)
	}
	x.withoutBlocking("reading and writing", func() {
		if len(get(t, x.Store, 0, "key0", 0)) != 500 || get(t, x.Store, 0, "absent", 0) != "" {
			t.Error("wrong values")
		}
		set(t, x.Store, 0, "absent", "present", 0)
	})
	before := x.Stats().BlockingReads
	get(t, x.Store, 0, "key1", 0)
	if x.Stats().BlockingReads != before+1 || x.Count(0, 0) != 3 {
		t.Errorf("after a read without prefetching: %d keys, %+v", x.Count(0, 0), x.Stats())
	}
}

func TestALoadNeverInstallsAStaleRow(t *testing.T) {
	write := func(x *coldStore, key string) { set(x.t, x.Store, 0, key, "new", 0) }
	for name, c := range map[string]struct {
		key, want string
		meanwhile func(x *coldStore, key string)
	}{
		"written":             {"key0", "new", write},
		"created":             {"absent", "new", write},
		"written and evicted": {"key0", "new", func(x *coldStore, key string) { write(x, key); x.evictAll() }},
		"created and evicted": {"absent", "new", func(x *coldStore, key string) { write(x, key); x.evictAll() }},
		"collected and evicted": {"key0", "", func(x *coldStore, key string) {
			x.Collect(refOf(0, key), causal.Row{}, nil)
			x.evictAll()
		}},
		"dropped": {"key0", "", func(x *coldStore, _ string) {
			settle(x.t, x.Store, func() bool {
				done, err := x.Drop(0)
				must(x.t, err)
				return done
			})
			must(x.t, x.Create(0))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			x := newColdStore(t)
			x.write(1, 0)
			x.loader.Prefetch(&Wait{}, refOf(0, c.key))
			<-x.ready // the old value has been read
			c.meanwhile(x, c.key)
			x.loader.Finish()
			if got := get(t, x.Store, 0, c.key, 0); got != c.want {
				t.Errorf("the key reads %.20q, want %q", got, c.want)
			}
		})
	}
}

func TestAScanNeverShowsAStaleChunk(t *testing.T) {
	for _, offered := range []bool{false, true} {
		x := newColdStore(t)
		x.write(1, 0)
		x.loader.PrefetchRange(&Wait{}, 0, true, Ref{}, 10, 1<<20)
		<-x.ready
		if offered {
			x.loader.Finish()
		}
		set(t, x.Store, 0, "key0", "new", 0)
		x.evictAll()
		x.loader.Finish()
		if got := get(t, x.Store, 0, "key0", 0); got != "new" {
			t.Errorf("offered before the write: %v: the key reads %.20q", offered, got)
		}
	}
}

func TestAbsentKeysCostFewReadsAndBoundedMemory(t *testing.T) {
	x := newColdStore(t)
	x.write(1000, 0)
	before := x.tableReads.Load()
	for i := range 30_000 {
		x.loader.Prefetch(&Wait{}, refOf(0, fmt.Sprint("no", i)))
		if i%100 == 99 {
			x.finish()
		}
		if reads := x.tableReads.Load() - before; i == 999 && reads > 50 {
			t.Errorf("1000 absent keys took %d reads", reads)
		}
	}
	sampled := 0
	x.Sampler().Sample(0, 0, 0, 1, false, func(Sampled) { sampled++ })
	if r := x.replicas.of(0).rows; r.Len() < 1000 || r.Present() != 0 || sampled != 1 {
		t.Errorf("%d of %d records count as rows, and %d rows on disk were sampled", r.Present(), r.Len(), sampled)
	}
	if used := x.rows.Used(); used > 2<<20 {
		t.Errorf("%d bytes of memory are in use", used)
	}
}

func TestBackgroundWorkDoesNotBlock(t *testing.T) {
	const keys = 1500
	for name, work := range map[string]func(x *coldStore) (rows int){
		"Walk": func(x *coldStore) (n int) {
			for w := x.Walk(0, true); !w.Next(100, func(Row) { n++ }); {
				x.finish()
			}
			return n
		},
		"Dead": func(x *coldStore) int {
			seen := map[string]bool{}
			show := func(_ ring.Slot, key []byte, _ causal.Row) (causal.Dot, int64) {
				seen[string(key)] = true
				return roundDot(1), 0
			}
			for x.Dead(0, 2000, causal.Frontier{}, 20, show) {
				x.finish()
			}
			return len(seen)
		},
		"List": func(x *coldStore) (n int) {
			for from, done := ring.Cursor(0), false; !done; x.rows.Tend() {
				x.loader.PrefetchList(&Wait{}, 0, from, 100, 1<<20)
				x.finish()
				var err error
				from, done, err = x.List(0, from, 100, 1<<20, 0, func(ring.Cursor, []byte, causal.Kind) { n++ })
				must(x.t, err)
			}
			return n
		},
		"Range": func(x *coldStore) (n int) {
			for after, done := (Ref{}), false; !done; x.rows.Tend() {
				x.loader.PrefetchRange(&Wait{}, 0, n == 0, after, 100, 1<<20)
				x.finish()
				var err error
				done, err = x.Range(0, n == 0, after, 100, 1<<20, func(s ring.Slot, key []byte, _ causal.Row, _ error) {
					n, after = n+1, Ref{Slot: s, Key: key}
				})
				must(x.t, err)
			}
			return n
		},
		"sweep": func(x *coldStore) int {
			before, dropped := x.Stats().Rows, x.Replica(0).Clock.Clone()
			x.Flush(0, x.Replica(0).Next(), &dropped)
			for len(x.sweeps) > 0 {
				_, err := x.Maintain(100)
				must(x.t, err)
				x.finish()
			}
			return int(before - x.Stats().Rows)
		},
		"Log": func(x *coldStore) (n int) {
			for has := new(causal.Clock); !has.Covers(&x.Replica(0).Clock); {
				x.loader.PrefetchLog(&Wait{}, 0, has, 100)
				x.finish()
				must(x.t, x.Log(0, new(has.Clone()), 100, func(e LogEntry) bool {
					has.Add(e.Dot)
					if !x.rows.Lacks(x.replicas.of(0).rows, x.rows.Name(e.In(0))) {
						n++
					}
					return true
				}))
			}
			return n
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newColdStore(t)
			x.write(keys, 1000)
			x.withoutBlocking(name, func() {
				if n := work(x); n != keys {
					t.Errorf("%d of %d rows", n, keys)
				}
			})
		})
	}
}
