package antientropy

import (
	"math"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// An expired row that must wait for an absent owner does not keep its values meanwhile: see causal.Row.Shed. That is
// always safe for strings. Elements return if another owner has put off their deadline, so they are shed only if that
// owner's row would make the collection whole again, or has nothing to do with it:
//   - this replica knows every TTL change that was acknowledged before the deadline; or
//   - every owner has all the elements; or
//   - all were written after the owners that may have changed the TTL became unreachable.
//
// A collection with elements from both sides of that moment keeps its values until those owners return.

const (
	// shedAfter is how long an expired row waits before it is shed although no owner is down, in units of Every.
	shedAfter = 6
	// minShedBytes is the size of a string below which shedding it is not worth a write.
	minShedBytes = 16
	// maxShedBytes bounds the collections that are shed, because all their pages are read under the node's lock.
	maxShedBytes = 4 << 20
	// shedPerRow is how many elements count as one examined row.
	shedPerRow = 16
)

// shedDue reports whether to shed a row that has to wait, as Dead presents it. Otherwise it returns when to examine the
// row again for that (Unix ms), or 0.
func (m *Collector) shedDue(s *visit, row causal.Row) (due bool, until int64) {
	deadline := row.ExpiresAt()
	overdue := max(deadline, m.partitions[s.partition].awaited.since) + shedAfter*m.cfg.Every
	switch {
	case m.ring.Level() < ring.Level4 || deadline == 0 || !worthShedding(row):
		return false, 0
	case deadline > s.expired:
		return false, deadline
	case !m.syncer.peers.ownerDown(s.partition) && s.expired < overdue:
		return false, overdue
	}
	return true, 0
}

func worthShedding(row causal.Row) bool {
	return slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Sheddable() && (v.Kind.Element() || row.Text != nil || len(v.Payload) >= minShedBytes)
	})
}

// shedRetryAt returns when to examine a row again that could not be shed. The delay has no bound, because the row is
// read each time, and may have to wait for as long as an owner is away.
func (m *Collector) shedRetryAt(s *visit, row causal.Row) int64 {
	return s.expired + max((s.expired-row.ExpiresAt())/2, m.cfg.Every)
}

// shedLarge sheds a row that Dead has presented as an outline, if it may. It returns the work, in rows.
func (m *Collector) shedLarge(s *visit, ref wire.Ref) (work int) {
	row, err := m.store.Look(ref)
	if err != nil || !row.Large() || row.Elements.Versions() > causal.MaxShedElements || row.Bytes() > maxShedBytes {
		return 0
	}
	if causal.Try(func() { row = row.Flat() }) == nil && m.mayShed(s, row) {
		m.store.Collect(ref, row.Shed(), nil)
		m.Stats.Shed++
	}
	return len(row.Versions) / shedPerRow
}

// mayShed reports whether no TTL change can need the values of an expired row that lists its versions.
func (m *Collector) mayShed(s *visit, row causal.Row) bool {
	deadline := lastExpiredElement(row, s.expired)
	if deadline == 0 {
		return true
	}
	if len(row.Versions) > causal.MaxShedElements {
		return false
	}
	oldest, everywhere := int64(math.MaxInt64), true
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind.Element() && v.Sheddable() {
			oldest = min(oldest, int64(v.HLC>>16))
			everywhere = everywhere && (s.stable.Covers(v.Dot) || s.rep.Watermark.Covers(v.Dot))
		}
	}
	// An owner may have changed the TTL before it had all elements. That change is in its durable clock.
	return everywhere && m.unreceived(s.partition, s.rep) == (causal.Dot{}) ||
		m.changesKnownUntil(s.now, s.partition, deadline, s.expired) >= deadline ||
		m.unknownToAbsentOwners(s.partition, oldest, deadline)
}

// unknownToAbsentOwners reports whether each other owner has been synced from since a deadline, or has been unreachable
// since before an element was written. Both times are in Unix ms.
func (m *Collector) unknownToAbsentOwners(p ring.Partition, written, deadline int64) bool {
	return !slices.ContainsFunc(m.syncer.syncs[p], func(e peerSync) bool {
		if m.ring.Position(p, e.peer) < 0 || m.syncedUntil(&e) >= deadline {
			return false
		}
		return m.syncer.up[e.peer] || written <= max(m.syncer.downAt[e.peer], m.syncer.booted)+m.drift+skewMargin
	})
}
