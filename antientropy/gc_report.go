package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// ReportExpired turns the reporting of expired keys on or off. See ExpiredKeys.
func (m *Collector) ReportExpired(now int64, on bool) {
	if on && !m.reportExpired {
		for i := range m.partitions {
			m.partitions[i].reported = now + m.drift - skewMargin
		}
	}
	m.reportExpired = on
}

// ExpiredKeys returns the keys whose last value expired since the last Reset. Each is reported a second or two after it
// expires, normally once, but possibly twice when very many expire together.
func (m *Collector) ExpiredKeys() []wire.Ref { return m.expiredKeys }

// ExpiredHashes returns the keys of which a hash field expired since the last Reset, as promptly as ExpiredKeys. A
// large hash may be returned several times, until the field is reclaimed.
func (m *Collector) ExpiredHashes() [][]byte { return m.expiredHashes }

// ExpiryReported returns the time (Unix ms) up to which a partition's expired keys have been reported. A write that
// replaces a value that expired later must report it, because the Collector will not find it.
func (m *Collector) ExpiryReported(p ring.Partition) int64 {
	if int(p) >= len(m.partitions) {
		return 0
	}
	return m.partitions[p].reported
}

// report records whether a row or one of its fields has expired since the last visit. It returns when there is more to
// report (Unix ms), or 0.
func (m *Collector) report(s *visit, ref wire.Ref, row causal.Row) (next int64) {
	if !m.reportExpired {
		return 0
	}
	since, ends := m.partitions[s.partition].reported, row.ExpiresAt()
	isKey := func(r wire.Ref) bool { return r.Slot == ref.Slot && string(r.Key) == string(ref.Key) }
	if ends > s.expired { // the row may still be waiting then
		next = ends
	} else if ends > since && !slices.ContainsFunc(m.expiredKeys[s.ended:], isKey) { // it may be presented twice
		ref.Key = slices.Clone(ref.Key)
		m.expiredKeys = append(m.expiredKeys, ref)
	}
	first := row.Deadlines().First
	if first == 0 || first > s.expired {
		return next
	}
	expired, again := row.DeadlineAfter(since), row.DeadlineAfter(s.expired)
	// An outline has only the first deadline. Beyond the delay, an owner is unreachable, and clients cache nothing.
	if isOutline(row) && s.expired < first+maxExtensionDelay*m.cfg.Every {
		expired, again = first, s.expired+1
	}
	if expired != 0 && expired <= s.expired {
		m.expiredHashes = append(m.expiredHashes, slices.Clone(ref.Key))
	}
	return earliest(next, again)
}

// Reset empties ExpiredKeys and ExpiredHashes.
func (m *Collector) Reset() {
	clear(m.expiredKeys)
	clear(m.expiredHashes)
	m.expiredKeys, m.expiredHashes = m.expiredKeys[:0], m.expiredHashes[:0]
}
