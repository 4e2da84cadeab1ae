package tally

import (
	"bytes"
	"slices"
)

// A tally gains a cell with each restart of a node that adds to it. The cells of the actors below a horizon
// (causal.Vector.Horizon) have all their additions, so a writer that has seen them replaces them with one folded cell:
//
//	life   0
//	begun  that of the oldest cell
//	steps  the horizon
//	sum    what the cells added to the value
//	past   the horizon if all was cancelled, otherwise 1 if anything was, otherwise 0
//
// A join keeps the folded cell with the higher horizon, and ignores the cells below that. It would miss a concurrent
// cancellation of those cells. So a writer folds only at a horizon that every concurrent writer has too, and a
// cancellation folds at the highest horizon that its writer has.

// foldedLife is the life of the folded cell. It is no actor ID.
const foldedLife = 0

// foldedCells is the number of cells that are worth folding.
const foldedCells = 4

// horizon returns the actor ID below which the cells are folded, or 0. The folded cell is always the first.
func (t *Tally) horizon() uint64 {
	if len(t.cells) == 0 || t.cells[0].life != foldedLife {
		return 0
	}
	return t.cells[0].steps
}

// Fold folds the cells below a horizon if there are many. The tally must have every addition of those actors, and every
// cancellation that did not use EndAll with that horizon or a later one.
func (t *Tally) Fold(horizon uint64) {
	if len(t.cells) >= foldedCells && t.countBelow(horizon) >= foldedCells {
		t.fold(horizon)
	}
}

// EndAll is End for a tally that has every addition of the actors below a horizon. It also cancels them in a tally that
// has folded them concurrently.
func (t *Tally) EndAll(horizon uint64) {
	t.End()
	if t.countBelow(horizon) > 0 {
		t.fold(horizon)
	}
}

// countBelow returns the number of cells that folding at a horizon would replace.
func (t *Tally) countBelow(horizon uint64) (n int) {
	if horizon <= t.horizon() {
		return 0
	}
	for i := range t.cells {
		if t.cells[i].life < horizon {
			n++
		}
	}
	return n
}

func (t *Tally) fold(horizon uint64) {
	folded, adds := cell{life: foldedLife, steps: horizon}, false
	for i := range t.cells {
		x := &t.cells[i]
		if x.life >= horizon {
			continue
		}
		if folded.begun == 0 || x.begun < folded.begun {
			folded.begun = x.begun
		}
		folded.sum = folded.sum.Plus(x.counts())
		folded.past = max(folded.past, min(x.past, 1))
		adds = adds || x.steps > x.past
	}
	if !adds {
		folded.past = horizon
	}
	t.takeFolded(folded)
}

// takeFolded joins a folded cell.
func (t *Tally) takeFolded(x cell) {
	if t.horizon() != 0 && !x.replaces(&t.cells[0]) {
		return
	}
	t.cells = slices.DeleteFunc(t.cells, func(old cell) bool { return old.life < x.steps })
	t.cells = slices.Insert(t.cells, 0, x)
}

// replaces orders folded cells. At the same horizon they differ only by cancellations, unless their writers disagreed
// on whether the key had expired.
func (x *cell) replaces(old *cell) bool {
	switch {
	case x.steps != old.steps:
		return x.steps > old.steps
	case x.past != old.past:
		return x.past > old.past
	case x.begun != old.begun:
		return x.begun > old.begun
	}
	return bytes.Compare(x.sum.encode(nil), old.sum.encode(nil)) > 0
}
