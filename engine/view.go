package engine

import (
	"shoal/engine/pages"
	"shoal/internal/causal"
)

// Any reader of the elements of a stored row may meet a page that cannot be loaded. The functions here turn that into
// the row's error.

// view returns a stored row without its flushed data. A row with a corrupt page is unreadable as a whole.
func (r *replica) view(stored causal.Row) (view causal.Row, err error) {
	if !stored.Paged() {
		return r.View(stored), nil
	}
	if err = causal.Try(func() { view = r.View(stored) }); err == nil {
		err = pages.Failure(view)
	}
	if err != nil {
		return causal.Row{}, err
	}
	return view, nil
}

// roughView is view for counting and sweeping, which treat an unreadable row as if nothing of it were flushed.
func (r *replica) roughView(stored causal.Row) causal.Row {
	if view, err := r.view(stored); err == nil {
		return view
	}
	return stored
}

// visible returns the version of a stored row that a read at now would show, or nil.
func (r *replica) visible(stored causal.Row, now int64) (v *causal.Version, err error) {
	view, err := r.view(stored)
	if err == nil {
		err = causal.Try(func() { v = view.Visible(now) })
	}
	return v, err
}

// flatten is causal.Row.Flat for the result of a read.
func flatten(row causal.Row, err error) (flat causal.Row, _ error) {
	if err != nil || !row.Paged() {
		return row.Flat(), err
	}
	err = causal.Try(func() { flat = row.Flat() })
	return flat, err
}

// Resident calls read with a copy of a row from Look that never reads the disk, and reports whether all pages that it
// needed were in memory. If not, the same read of the row itself, in causal.Try on any goroutine, loads them.
func Resident(row causal.Row, read func(causal.Row)) bool { return pages.Resident(row, read) }
