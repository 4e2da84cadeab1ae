package strongsim

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// surroundings is what a disk needs of its node.
type surroundings struct {
	random    random
	largeFrom int
	newActor  func() causal.Actor
	onPut     func(causal.Row) // of a strong database
	onMap     func()           // before a ring map is stored
}

// disk is a data directory, and a strong.Store.
type disk struct {
	surroundings

	ring       *ring.Map // durable at once
	merging    *mergingStore
	partitions map[ring.Partition]*partition // of strong databases
	stateLost  bool
	copied     strong.Copy
	full       bool

	synced   int        // log records that are durable
	unsynced [][]func() // for each later record, what undoes its writes
	together bool       // a record is open
	readers  int        // snapshots that are not closed

	// This memory is valid until the end of the tick.
	lent     [][]byte
	lentRows []causal.Row
}

type partition struct {
	replica causal.Replica
	rows    map[string]*storedRow
}

// storedRow does not change, except that its sum is computed on demand.
type storedRow struct {
	row       causal.Row
	garbageAt int64
	corrupt   bool
	tears     bool // it is corrupt, and has stopped an entry that had already written other rows
	sum       uint64
}

var errDiskFull = errors.New("the disk is full")

func newDisk(s surroundings, m *ring.Map) *disk {
	d := &disk{surroundings: s, ring: m, partitions: map[ring.Partition]*partition{}}
	d.merging = newMergingStore(d)
	return d
}

// clone returns a copy with all writes.
func (d *disk) clone() *disk {
	c := newDisk(d.surroundings, d.ring)
	c.copied, c.merging = d.copied, d.merging.cloneTo(c)
	for p, x := range d.partitions {
		c.partitions[p] = &partition{x.replica, maps.Clone(x.rows)}
	}
	return c
}

func (d *disk) written() int { return d.synced + len(d.unsynced) }

// sync makes the given number of records durable.
func (d *disk) sync(records int) {
	if records > d.synced {
		d.unsynced, d.synced = d.unsynced[records-d.synced:], records
	}
}

// losePower undoes a random suffix of the records that are not durable.
func (d *disk) losePower() {
	keep := pick(d.random, 0, d.random.between(0, len(d.unsynced)))
	for _, record := range slices.Backward(d.unsynced[keep:]) {
		for _, undo := range slices.Backward(record) {
			undo()
		}
	}
	d.unsynced = d.unsynced[:keep]
	d.merging.tailMayBeLost = true
}

func (d *disk) log(undo func()) {
	if !d.together {
		d.unsynced = append(d.unsynced, nil)
	}
	record := &d.unsynced[len(d.unsynced)-1]
	*record = append(*record, undo)
}

// endTick overwrites the memory that the engine would reuse.
func (d *disk) endTick() {
	for _, b := range d.lent {
		clear(b)
	}
	for _, row := range d.lentRows {
		clear(row.Versions)
		clear(row.Vector)
	}
	d.lent, d.lentRows = d.lent[:0], d.lentRows[:0]
}

func (d *disk) lend(b []byte) []byte {
	b = bytes.Clone(b)
	d.lent = append(d.lent, b)
	return b
}

func (d *disk) lendRow(row causal.Row) causal.Row {
	row = withOwnLists(row)
	d.lentRows = append(d.lentRows, row)
	return row
}

// withOwnMemory returns a row that shares only its trees with the given one.
func withOwnMemory(row causal.Row) causal.Row {
	row = withOwnLists(row)
	for i := range row.Versions {
		row.Versions[i].Payload = bytes.Clone(row.Versions[i].Payload)
	}
	return row
}

// withOwnLists returns a row that shares only its payloads and trees with the given one.
func withOwnLists(row causal.Row) causal.Row {
	row.Versions, row.Vector = slices.Clone(row.Versions), slices.Clone(row.Vector)
	return row
}

// digest returns a hash of the keys and the complete rows of a partition.
func (d *disk) digest(p ring.Partition) (sum uint64) {
	for key, x := range d.partitions[p].rows {
		if x.sum == 0 {
			x.sum = xxhash.Sum64(x.row.Flat().Append([]byte(key)))
		}
		sum += x.sum
	}
	return sum
}

func (d *disk) partitionNumbers() []ring.Partition { return slices.Sorted(maps.Keys(d.partitions)) }

func (d *disk) hasCorruptRow() bool {
	for _, p := range d.partitions {
		for _, x := range p.rows {
			if x.corrupt {
				return true
			}
		}
	}
	return false
}

// torn reports whether the partition has a part of an entry. Its replica applies nothing until its rows are replaced.
func (x *partition) torn() bool {
	for _, row := range x.rows {
		if row.tears {
			return true
		}
	}
	return false
}

func (x *partition) keys() []string { return slices.Sorted(maps.Keys(x.rows)) }

func (x *partition) set(key string, row *storedRow) {
	x.rows[key] = row
	if row == nil {
		delete(x.rows, key)
	}
}

func (d *disk) store(p ring.Partition, key string, row *storedRow) {
	x := d.partitions[p]
	old := x.rows[key]
	d.log(func() { x.set(key, old) })
	x.set(key, row)
}

// The rest is strong.Store.

func (d *disk) Replica(p ring.Partition) *causal.Replica {
	if x := d.partitions[p]; x != nil {
		return &x.replica
	}
	return nil
}

func (d *disk) Create(ps ...ring.Partition) error {
	if d.full {
		return errDiskFull
	}
	for _, p := range ps {
		require(d.partitions[p] == nil && !d.together, "partition %d cannot be created", p)
		d.partitions[p] = &partition{rows: map[string]*storedRow{}}
	}
	d.sync(d.written())
	return nil
}

func (d *disk) Drop(ps ...ring.Partition) (done bool, err error) {
	if d.random.percent(25) {
		return false, nil
	}
	for _, p := range ps {
		require(d.partitions[p] != nil && !d.together, "partition %d cannot be dropped", p)
		delete(d.partitions, p)
	}
	d.sync(d.written())
	return true, nil
}

func (d *disk) Together(f func()) {
	require(!d.together, "Together is nested")
	d.unsynced, d.together = append(d.unsynced, nil), true
	f()
	d.together = false
}

func (d *disk) Touch([]wire.Ref) {}

func (d *disk) Look(ref wire.Ref) (causal.Row, error) {
	p := d.partitions[ref.Partition]
	switch x := p.rows[string(ref.Key)]; {
	case x == nil:
		return causal.Row{}, nil
	case x.corrupt:
		if d.together && len(d.unsynced[len(d.unsynced)-1]) > 0 {
			marked := *x
			marked.tears = true
			d.store(ref.Partition, string(ref.Key), &marked)
		}
		return causal.Row{}, causal.ErrUnreadable
	default:
		return p.replica.View(d.lendRow(x.row)), nil
	}
}

func (d *disk) Put(ref wire.Ref, row causal.Row) {
	d.onPut(row)
	d.Keep(ref, row)
}

func (d *disk) Expire(ref wire.Ref) { d.Delete(ref) }

func (d *disk) Keep(ref wire.Ref, row causal.Row) {
	require(row.Delta == nil, "a delta is stored as %q", ref.Key)
	row = withOwnMemory(row.ToLarge(d.largeFrom).ToSmall(d.largeFrom).Settled())
	d.store(ref.Partition, string(ref.Key), &storedRow{row: row, garbageAt: row.GarbageAt()})
}

func (d *disk) Delete(ref wire.Ref) { d.store(ref.Partition, string(ref.Key), nil) }

func (d *disk) Clear(p ring.Partition, _ causal.Dot, upTo causal.Vector) {
	x := d.partitions[p]
	was := *x
	d.log(func() { *x = was })
	x.replica.Flushed, x.rows = was.replica.Flushed.Clone(), map[string]*storedRow{}
	for _, dot := range upTo {
		x.replica.Flush(new(causal.Upto(dot.Actor, dot.Seq)))
	}
	for key, old := range was.rows {
		require(upTo.CoversAll(old.row.Vector), "a flush does not cover %q", key)
	}
}

func (d *disk) Dead(p ring.Partition, expired int64, _ causal.Frontier, limit int,
	fn func(ring.Slot, []byte, causal.Row) (causal.Dot, int64)) (more bool) {
	var due []string
	for key, x := range d.partitions[p].rows {
		if !x.corrupt && x.garbageAt <= expired {
			due = append(due, key)
		}
	}
	slices.Sort(due)
	for _, key := range due[:min(limit, len(due))] {
		fn(ring.SlotOf([]byte(key)), d.lend([]byte(key)), d.partitions[p].rows[key].row.Outline())
	}
	return len(due) > limit
}

func (d *disk) List(p ring.Partition, from ring.Cursor, limit, _ int, now int64,
	fn func(ring.Cursor, []byte, causal.Kind)) (next ring.Cursor, done bool, err error) {
	keys := slices.DeleteFunc(d.partitions[p].keys(), func(key string) bool { return cursorOf(key) < from })
	slices.SortStableFunc(keys, func(a, b string) int { return cmp.Compare(cursorOf(a), cursorOf(b)) })
	for i, key := range keys {
		switch x := d.partitions[p].rows[key]; {
		case i == max(limit, 1):
			return cursorOf(key), false, nil
		case x.corrupt:
			fn(cursorOf(key), d.lend([]byte(key)), causal.KindTombstone)
		case x.visible(now) != nil:
			fn(cursorOf(key), d.lend([]byte(key)), x.visible(now).Kind)
		}
	}
	return from, true, nil
}

func cursorOf(key string) ring.Cursor { return ring.CursorOf(ring.SlotOf([]byte(key)), []byte(key)) }

func (x *storedRow) visible(now int64) *causal.Version {
	return x.row.Flat().ReadableAt(now).Visible(now)
}

func (d *disk) CountDatabase(p ring.Partition, _ int, now int64) (keys, expires, left int64) {
	for _, x := range d.partitions[p].rows {
		if x.visible(now) != nil {
			keys++
		}
	}
	return keys, 0, 0
}

func (d *disk) RandomKey(ring.Partition, ring.Cursor, int, int64) []byte {
	panic("no client asks for a random key")
}

func (d *disk) Snapshot(p ring.Partition) (strong.RowReader, error) {
	x := d.partitions[p]
	d.readers++
	return &rowReader{keys: x.keys(), rows: maps.Clone(x.rows), closed: func() { d.readers-- }}, nil
}

type rowReader struct {
	keys   []string
	rows   map[string]*storedRow
	closed func()
}

func (r *rowReader) Next() (key []byte, row causal.Row, err error) {
	require(r.closed != nil, "a snapshot is read after Close")
	if len(r.keys) == 0 {
		return nil, row, io.EOF
	}
	key, x := []byte(r.keys[0]), r.rows[r.keys[0]]
	r.keys = r.keys[1:]
	if x.corrupt {
		return nil, row, causal.ErrUnreadable
	}
	return key, x.row, nil
}

func (r *rowReader) Close() {
	require(r.closed != nil, "a snapshot is closed twice")
	r.closed()
	r.closed = nil
}

func (d *disk) StateLost() bool { return d.stateLost }

func (d *disk) ForgetStateLost() error {
	d.sync(d.written())
	d.stateLost = false
	return nil
}
