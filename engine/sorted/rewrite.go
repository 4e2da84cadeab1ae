package sorted

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
)

// everything holds all names, whose first byte is the number of a keyspace.
var everything = Span{[]byte{0}, []byte{0xFF}}

// Rewrite frees the space of deleted and overwritten rows on a disk that has no room for a compaction. A compaction
// writes all of its output before it deletes any input. A Rewrite instead replaces one small range of names at a time
// with a table of its live rows, in order, so each old table is deleted as soon as the ranges have passed it.
//
// Replacing a range also removes it from Pebble's snapshots, so the ranges that a snapshot may read are postponed. One
// goroutine uses a Rewrite, and the store must stay open meanwhile.
type Rewrite struct {
	store     *Store
	frozen    func() []Span
	todo      Spans
	postponed Spans
	peak      int64 // see Store.cutBytes; as of Begin
	budget    int64 // the most that a step of this pass could invest
}

// NewRewrite returns an idle Rewrite. frozen returns the ranges that the functions of Freeze may still read.
func (x *Store) NewRewrite(frozen func() []Span) *Rewrite { return &Rewrite{store: x, frozen: frozen} }

// Begin starts a pass over the whole store.
func (r *Rewrite) Begin() {
	r.todo, r.postponed, r.peak, r.budget = Spans{everything}, nil, r.store.cutBytes(), 0
}

// Add has the pass rewrite some more ranges, whose rows are mostly deleted.
func (r *Rewrite) Add(spans Spans) {
	for _, span := range spans {
		r.todo = r.todo.With(span)
	}
}

// MostlyCutOut reports whether less than half of the tables' files is still in use. A file stays whole for as long as
// any range of it has not been replaced.
func (x *Store) MostlyCutOut() bool {
	m := x.DB.Metrics()
	return uint64(m.Total().TablesSize) < m.Table.Local.LiveSize/2
}

// cutBytes estimates the size of the tables that a pass has cut at one time: one of each level and sublevel. What it
// has copied from them is on the disk twice.
func (x *Store) cutBytes() (n int64) {
	for i, level := range x.DB.Metrics().Levels {
		layers := int64(1)
		if i == 0 {
			layers = int64(level.Sublevels)
		}
		n += min(level.TablesSize, level.TablesSize/max(1, level.TablesCount)*layers*3/2)
	}
	return n
}

// Busy reports whether Step has work.
func (r *Rewrite) Busy() bool { return len(r.todo) > 0 }

// Postponed reports whether the pass has left out ranges for the sake of snapshots.
func (r *Rewrite) Postponed() bool { return len(r.postponed) > 0 }

// Resume returns to the postponed ranges.
func (r *Rewrite) Resume() {
	r.Add(r.postponed)
	r.postponed = nil
}

// One step copies rows for a sixteenth of the free space, within these bounds.
const (
	minStepBytes = 32 << 10
	maxStepBytes = 4 << 20
)

// errChanged means that the store has changed since a step read it.
var errChanged = errors.New("the sorted store has changed")

// Step rewrites the next range. The disk has room bytes free. A range that cannot be copied is skipped, and so is one
// with so little garbage that the pass would come to leave less than floor.
func (r *Rewrite) Step(room, floor int64) error {
	x := r.store
	seen := x.sharing.changes.Load()
	span, pinned := r.next(append(r.frozen(), x.sharing.pinned()...))
	if pinned {
		r.postponed = r.postponed.With(span)
		r.passed(span)
		return nil
	}
	path := x.fs.PathJoin(x.spill, "rewritten.sst")
	defer func() { _ = x.fs.Remove(path) }() // Pebble has taken it, unless the step has failed
	copied, err := x.copyRows(span, path, room)
	span.To, r.budget = copied.end, max(r.budget, room-floor)
	if err == nil && r.affords(span, copied.bytes) {
		err = x.replace(span, path, copied.bytes > 0, seen)
	}
	if errors.Is(err, errChanged) {
		return nil
	}
	r.passed(span)
	return err
}

// next returns the first part of the remaining work that is pinned entirely, or not at all.
func (r *Rewrite) next(pins []Span) (span Span, pinned bool) {
	span = r.todo[0]
	slices.SortFunc(pins, func(a, b Span) int { return bytes.Compare(a.From, b.From) })
	i := slices.IndexFunc(pins, span.overlaps)
	switch {
	case i < 0:
		return span, false
	case bytes.Compare(pins[i].From, span.From) > 0:
		return Span{span.From, pins[i].From}, false
	case bytes.Compare(pins[i].To, span.To) < 0:
		span.To = pins[i].To
	}
	return span, true
}

func (r *Rewrite) passed(span Span) {
	r.todo[0].From = span.To
	if bytes.Equal(span.To, r.todo[0].To) {
		r.todo = r.todo[1:]
	}
}

// copied describes a table with the first rows of a range.
type copied struct {
	end   []byte // the rows before this name were dealt with, even after an error
	bytes int64  // 0: there is no row, and no table
}

// copyRows writes the first live rows of a span to a table of at most room bytes.
func (x *Store) copyRows(span Span, path string, room int64) (c copied, err error) {
	c.end = span.To
	it, err := x.Iter(span.From, span.To)
	if err != nil {
		return c, err
	}
	table := tableCopy{store: x, path: path, room: room}
	last := span.From
	for ok := it.First(); ok; ok = it.Next() {
		if table.size >= min(max(room/16, minStepBytes), maxStepBytes) || table.err != nil {
			c.end = bytes.Clone(it.Key())
			break
		}
		last = append(last[:0:0], it.Key()...)
		table.add(it)
	}
	if err = it.Close(); err != nil {
		c.end = x.nextTable(last, span.To)
	}
	c.bytes = table.finish()
	return c, errors.Join(err, table.err)
}

// nextTable returns the first name after an unreadable position at which a table begins, or else limit.
func (x *Store) nextTable(after, limit []byte) []byte {
	levels, _ := x.DB.SSTables() // without them, the rest is skipped
	for _, t := range slices.Concat(levels...) {
		if first := t.Smallest.UserKey; bytes.Compare(first, after) > 0 && bytes.Compare(first, limit) < 0 {
			limit = bytes.Clone(first)
		}
	}
	return limit
}

// tableCopy writes rows to a table, which it creates for the first.
type tableCopy struct {
	store  *Store
	path   string
	room   int64
	writer *sstable.Writer
	size   int64 // of the names and values
	err    error
}

func (t *tableCopy) add(it *pebble.Iterator) {
	value, err := it.ValueAndErr()
	t.size += int64(len(it.Key()) + len(value))
	if err == nil && t.size > t.room {
		err = files.ErrFull
	}
	if err == nil && t.writer == nil {
		var f vfs.File
		if f, err = t.store.fs.Create(t.path, vfs.WriteCategoryUnspecified); err == nil {
			t.writer = sstable.NewWriter(objstorageprovider.NewFileWritable(f), t.store.tables)
		}
	}
	if err == nil {
		err = t.writer.Set(it.Key(), value)
	}
	t.err = err
}

// finish closes the table and returns its size.
func (t *tableCopy) finish() int64 {
	if t.writer == nil {
		return 0
	}
	if t.err = errors.Join(t.err, t.writer.Close()); t.err != nil {
		return 0
	}
	meta, err := t.writer.Metadata()
	t.err = err
	if err != nil {
		return 0
	}
	return int64(meta.Size)
}

// affords reports whether the pass has room to replace a span with a table of that size, and its neighbors likewise.
// If it stopped in the middle of a table, the copied part would take its space twice until the next pass.
func (r *Rewrite) affords(span Span, size int64) bool {
	if size == 0 || r.peak+size <= r.budget {
		return true
	}
	before, err := r.store.DB.EstimateDiskUsage(span.From, span.To)
	live := float64(size) / float64(max(1, before))
	return err == nil && (live < 0.125 || int64(live*float64(r.peak))+size <= r.budget)
}

// replace atomically puts a table, or nothing, in the place of a span, unless the changes have advanced beyond seen.
func (x *Store) replace(span Span, path string, hasTable bool, seen int64) error {
	x.sharing.replacing.Lock()
	defer x.sharing.replacing.Unlock()
	if x.sharing.changes.Load() != seen {
		return errChanged
	}
	names := pebble.KeyRange{Start: span.From, End: span.To}
	if !hasTable {
		return x.DB.Excise(context.Background(), names)
	}
	_, err := x.DB.IngestAndExcise(context.Background(), []string{path}, nil, nil, names)
	return err
}

// Pebble removes the old rows of a replaced range before it makes the new ones visible, so a read that began in between
// would find neither. Every read therefore begins in get or newIter, or after Steady.

// Steady keeps ranges from being replaced until Unsteady is called. The callers of Lookup need it.
func (x *Store) Steady() { x.sharing.replacing.RLock() }

// Unsteady undoes Steady.
func (x *Store) Unsteady() { x.sharing.replacing.RUnlock() }

func (x *Store) get(from pebble.Reader, name []byte) ([]byte, io.Closer, error) {
	x.sharing.replacing.RLock()
	defer x.sharing.replacing.RUnlock()
	return from.Get(name)
}

func (x *Store) newIter(o *pebble.IterOptions) (*pebble.Iterator, error) {
	x.sharing.replacing.RLock()
	defer x.sharing.replacing.RUnlock()
	return x.DB.NewIter(o)
}

// change runs f, which ingests tables or takes a snapshot, and voids the step of a Rewrite that is in progress.
func (s *sharing) change(f func()) {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	f()
	s.changes.Add(1)
}

// pinned returns the ranges that open Snapshots may read.
func (s *sharing) pinned() (spans []Span) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.frozen {
		spans = append(spans, f.reads...)
	}
	return spans
}

// Sublevels returns how many layers of ingested tables wait for a compaction. A read may have to search each.
func (x *Store) Sublevels() int { return int(x.DB.Metrics().Levels[0].Sublevels) }

// SetTight adapts the store to a disk that is nearly full. New tables are then small, because a Rewrite needs room for
// one of each layer. pause stops Pebble from starting compactions.
func (x *Store) SetTight(tight, pause bool) {
	x.smallTables.Store(tight)
	x.compactions.pause(pause)
}
