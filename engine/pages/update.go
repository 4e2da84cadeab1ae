package pages

import (
	"cmp"
	"errors"
	"slices"

	"shoal/engine/format"
	"shoal/internal/btree"
	"shoal/internal/causal"
)

// Tables receives the names of one atomic change to the sorted store, in order within each table.
type Tables interface {
	Set(name, value []byte) // an empty value deletes the name
	Erase(from, to []byte)
	End() // ends the table
}

// Update is what one attempt at a checkpoint does to pages. The checkpoint's goroutine passes all of its rows, in
// order, to Page or Replace, and calls Write. Once the tables are ingested, the store's caller calls Adopt for the
// paged rows, and Finish.
type Update struct {
	store    *Store
	index    format.ReadFunc // of format.SpacePaged, for ascending names
	paged    map[string]*pagedRow
	changes  []setChange
	entries  []entry   // of format.SpacePaged, in order
	replaced []*source // the versions that end
	name     []byte    // scratch
}

type entry struct{ name, value []byte }

// setChange erases a set, or stores a row in it.
type setChange struct {
	set format.PageSet
	row *pagedRow // nil: the set is erased
}

// pagedRow is a row that the checkpoint stores as pages.
type pagedRow struct {
	name   []byte
	row    causal.Row
	src    *source       // of the new version
	plans  []*btree.Plan // one per tree
	unused []uint64      // the pages of the old version that are deleted
	fresh  []freshPage   // the new pages whose content was in memory
	head   []byte        // sealed; nil: a page that had to be copied is corrupt
}

type freshPage struct {
	id   uint64
	page btree.Page
}

// NewUpdate starts an Update. index reads format.SpacePaged, and gets its names in ascending order.
func (s *Store) NewUpdate(index format.ReadFunc) *Update {
	return &Update{store: s, index: index, paged: map[string]*pagedRow{}}
}

// Replace notes that the checkpoint deletes a row or stores it as one value. Any pages that it had are erased.
func (u *Update) Replace(name []byte) error {
	had, err := u.eraseSetOf(name)
	if had {
		u.entries = append(u.entries, entry{name: format.AppendPaged(nil, name)})
	}
	return err
}

// eraseSetOf erases the pages of a stored row, and reports whether it had any. If the index is corrupt, they stay until
// the replica is dropped.
func (u *Update) eraseSetOf(name []byte) (had bool, err error) {
	u.name = format.AppendPaged(u.name[:0], name)
	before := len(u.changes)
	if err = u.index(u.name, u.eraseSet); errors.Is(err, format.ErrUnreadable) {
		err = nil
	}
	return len(u.changes) > before, err
}

// eraseSet erases the set with which a payload ends.
func (u *Update) eraseSet(payload []byte) {
	if _, set, err := format.CutPageSet(payload); err == nil {
		u.changes = append(u.changes, setChange{set: set})
		u.replaced = append(u.replaced, u.store.shelf.sourceOf(set))
	}
}

// Page notes that the checkpoint stores a row as pages. It keeps the name.
func (u *Update) Page(name []byte, row causal.Row) error {
	x := &pagedRow{name: name, row: row}
	set := format.PageSet{Partition: format.PartitionOf(name), Version: u.store.last.Add(1)}
	old, err := u.planOverStored(x)
	if err != nil && !errors.Is(err, format.ErrUnreadable) {
		return err
	}
	if old != nil {
		set.ID, u.replaced = old.set.ID, append(u.replaced, old)
	} else {
		if _, err := u.eraseSetOf(name); err != nil {
			return err
		}
		set.ID = set.Version
		x.plan(make([]btree.Tree, len(row.Trees())))
	}
	x.src = u.store.shelf.sourceOf(set)
	u.paged[string(name)], u.changes = x, append(u.changes, setChange{set, x})
	indexed := format.AppendPaged(nil, name)
	u.entries = append(u.entries, entry{indexed, sealed(indexed, set.Append(make([]byte, format.SealSize)))})
	return nil
}

// planOverStored plans to keep the pages that a row shares with its stored version, and returns that version's source.
// It returns nil if the stored row is not paged or not readable.
func (u *Update) planOverStored(x *pagedRow) (old *source, err error) {
	var stored causal.Row
	err = u.store.disk.Read(x.name, func(payload []byte) {
		if causal.IsHead(payload) {
			stored, old, _ = u.store.decode(payload) // a malformed head has no trees
		}
	})
	if err != nil || len(stored.Trees()) != len(x.row.Trees()) {
		return nil, err
	}
	if err := causal.Try(func() { x.plan(stored.Trees()) }); err != nil {
		return nil, err
	}
	return old, nil
}

// plan plans to store the row's trees in the place of others.
func (x *pagedRow) plan(old []btree.Tree) {
	x.plans, x.unused = nil, nil
	for i, t := range x.row.Trees() {
		p := t.Replace(old[i])
		x.plans, x.unused = append(x.plans, p), append(x.unused, p.Unused()...)
	}
	slices.Sort(x.unused)
}

// sealed seals a value that has room for the seal.
func sealed(name, value []byte) []byte {
	format.Seal(name, value)
	return value
}

// Write adds the pages and the index to the tables, as tables of their own, and calls pause now and then. It returns
// the counter's name and value, which the caller must ingest too; both are nil if no page changes.
func (u *Update) Write(t Tables, pause func()) (name, value []byte, err error) {
	if len(u.changes) == 0 {
		return nil, nil, nil
	}
	for _, e := range u.entries {
		t.Set(e.name, e.value)
	}
	t.End()
	slices.SortFunc(u.changes, func(a, b setChange) int {
		return cmp.Or(cmp.Compare(a.set.Partition, b.set.Partition), cmp.Compare(a.set.ID, b.set.ID))
	})
	w := &writer{store: u.store, tables: t, pause: pause}
	for _, c := range u.changes {
		if prefix := c.set.AppendPrefix(nil); c.row == nil {
			t.Erase(prefix, append(prefix[:len(prefix):len(prefix)], 0xFF)) // no ID is that high
		} else if err = w.write(c.row); err != nil {
			break
		}
	}
	t.End()
	if err != nil {
		return nil, nil, err
	}
	if len(u.replaced) > 0 {
		snapshot := u.store.disk.Freeze()
		for _, src := range u.replaced {
			src.freeze(&snapshot)
		}
	}
	name = u.store.counterName
	return name, u.store.last.Sealed(name), nil
}

// writer writes the pages of rows.
type writer struct {
	store       *Store
	tables      Tables
	pause       func()
	row         *pagedRow
	name, value []byte // scratch
}

func (w *writer) write(x *pagedRow) error {
	w.row = x
	for _, id := range x.unused { // they sort before all new pages
		w.name = x.src.set.AppendPage(w.name[:0], id)
		w.tables.Set(w.name, nil)
	}
	var trees []btree.Tree
	err := causal.Try(func() {
		for _, p := range x.plans {
			trees = append(trees, p.Write(w, x.src))
		}
	})
	if errors.Is(err, format.ErrUnreadable) {
		return nil
	}
	if err == nil {
		x.head = sealed(x.name, x.src.set.Append(x.row.WithTrees(trees).AppendHead(make([]byte, format.SealSize, 256))))
	}
	return err
}

// pauseEvery is the number of pages between two pauses.
const pauseEvery = 16

// Add implements btree.Sink.
func (w *writer) Add(encoded []byte, page btree.Page, fresh bool) (id uint64) {
	id = w.store.last.Add(1)
	w.name = w.row.src.set.AppendPage(w.name[:0], id)
	w.value = causal.AppendBytes(append(w.value[:0], make([]byte, format.SealSize)...), encoded)
	w.tables.Set(w.name, sealed(w.name, w.value))
	if fresh {
		w.row.fresh = append(w.row.fresh, freshPage{id, page})
	}
	if id%pauseEvery == 0 {
		w.pause()
	}
	return id
}

// Head returns the value of a row that was passed to Page, after Write. If the row could not be stored because one of
// its pages is corrupt, the value has no seal and is therefore unreadable too.
func (u *Update) Head(name []byte) (value []byte, ok bool) {
	x := u.paged[string(name)]
	switch {
	case x == nil:
		return nil, false
	case x.head == nil:
		return []byte{0}, true
	}
	return x.head, true
}

// Adopt returns the current state of a row that was paged, with the stored pages in the place of the memory that it
// shares with them. ok is false if the row must stay as it is; its next checkpoint then copies all of its pages.
func (u *Update) Adopt(name []byte, row causal.Row) (_ causal.Row, ok bool) {
	x, trees := u.paged[string(name)], row.Trees()
	if x == nil || x.head == nil || len(trees) != len(x.plans) {
		return row, false
	}
	for i, p := range x.plans {
		if trees[i], ok = p.Adopt(trees[i]); !ok {
			return row, false
		}
	}
	return row.WithTrees(trees), true
}

// Finish replaces the deleted pages in the cache with the new ones. A row that was unreadable stays so.
func (u *Update) Finish() {
	s, erased := u.store.shelf, map[uint64]bool{}
	for _, c := range u.changes {
		if c.row == nil {
			erased[c.set.ID] = true
		} else {
			s.cache.drop(c.row.unused)
		}
	}
	if len(erased) > 0 {
		s.cache.dropSets(func(set format.PageSet) bool { return erased[set.ID] })
	}
	for _, c := range u.changes {
		if c.row == nil {
			continue
		}
		if err := Failure(c.row.row); err != nil {
			c.row.src.fail(err)
			continue
		}
		for _, p := range c.row.fresh {
			s.cache.put(c.set, p.id, p.page)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, src := range u.replaced {
		delete(s.corrupt, src.set)
	}
}
