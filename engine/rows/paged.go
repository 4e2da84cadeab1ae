package rows

import (
	"bytes"
	"slices"

	"shoal/engine/format"
	"shoal/engine/pages"
	"shoal/internal/causal"
)

// The cached pages of paged rows are part of the memory budget. They may use whatever the rows leave free. Beyond that
// they displace clean rows, until they and the large rows together have half of the budget.
const (
	leastCacheShare = 16 // the cache always has this fraction of the budget
	agedPerTend     = 16 // pages that are checked for use in each call of Tend while rows are being evicted
)

// pageBudget is a view of a Memory for dividing the budget between rows and pages.
type pageBudget struct{ m *Memory }

// divide sets the size of the page cache.
func (x pageBudget) divide() {
	if m := x.m; m.Pages.Any() {
		free := m.most - m.Used() + m.Pages.CachedBytes()
		m.Pages.SetCacheBytes(max(free, m.most/2-m.slabs.large.memory, m.most/leastCacheShare))
	}
}

// tend gives the room of unused pages back to the rows if those need it, releases the deleted pages that no tree needs
// any more, and reports the corrupt pages that were found.
func (x pageBudget) tend() {
	m := x.m
	if !m.Pages.Any() {
		return
	}
	if evicted := m.evicted.Load(); evicted != m.evictedAtTend {
		m.evictedAtTend = evicted
		m.Pages.Age(agedPerTend)
	}
	x.divide()
	m.sorted.Thaw()
	for _, p := range m.Pages.TakeCorrupt() {
		m.sorted.Corruption.Count()
		m.sorted.Corruption.Note(format.AppendSpace(nil, format.SpaceData, p))
	}
}

// FullState returns a row that the log can take in full, without a failure halfway. If a page cannot be read, the row
// becomes unreadable, and the result is a delta without a base. A replay then finds the row unreadable too.
func FullState(row causal.Row) causal.Row {
	if !row.Paged() {
		return row
	}
	trees := row.Trees()
	if err := causal.Try(func() {
		for i := range trees {
			trees[i] = trees[i].Loaded()
		}
	}); err != nil {
		pages.Fail(row, err)
		return row.Summary()
	}
	return row.WithTrees(trees)
}

// AddPages sorts the gathered rows and passes them to an update of their pages.
func (x *Spill) AddPages(store *pages.Store, u *pages.Update) (err error) {
	slices.SortFunc(x.rows, func(a, b Record) int { return bytes.Compare(a.Name(), b.Name()) })
	// Two rows of one hash are gathered twice.
	x.rows = slices.CompactFunc(x.rows, func(a, b Record) bool { return bytes.Equal(a.Name(), b.Name()) })
	x.pages = u
	for _, rec := range x.rows {
		if row, ok := x.large[string(rec.Name())]; ok && store.Takes(row) {
			err = u.Page(rec.Name(), row)
		} else if store.Any() {
			err = u.Replace(rec.Name())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// AdoptPages makes the rows that a checkpoint has paged use their stored pages, which can be evicted.
func (m *Memory) AdoptPages(x *Spill) {
	for name := range x.large {
		name := []byte(name)
		if rec := m.Peek(m.part(format.PartitionOf(name)), name); rec.Present() {
			if l := m.slabs.large.of(rec.Value()); l != nil {
				if row, ok := x.pages.Adopt(name, l.row); ok {
					m.slabs.large.replace(rec.Value(), row)
				}
			}
		}
	}
	pageBudget{m}.divide()
	x.pages.Finish()
}
