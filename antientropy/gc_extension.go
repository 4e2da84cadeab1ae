package antientropy

import (
	"cmp"

	"shoal/internal/causal"
	"shoal/ring"
)

// A TTL change does not write the elements of a collection again. A replica that missed the change and collected them
// at their old deadline could never take their dots again, and its vector would then delete them on the other owners.
// So expired elements stay until this replica has synced from every other owner after their deadline.

// extensionsUnknown returns when to examine a row again (Unix ms) if another owner may have extended the TTL of its
// expired elements, and otherwise 0.
func (m *Collector) extensionsUnknown(now int64, p ring.Partition, row causal.Row, expired int64) (until int64) {
	deadline := lastExpiredElement(row, expired)
	if deadline == 0 {
		return 0
	}
	for i := range m.syncer.syncs[p] {
		e := &m.syncer.syncs[p][i]
		if m.ring.Position(p, e.peer) >= 0 && m.syncedUntil(e) < deadline {
			m.syncer.Hurry(now, p, e.peer)
			until = m.retryAt(deadline, expired)
			m.partitions[p].awaited.extend(expired, until)
		}
	}
	return until
}

// syncWait is the period (Unix ms) in which rows of a partition wait for a sync, or zero if none does. Owners that are
// in step sync only on request, so the wait begins when the Collector finds the row, however late that is.
type syncWait struct{ since, until int64 }

func (w *syncWait) extend(now, until int64) {
	w.since = cmp.Or(w.since, now)
	w.until = max(w.until, until)
}

// continues reports whether a row still waits after all that were due by a time have been examined.
func (w *syncWait) continues(examined int64) bool {
	if examined >= w.until {
		*w = syncWait{}
	}
	return w.until != 0
}

// syncedUntil returns the time (Unix ms) before which this replica has all that a peer had, or 0.
func (m *Collector) syncedUntil(e *peerSync) int64 {
	if e.pulled == 0 {
		return 0
	}
	return e.pulled + m.drift - skewMargin
}

// retryAt returns when to examine a row again that waits since a deadline. The delay grows with the time since then,
// because an owner may be down for long.
func (m *Collector) retryAt(deadline, expired int64) int64 {
	return expired + min(max((expired-deadline)/2, m.cfg.Every), maxExtensionDelay*m.cfg.Every)
}

// maxExtensionDelay bounds the delay of retryAt, in units of Every.
const maxExtensionDelay = 10

// lastExpiredElement returns the latest deadline among the elements that had expired by then, or 0 if there is none.
func lastExpiredElement(row causal.Row, then int64) (deadline int64) {
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind.Element() && !v.Live(then) {
			deadline = max(deadline, v.Expiry)
		}
	}
	return deadline
}
