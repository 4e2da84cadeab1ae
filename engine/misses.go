package engine

import (
	"github.com/cespare/xxhash/v2"

	"shoal/engine/pages"
	"shoal/internal/causal"
)

// Misses collects the rows and pages that a run of commands needs and that are not in memory, and loads them. It serves
// one run at a time, and may be used only by the store's caller.
type Misses struct {
	loader *Loader
	loaded func(miss uint64, failed bool)

	// These fields describe the current run.
	wait  *Wait // has no reads while first is 0
	first uint64
	guard *pages.Guard // nil until it uses a paged row
}

const (
	maxMissedRows = 1024    // loaded for one run
	wholeTree     = 1 << 20 // bytes up to which Load reads all pages of a tree
)

// NewMisses returns a Misses for a loader. Loader.Finish calls loaded when the reads of a Load have ended, with that
// call's result and Wait.Failed.
func NewMisses(l *Loader, loaded func(miss uint64, failed bool)) *Misses {
	return &Misses{loader: l, loaded: loaded, wait: new(Wait)}
}

// Lacks reports whether Look would wait for the disk, and if so starts to read the row. It returns false if the loader
// is overloaded, and while the disk is so quick that reading the row at once costs less than repeating the run.
func (m *Misses) Lacks(ref Ref) bool {
	l := m.loader
	if l.InMemory() {
		return false
	}
	if m.wait.left >= maxMissedRows { // the run is void already
		return true
	}
	r := l.replicas.of(ref.Partition)
	if r != nil && l.sorted.Quick() {
		l.readNow(r, l.rows.Name(ref))
		return false
	}
	if r == nil || !l.prefetch(m.wait, r, l.rows.Name(ref)) {
		return false
	}
	m.note(xxhash.Sum64(ref.Key))
	return true
}

func (m *Misses) note(miss uint64) {
	if m.first == 0 {
		m.first = max(1, miss)
	}
}

// Guard returns a paged row that fails at a page that is not in memory, until the next Load. Put accepts what is made
// of it.
func (m *Misses) Guard(row causal.Row) causal.Row {
	if !m.loader.accepts() {
		return row
	}
	if m.guard == nil {
		m.guard = new(pages.Guard)
	}
	return m.guard.Row(row)
}

// Load ends a run, and returns a number for the first thing that it lacked; 0 if it lacked nothing. With wholeRows, a
// small tree that lacked a page is read in full.
func (m *Misses) Load(wholeRows bool) (miss uint64) {
	if m.guard != nil {
		whole := 0
		if wholeRows {
			whole = wholeTree
		}
		for _, page := range m.guard.Lift() {
			m.note(page.ID())
			m.loader.readPages(m.wait, func() { page.Load(whole) })
		}
		m.guard = nil
	}
	if m.first == 0 {
		return 0
	}
	w, first := m.wait, m.first
	w.Done = func() { m.loaded(first, w.Failed()) }
	m.wait, m.first = new(Wait), 0
	return first
}
