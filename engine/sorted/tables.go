package sorted

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableBytes returns the size at which a table ends.
func (x *Store) tableBytes() int {
	if x.smallTables.Load() {
		return min(x.layout.tableBytes, 1<<20)
	}
	return x.layout.tableBytes
}

var errStopping = errors.New("engine: the store is being closed")

// tables builds sorted tables from keys in order. The first error is kept for ingest.
type tables struct {
	x     *Store
	stop  <-chan struct{} // closed: no table is begun any more
	room  func(int64) error
	paths []string
	open  *sstable.Writer
	size  int
	err   error

	last   prefix // of the last name that was set
	header []Pair // what it sets of headerNames
}

// NewTables returns a builder of tables. Before each table it calls room, which must fail if the disk lacks that many
// bytes. It starts no table once stop is closed.
func (x *Store) NewTables(room func(int64) error, stop <-chan struct{}) *tables {
	return &tables{x: x, room: room, stop: stop}
}

// Any reports whether a table is being built.
func (t *tables) Any() bool { return t.open != nil }

// Set adds a key. An empty value deletes it.
func (t *tables) Set(name, value []byte) {
	t.avoidOthers(name)
	if t.err == nil && t.open == nil {
		t.begin(len(value))
	}
	if t.err != nil {
		return
	}
	if headerNames.Has(name) {
		t.header = append(t.header, Pair{bytes.Clone(name), bytes.Clone(value)})
	}
	if len(value) == 0 {
		t.err = t.open.Delete(name)
	} else {
		t.err = t.open.Set(name, value)
	}
	t.size += len(name) + len(value)
	if t.size >= t.x.tableBytes() {
		t.End()
	}
}

// avoidOthers ends the table if it would reach across the rows or pages of another Store on its way to a name.
func (t *tables) avoidOthers(name []byte) {
	if len(name) < len(t.last) || prefix(name) == t.last {
		return
	}
	from := t.last
	t.last = prefix(name)
	if t.size > 0 && from[0] >= format.SpaceData && t.x.claims.separate(from, t.last, t.x.index) {
		t.End()
	}
}

// Erase deletes a range of existing keys. It does not affect keys set in the same tables.
func (t *tables) Erase(from, to []byte) {
	if t.err == nil && t.open == nil {
		t.begin(0)
	}
	if t.err == nil {
		t.err = t.open.DeleteRange(from, to)
	}
}

// begin starts a table whose first value has that many bytes.
func (t *tables) begin(first int) {
	x := t.x
	select {
	case <-t.stop:
		t.err = errStopping
		return
	default:
	}
	if t.err = t.room(int64(x.tableBytes() + first)); t.err != nil {
		return
	}
	path := x.fs.PathJoin(x.spill, fmt.Sprintf("%010d.sst", x.made.Add(1)))
	f, err := x.fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.err = err
		return
	}
	t.paths = append(t.paths, path)
	t.open = sstable.NewWriter(objstorageprovider.NewFileWritable(f), x.tables)
}

// End finishes the current table.
func (t *tables) End() {
	if t.open == nil {
		return
	}
	err := t.open.Close()
	t.err = cmp.Or(t.err, err)
	t.open, t.size = nil, 0
}

// Abandon removes the tables and returns the first error, which may be cause.
func (t *tables) Abandon(cause error) error {
	t.err = cmp.Or(t.err, cause)
	return t.Ingest()
}

// Ingest adds all tables to Pebble, atomically and durably. After an error, none is added.
func (t *tables) Ingest() error {
	t.End()
	if t.err == nil && len(t.paths) > 0 {
		t.err = t.ingest()
		// To choose their level, Pebble reads the blocks at the edges of the tables.
		for tries := 0; IsCorrupt(t.err) && tries < maxRepairsPerIngest; tries++ {
			if t.x.Repair(t.room, t.stop) != nil {
				break
			}
			t.err = t.ingest()
		}
	}
	if t.err != nil {
		for _, p := range t.paths {
			_ = t.x.fs.Remove(p) // what stays is removed at the next Open
		}
	}
	return t.err
}

const maxRepairsPerIngest = 8

func (t *tables) ingest() error {
	x := t.x
	x.turn <- struct{}{}
	defer func() { <-x.turn }()
	var err error
	x.sharing.change(func() { err = x.DB.Ingest(context.Background(), t.paths) })
	x.ingests.Add(1)
	if err != nil {
		return err
	}
	x.header.set(t.header...)
	return nil
}
