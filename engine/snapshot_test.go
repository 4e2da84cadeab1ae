package engine

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// snapshotValues reads the strings of a snapshot, and closes it.
func snapshotValues(t *testing.T, x *Snapshot) map[string]string {
	defer x.Close()
	values := map[string]string{}
	for {
		key, row, err := x.Next()
		if err != nil {
			if err != io.EOF {
				t.Error(err)
			}
			return values
		}
		if _, twice := values[string(key)]; twice {
			t.Errorf("%s appears twice", key)
		}
		if v := row.Visible(0); v != nil {
			values[string(key)] = string(v.Payload)
		}
	}
}

func TestASnapshotShowsNoLaterWrite(t *testing.T) {
	x, want := newColdStore(t), map[string]string{}
	x.write(1000, 0)
	for i := range 1000 {
		want[fmt.Sprint("key", i)] = strings.Repeat("v", 500)
	}
	for _, key := range []string{"key1", "new"} { // in memory, with and without an older copy on disk
		set(t, x.Store, 0, key, "in memory", 0)
		want[key] = "in memory"
	}
	x.Put(refOf(0, "key2"), causal.Row{}, nil)
	delete(want, "key2")
	must(t, x.EndTick())

	during, err := x.Store.TakeSnapshot(0)
	must(t, err)
	after, err := x.Store.TakeSnapshot(0)
	must(t, err)
	read := make(chan map[string]string)
	go func() { read <- snapshotValues(t, during) }()
	for i := range 1100 {
		set(t, x.Store, 0, fmt.Sprint("key", i), "later", 0)
		must(t, x.EndTick())
	}
	x.evictAll()
	x.Flush(0, x.Replica(0).Next(), new(x.Replica(0).Clock.Clone()))
	for _, got := range []map[string]string{<-read, snapshotValues(t, after)} {
		if !maps.Equal(got, want) {
			t.Errorf("the snapshot has %d keys instead of %d, or other values", len(got), len(want))
		}
	}
	flushed, err := x.Store.TakeSnapshot(0)
	must(t, err)
	if got := snapshotValues(t, flushed); len(got) > 0 {
		t.Errorf("a snapshot after a flush has %d keys", len(got))
	}
	if left := x.sorted.Thaw(); left > 0 {
		t.Errorf("%d snapshots of the sorted store are not released", left)
	}
}

// All rows are in memory, but the budget has no room to pin them.
func TestASnapshotOfAFullMemoryReadsTheSortedStore(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	o.MemoryBytes, o.LogBytes = 8<<20, 1<<20
	s, want := mustOpen(t, o), map[string]string{}
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	writeAll := func(value string) {
		for i := range 1000 {
			set(t, s, 0, fmt.Sprint("key", i), value, 0)
			want[fmt.Sprint("key", i)] = value
			must(t, s.EndTick())
			turned(t, s)
		}
	}
	writeAll(strings.Repeat("v", 4500))
	old := maps.Clone(want)
	x, err := s.TakeSnapshot(0)
	must(t, err)
	if pinsOldest := x.memory.Has(format.AppendRow(nil, refOf(0, "key0"))); pinsOldest || !s.rows.Complete() {
		t.Errorf("a clean row is pinned: %v; all rows are in memory: %v", pinsOldest, s.rows.Complete())
	}
	writeAll(strings.Repeat("w", 4500))
	if got := snapshotValues(t, x); !maps.Equal(got, old) {
		t.Errorf("the snapshot has %d keys instead of %d, or other values", len(got), len(old))
	}
}

// evictHash leaves the only row, which a checkpoint has stored, on disk alone.
func (x *pagedStore) evictHash() {
	part := x.replicas.of(0).rows
	pass := x.rows.Pass(part)
	pass.Resume(part)
	if rec, at := pass.Next(); !x.rows.Discard(part, at, rec) {
		x.t.Fatal("the hash is not in memory")
	}
}

func TestASnapshotKeepsThePagesOfItsMoment(t *testing.T) {
	for _, inMemory := range []bool{false, true} {
		x := newPagedStore(t, ring.Level3, 64<<20)
		x.write(0, 5000, 1, 0)
		x.checkpointAll()
		if !inMemory {
			x.evictHash()
		}
		snapshot, err := x.Store.TakeSnapshot(0)
		must(t, err)
		x.write(0, 5000, 1, 1)
		x.checkpointAll()
		_, row, err := snapshot.Next()
		must(t, err)
		for i := range 5000 {
			x.expect(row, i, 0)
		}
		snapshot.Close()
	}
}

func TestASnapshotFailsOnACorruptRow(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 64<<20)
	x.write(0, 5000, 1, 0)
	x.checkpointAll()
	x.evictHash()
	x.spoil(string(format.AppendRow(nil, refOf(0, "other"))))
	snapshot, err := x.Store.TakeSnapshot(0)
	must(t, err)
	defer snapshot.Close()
	for err == nil {
		_, _, err = snapshot.Next()
	}
	if !errors.Is(err, ErrUnreadable) {
		t.Errorf("the snapshot ends with %v", err)
	}
}
