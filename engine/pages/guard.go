package pages

import (
	"sync/atomic"

	"shoal/internal/btree"
	"shoal/internal/causal"
)

// Guard keeps the readers of some rows from waiting for the disk: until Lift, a page that is not in memory is a fault.
// After that the rows behave like the originals. The zero value is ready to use.
type Guard struct {
	lifted atomic.Bool // the only field that other goroutines read, after Lift
	misses []Miss
}

// Miss is a page that a guarded row lacked.
type Miss struct {
	page btree.Ref
	tree *guardedTree
}

// guardedTree is the source of one tree of a guarded row.
type guardedTree struct {
	guard *Guard
	src   *source
	whole btree.Tree // as it is without the guard
}

// Row returns a guarded copy of a row. A row that was derived from it must pass Unguarded before it is stored.
func (g *Guard) Row(row causal.Row) causal.Row {
	trees := row.Trees()
	for i, t := range trees {
		if src, ok := t.Source().(*source); ok {
			trees[i] = t.WithSource(&guardedTree{guard: g, src: src, whole: t})
		}
	}
	return row.WithTrees(trees)
}

// Load implements btree.Source.
func (t *guardedTree) Load(r btree.Ref) (btree.Page, error) {
	if t.guard.lifted.Load() {
		return t.src.Load(r)
	}
	if page, ok := t.src.cache.get(r.ID); ok {
		return page, nil
	}
	t.guard.misses = append(t.guard.misses, Miss{r, t})
	return btree.Page{}, errNotCached
}

// Lift ends the guard, and returns the pages that were lacking.
func (g *Guard) Lift() []Miss {
	g.lifted.Store(true)
	return g.misses
}

// ID identifies the page.
func (m Miss) ID() uint64 { return m.page.ID }

// Load brings the page into memory, and all others of its tree if that has at most wholeBytes. Any goroutine may call
// it, in causal.Try.
func (m Miss) Load(wholeBytes int) {
	if m.tree.whole.Size() <= wholeBytes {
		m.tree.whole.Loaded()
	} else if _, err := m.tree.src.Load(m.page); err != nil {
		panic(causal.PageFault{Err: err})
	}
}

// Unguarded returns a row without the guards of its trees.
func Unguarded(row causal.Row) causal.Row {
	trees, guarded := row.Trees(), false
	for i, t := range trees {
		if g, ok := t.Source().(*guardedTree); ok {
			trees[i], guarded = t.WithSource(g.src), true
		}
	}
	if !guarded {
		return row
	}
	return row.WithTrees(trees)
}
