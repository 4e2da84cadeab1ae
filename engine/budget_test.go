package engine

import (
	"fmt"
	"testing"

	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// openWithBudget opens a store with the default log for a budget, and partition 0.
func openWithBudget(t *testing.T, fs vfs.FS, budget int64) *Store {
	o := testOptions(fs, 1, No)
	o.MemoryBytes = budget
	s := mustOpen(t, o)
	if s.Replica(0) == nil {
		must(t, s.Create(0))
	}
	return s
}

// putElements writes elements of 500 bytes to a collection, in one tick.
func putElements(t *testing.T, s *Store, key, n int) {
	ref := refOf(0, fmt.Sprint("hash ", key))
	row, err := s.Look(ref)
	must(t, err)
	w := elementWriter{actorID: s.Replica(0), row: row}
	w.begin()
	for i := range n {
		w.put(fmt.Sprint("element ", i), 500, 0)
	}
	row, dots := w.end()
	s.Put(ref, row, dots)
	must(t, s.EndTick())
	s.Recycle()
}

// Each small delta keeps a whole collection in memory until a checkpoint, and all of them hardly fill the log.
func TestDirtyCollectionsStayWithinTheBudget(t *testing.T) {
	const budget, keys, elements = 8 << 20, 1000, 50 // three times the budget
	s := openWithBudget(t, vfs.NewMem(), budget)
	defer func() { must(t, s.Close()) }()
	for _, n := range []int{elements, 1} {
		for key := range keys {
			putElements(t, s, key, n)
			if s.rows.Used() > budget+budget/4 {
				t.Fatalf("%d bytes are in use after writing %d elements to key %d", s.rows.Used(), n, key)
			}
		}
	}
}

func TestCollectionsThatFitCauseNoEarlyCheckpoint(t *testing.T) {
	const budget, keys, elements = 16 << 20, 300, 50
	s := openWithBudget(t, vfs.NewMem(), budget)
	defer func() { must(t, s.Close()) }()
	for key := range keys {
		putElements(t, s, key, elements)
	}
	for key := range keys {
		before := s.wal.Segment()
		end := s.wal.End()
		putElements(t, s, key, 1)
		if s.wal.Segment() != before && end < s.wal.SegmentSpace()/2 {
			t.Fatalf("the log rotated after %d bytes", end)
		}
	}
}

// The figure behind the manual's bytes per key, which adds the runtime's overhead.
func TestASmallKeyTakesAtMost150Bytes(t *testing.T) {
	const keys = 40_000
	fs, now, value := vfs.NewMem(), int64(1), make([]byte, 32)
	open := func() *Store {
		o := testOptions(fs, 1, No)
		o.Now = func() int64 { return now }
		return mustOpen(t, o)
	}
	settle := func(s *Store, when string) {
		for more, calls := true, 0; more || calls < 3; calls++ {
			var err error
			now += 1000
			more, err = s.Maintain(256)
			must(t, err)
		}
		const slack = 2 << 20 // slabs being filled, and garbage that is not worth removing
		if used := s.rows.Used(); used > 150*keys+slack || s.Stats().Rows != keys {
			t.Errorf("%s: %d rows take %d bytes", when, s.Stats().Rows, used)
		}
	}
	s := open()
	must(t, s.Create(0))
	for i := range keys * 2 {
		key := i
		if i >= keys {
			key = i * i % keys
		}
		applyOne(t, s, refOf(0, fmt.Sprintf("key:%012d", key)), value)
		if i%100 == 99 {
			s.Trim(0, causal.Vector{{Actor: s.Replica(0).ActorID, Seq: s.Replica(0).Seq}})
			must(t, s.EndTick())
			s.Recycle()
		}
	}
	settle(s, "after overwrites")
	must(t, s.Close())
	s = open()
	defer func() { must(t, s.Close()) }()
	settle(s, "after a restart")
}
