package engine

import (
	"errors"
	"fmt"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Directory is an open data directory. Its methods are safe for concurrent use, except for Close.
type Directory struct {
	*shared
	stores []*Store
}

// OpenDirectory opens the data directory o.Dir with o.Threads stores, creating it if necessary, and gives every replica
// a new actor ID. On return, that ID and everything that the previous run left are fsynced. If the previous run had
// another number of stores, their logs are first moved to the sorted store. Several stores raise the format to 4.
//
// It fails if another process has the directory open, or if the sorted store's position in a log is unknown.
// Unreadable rows are only counted, because other replicas can repair them. If a log is corrupt, its store starts
// from the records before the corruption, and all stores set TailMayBeLost. A replica without a clock starts empty,
// with Syncing set.
func OpenDirectory(o Options) (*Directory, error) {
	o.defaults()
	if !ring.ValidSpanCount(o.Threads) {
		return nil, fmt.Errorf("engine: %d threads: want a power of two up to %d", o.Threads, ring.MaxSpans)
	}
	x := &startup{shared: newShared(&o), opt: o}
	var err error
	if fault := causal.Try(func() { err = x.open() }); fault != nil {
		err = fault
	}
	if err != nil {
		x.closeStores()
		return nil, errors.Join(err, x.release())
	}
	return &Directory{x.shared, x.start()}, nil
}

// Stores returns the stores, in the order of Options.ThreadOf.
func (d *Directory) Stores() []*Store { return slices.Clone(d.stores) }

// Close closes the stores that are still open, and with that the directory. Their callers must have stopped.
func (d *Directory) Close() error {
	var errs []error
	for _, s := range d.stores {
		errs = append(errs, s.Close())
	}
	return errors.Join(errs...)
}

// Stats returns the counters of all stores together, with what they share counted once.
func (d *Directory) Stats() Stats {
	out := d.sharedStats()
	for _, s := range d.stores {
		out.add(s.ownStats())
	}
	return out
}

// LogPosition returns the sum of Store.LogPosition.
func (d *Directory) LogPosition() uint64 { return d.logPosition() }

func (s *shared) logPosition() (sum uint64) {
	for _, l := range s.logs {
		sum += l.Position()
	}
	return sum
}

// TailMayBeLost reports whether Store.TailMayBeLost is true of any store.
func (d *Directory) TailMayBeLost() bool { return d.run.get().tailLostIn != 0 }

// Space is Store.Space, as of each store's last Maintain.
func (d *Directory) Space() wire.DiskSpace {
	if d.disk.full.Load() != 0 || d.failure() != nil {
		return wire.SpaceExhausted
	}
	return d.disk.space()
}
