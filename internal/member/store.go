package member

import (
	"slices"

	"shoal/coord"
	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// notifyingStore wraps the member's Store. It notifies the coordinator and the Syncer of writes, whichever state
// machine makes them, and buries the values that their merges dropped.
type notifyingStore struct {
	Store
	writes interface {
		Stored(p ring.Partition, key []byte, dots []causal.Dot)
		Written(p ring.Partition, key []byte)
		WatchesAbsence(key []byte) bool
	}
	renewals interface{ Renewed(p ring.Partition) }
	forced   func(p ring.Partition) // see Config.ForcedRenewal
	disk     *Disks
	watch    watchedRows
}

func (s *notifyingStore) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	if row.NeedsBurial() {
		row, dots = s.Replica(ref.Partition).Bury(row, dots)
	}
	if len(s.watch.merges) > 0 {
		s.watch.noteWrite(s.Store, ref, row)
	}
	s.Store.Put(ref, row, dots)
	s.writes.Stored(ref.Partition, ref.Key, dots)
	if len(dots) > 0 && !row.Ended() {
		s.writes.Written(ref.Partition, ref.Key)
	}
}

func (s *notifyingStore) Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	s.Store.Flush(p, dot, dropped)
	s.writes.Stored(p, nil, []causal.Dot{dot})
}

// A replica stores every write of its own actor. So a dot of that actor that comes without a row is not a write: it is
// of a proposal that no owner has stored, or was skipped for a long run.

func (s *notifyingStore) Mark(ref wire.Ref, dots []causal.Dot) {
	s.Store.Mark(ref, dots)
	own := s.Replica(ref.Partition).ActorID
	if slices.ContainsFunc(dots, func(d causal.Dot) bool { return d.Actor != own }) {
		s.writes.Written(ref.Partition, ref.Key)
	}
}

func (s *notifyingStore) AdoptClock(p ring.Partition, c *causal.Clock) {
	s.Store.AdoptClock(p, c)
	own := s.Replica(p).ActorID
	for e := range c.Entries() {
		if e.Actor != own {
			s.writes.Written(p, nil)
			return
		}
	}
}

func (s *notifyingStore) Renew(p ring.Partition) error {
	if s.forced != nil {
		s.forced(p)
	}
	return s.renew(p)
}

func (s *notifyingStore) renew(p ring.Partition) error {
	err := s.Store.Renew(p)
	if err == nil {
		s.renewals.Renewed(p)
	}
	return err
}

func (s *notifyingStore) Full() bool { return s.disk.abstains }

// notifyingEntries is the same for the entries that other owners ship.
type notifyingEntries struct {
	coord.EntryStore
	rows *notifyingStore
}

// Append leaves a copy to Put while a prepared merge must learn of all writes.
func (e notifyingEntries) Append(c *shipping.Copy) bool {
	if len(e.rows.watch.merges) > 0 || !e.EntryStore.Append(c) {
		return false
	}
	e.rows.writes.Stored(c.Ref.Partition, c.Ref.Key, c.Dots())
	if e.rows.writes.WatchesAbsence(c.Ref.Key) && !e.rows.hasEnded(c.Ref) {
		e.rows.writes.Written(c.Ref.Partition, c.Ref.Key)
	}
	return true
}

// hasEnded is causal.Row.Ended for a stored row.
func (s *notifyingStore) hasEnded(ref wire.Ref) bool {
	row, err := s.Look(ref)
	return err == nil && row.Ended()
}

// backgroundStore is the store of a background state machine, which finds it full from a given level on.
type backgroundStore struct {
	*notifyingStore
	from wire.DiskSpace
}

func (s backgroundStore) Full() bool { return s.disk.own >= s.from }

// sealingStore is the store of the Sealer, for which a new actor ID is routine.
type sealingStore struct{ backgroundStore }

func (s sealingStore) Renew(p ring.Partition) error { return s.renew(p) }
