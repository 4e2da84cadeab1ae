package engine

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/quotafs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestStoresWorkSideBySide(t *testing.T) {
	// With a reserve of that size, space is always tight, and the sorted store is rewritten between the checkpoints.
	for name, reserve := range map[string]int64{"ample": 0, "tight": 400 << 20} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				x := newThreaded(t, quotafs.New(vfs.NewMem(), 700<<20))
				x.opt.ReserveBytes, x.opt.scanAtMost = reserve, -1
				x.create(4)
				for round := range uint64(2) {
					stop := x.watch()
					x.work(round, 250)
					stop()
					x.check()
					if st := x.Stats(); st.Spills < 4 || st.Evicted == 0 || st.PageReads == 0 {
						t.Errorf("%+v", st)
					}
					if x.reclaimer.tight.Load() != (reserve > 0) {
						t.Error("space is not as tight as intended")
					}
					x.close()
					x.open(4).check()
				}
				x.close()
			})
		})
	}
}

// watch uses the directory's own methods from another goroutine.
func (x *threaded) watch() (stop func()) {
	quit, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for n, position := 0, uint64(0); ; n++ {
			now := x.LogPosition()
			err := errors.Join(x.Sync(), x.SetDurability(Durability(n%4)), x.RaiseFormat(ring.Level4))
			if err != nil || now < position || x.Stats().Unreadable > 0 || x.Space() != wire.SpaceAmple {
				x.t.Errorf("position %d after %d, space %d: %v", now, position, x.Space(), err)
			}
			position = now
			select {
			case <-quit:
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}()
	return func() { close(quit); <-done }
}

// threadedPartitions are two ranges of 16, so each store has two ranges too.
const threadedPartitions = 32

func testThreadOf(p ring.Partition, threads int) int { return int(p) % 16 * threads / 16 }

// partModel is the expected contents of one partition. Only the goroutine of its store uses it.
type partModel struct {
	strings map[string]string
	fields  map[string]string // of the key "hash"
	hints   map[string]string
	clock   causal.Clock
}

func newPartModel() *partModel {
	return &partModel{strings: map[string]string{}, fields: map[string]string{}, hints: map[string]string{}}
}

func (m *partModel) clone() *partModel {
	return &partModel{maps.Clone(m.strings), maps.Clone(m.fields), maps.Clone(m.hints), m.clock.Clone()}
}

// threaded is a directory with a model of each partition.
type threaded struct {
	*Directory
	t     testing.TB
	opt   Options
	now   *atomic.Int64
	parts []*partModel
}

// newThreaded returns a closed directory whose logs and memory fill up within a few hundred ticks.
func newThreaded(t testing.TB, disk vfs.FS) *threaded {
	x := &threaded{t: t, opt: testOptions(disk, 1, EverySec), now: new(atomic.Int64)}
	x.now.Store(x.opt.Now())
	x.opt.Now, x.opt.ThreadOf = x.now.Load, testThreadOf
	x.opt.LogBytes, x.opt.MemoryBytes = 1<<20, 512<<10
	for range threadedPartitions {
		x.parts = append(x.parts, newPartModel())
	}
	t.Cleanup(func() {
		if x.Directory != nil {
			_ = x.Close() // after a failure
		}
	})
	return x
}

// on returns a closed directory with the same model on another disk.
func (x *threaded) on(disk vfs.FS) *threaded {
	y := newThreaded(x.t, disk)
	y.opt = x.opt
	y.opt.FS, y.now = disk, x.now
	for p, m := range x.parts {
		y.parts[p] = m.clone()
	}
	return y
}

func (x *threaded) open(threads int) *threaded {
	x.t.Helper()
	x.opt.Threads = threads
	d, err := OpenDirectory(x.opt)
	must(x.t, err)
	x.Directory = d
	return x
}

// create opens a new directory with all replicas.
func (x *threaded) create(threads int) *threaded {
	x.t.Helper()
	x.open(threads)
	must(x.t, x.RaiseFormat(ring.Level4))
	for i, s := range x.Stores() {
		must(x.t, s.Create(x.partitionsOf(i)...))
		must(x.t, s.TailRestored())
	}
	return x
}

func (x *threaded) close() {
	x.t.Helper()
	must(x.t, x.Close())
	x.Directory = nil
}

func (x *threaded) storeOf(p ring.Partition) *Store { return x.stores[testThreadOf(p, len(x.stores))] }

func (x *threaded) partitionsOf(store int) (ps []ring.Partition) {
	for p := range ring.Partition(threadedPartitions) {
		if testThreadOf(p, len(x.stores)) == store {
			ps = append(ps, p)
		}
	}
	return ps
}

// each runs f for all stores at once.
func (x *threaded) each(f func(i int, s *Store)) {
	x.t.Helper()
	var all sync.WaitGroup
	for i, s := range x.Stores() {
		all.Go(func() { f(i, s) })
	}
	all.Wait()
	if x.t.Failed() {
		x.t.FailNow()
	}
}

// maintain ends the store's tick, and lets its background work and the clock advance. It needs a bubble.
func (x *threaded) maintain(s *Store) {
	must(x.t, s.EndTick())
	time.Sleep(5 * time.Millisecond)
	if s.id.index == 0 {
		x.now.Add(25)
	}
	_, err := s.Maintain(256)
	must(x.t, err)
	must(x.t, s.EndTick())
	s.Recycle()
}

// idle lets all stores do background work for some ticks.
func (x *threaded) idle(ticks int) {
	x.each(func(_ int, s *Store) {
		for range ticks {
			x.maintain(s)
		}
	})
}

// work runs random ticks in all stores at once.
func (x *threaded) work(seed uint64, ticks int) {
	x.each(func(i int, s *Store) {
		rng, ps := rand.New(rand.NewPCG(seed, uint64(i))), x.partitionsOf(i)
		for range ticks {
			for range 1 + rng.IntN(6) {
				x.act(ps[rng.IntN(len(ps))], rng)
			}
			x.maintain(s)
		}
	})
}

func (x *threaded) act(p ring.Partition, rng *rand.Rand) {
	s, key := x.storeOf(p), fmt.Sprint("key", rng.IntN(30))
	value := strings.Repeat(fmt.Sprint(rng.Uint32()), 1+rng.IntN(300))
	switch dice := rng.IntN(400); {
	case dice == 0:
		x.flush(p)
	case dice == 1:
		x.recreate(p)
	case dice < 20:
		s.Trim(p, s.Replica(p).Clock.Bases())
	case dice < 40:
		x.hint(p, key, value)
	case dice < 50:
		x.hint(p, key, "")
	case dice < 60:
		x.newHash(p, value[:min(len(value), 100)])
	case dice < 130:
		x.setField(p, fmt.Sprint("field", rng.IntN(60)), value[:min(len(value), 100)])
	case dice < 160:
		x.remove(p, key)
	case dice < 200:
		if got := get(x.t, s, p, key, 0); got != x.parts[p].strings[key] {
			x.t.Fatalf("%s of partition %d is %.20q, want %.20q", key, p, got, x.parts[p].strings[key])
		}
	default:
		x.set(p, key, value)
	}
}

func (x *threaded) set(p ring.Partition, key, value string) {
	x.parts[p].clock.Add(set(x.t, x.storeOf(p), p, key, value, 0))
	x.parts[p].strings[key] = value
}

func (x *threaded) remove(p ring.Partition, key string) {
	x.storeOf(p).Collect(refOf(p, key), causal.Row{}, nil)
	delete(x.parts[p].strings, key)
}

func (x *threaded) next(p ring.Partition) causal.Dot {
	d := x.storeOf(p).Replica(p).Next()
	x.parts[p].clock.Add(d)
	return d
}

func (x *threaded) hint(p ring.Partition, key, value string) {
	var row causal.Row
	delete(x.parts[p].hints, key)
	if value != "" {
		d := causal.Dot{Actor: 7, Seq: 1}
		row = row.Add(causal.Version{Dot: d, Kind: causal.KindString, Payload: []byte(value)})
		x.parts[p].hints[key] = value
	}
	x.storeOf(p).PutHint(refOf(p, key), row)
}

// newHash replaces the partition's hash by way of a row file.
func (x *threaded) newHash(p ring.Partition, value string) {
	s, m, ref := x.storeOf(p), x.parts[p], refOf(p, "hash")
	old, err := s.Row(ref)
	must(x.t, err)
	var row causal.Row
	var dots []causal.Dot
	clear(m.fields)
	for i := range 40 {
		name := fmt.Sprint("field", i)
		dots, m.fields[name] = append(dots, x.next(p)), value
		row.Versions = append(row.Versions, causal.Version{
			Dot: dots[i], Kind: causal.KindHash, HLC: 1, Payload: causal.ElementPayload([]byte(name), []byte(value)),
		})
	}
	row.Vector = slices.Clone(old.Vector).With(dots[len(dots)-1])
	row = row.ToLarge(1)
	s.Prewrite(ref, row)
	s.Put(ref, row, dots)
}

func (x *threaded) setField(p ring.Partition, name, value string) {
	s, ref := x.storeOf(p), refOf(p, "hash")
	if len(x.parts[p].fields) == 0 {
		x.newHash(p, value)
	}
	row, err := s.Look(ref)
	must(x.t, err)
	e, d := row.Edit(), x.next(p)
	e.Put([]byte(name), causal.Version{Dot: d, Kind: causal.KindHash, HLC: 1}, []byte(value))
	row.Vector = slices.Clone(row.Vector).With(d)
	row.Edited(e)
	s.Put(ref, row, []causal.Dot{d})
	x.parts[p].fields[name] = value
}

func (x *threaded) flush(p ring.Partition) {
	m := x.parts[p]
	dropped := m.clock.Clone()
	x.storeOf(p).Flush(p, x.next(p), &dropped)
	clear(m.strings)
	clear(m.fields)
}

// recreate drops a replica and creates it again. Its hints stay.
func (x *threaded) recreate(p ring.Partition) {
	s := x.storeOf(p)
	for {
		done, err := s.Drop(p)
		must(x.t, err)
		if done {
			break
		}
		x.maintain(s)
	}
	must(x.t, s.Create(p))
	fresh := newPartModel()
	fresh.hints = x.parts[p].hints
	x.parts[p] = fresh
}

// read returns what a store has of a partition.
func (x *threaded) read(p ring.Partition) *partModel {
	s, got := x.storeOf(p), newPartModel()
	got.clock = s.Replica(p).Clock.Clone()
	must(x.t, s.Scan(p, 0, func(row Row) bool {
		if row.Err != nil {
			x.t.Errorf("%q of partition %d: %v", row.Key, p, row.Err)
		} else if v := row.State.Visible(0); v != nil && string(row.Key) != "hash" {
			got.strings[string(row.Key)] = string(v.Payload)
		}
		return true
	}))
	hash, err := s.Look(refOf(p, "hash"))
	must(x.t, err)
	for i := 0; i < 60 && hash.Large(); i++ {
		if value, _ := hash.Elements.Get(fmt.Append(nil, "field", i)); value != nil {
			got.fields[fmt.Sprint("field", i)] = string(value)
		}
	}
	s.Hints(p, true, Ref{}, 1000, func(_ ring.Slot, key []byte, row causal.Row) {
		got.hints[string(key)] = string(row.Versions[0].Payload)
	})
	return got
}

// difference names what differs between two states, or returns "".
func (m *partModel) difference(o *partModel) string {
	switch {
	case !m.clock.Equal(&o.clock):
		return "clock"
	case !maps.Equal(m.strings, o.strings):
		return "strings"
	case !maps.Equal(m.fields, o.fields):
		return "hash"
	case !maps.Equal(m.hints, o.hints):
		return "hints"
	}
	return ""
}

// check compares all stores with the model.
func (x *threaded) check() {
	x.t.Helper()
	for i, s := range x.Stores() {
		hints := 0
		if got := s.Partitions(); !slices.Equal(got, x.partitionsOf(i)) {
			x.t.Fatalf("store %v has the partitions %v", s.id, got)
		}
		for _, p := range x.partitionsOf(i) {
			m := x.parts[p]
			if what := x.read(p).difference(m); what != "" {
				x.t.Fatalf("store %v has the wrong %s in partition %d", s.id, what, p)
			}
			if got, want := s.Count(p, 0), len(m.strings)+min(1, len(m.fields)); got != int64(want) {
				x.t.Fatalf("store %v counts %d keys in partition %d, want %d", s.id, got, p, want)
			}
			x.checkLog(p)
			hints += len(m.hints)
		}
		if got, _ := s.HintStats(); got != hints {
			x.t.Fatalf("store %v has %d hints, want %d", s.id, got, hints)
		}
	}
	if n := x.Stats().Unreadable; n != 0 {
		x.t.Fatalf("%d rows are unreadable", n)
	}
	auditPages(x.t, x.stores[0])
}

// checkLog checks that the replication log has exactly the dots above the GC watermark.
func (x *threaded) checkLog(p ring.Partition) {
	x.t.Helper()
	s, want := x.storeOf(p), 0
	r := s.Replica(p)
	for e := range r.Clock.Entries() {
		want += int(r.Clock.Max(e.Actor) - r.Watermark.Of(e.Actor))
	}
	got := 0
	must(x.t, s.Log(p, nil, 0, func(LogEntry) bool { got++; return true }))
	if got != want {
		x.t.Fatalf("partition %d has %d log entries, want %d", p, got, want)
	}
}

// filesIn returns the paths of all files and directories below dir, in order.
func filesIn(t testing.TB, disk vfs.FS, dir string) (paths []string) {
	names, err := disk.List(dir)
	must(t, err)
	slices.Sort(names)
	for _, name := range names {
		path := disk.PathJoin(dir, name)
		paths = append(paths, path)
		if info, err := disk.Stat(path); err == nil && info.IsDir() {
			paths = append(paths, filesIn(t, disk, path)...)
		}
	}
	return paths
}

// killed returns what a killed process would leave.
func killed(disk *vfs.MemFS) *vfs.MemFS {
	return disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
}
