package antientropy

import (
	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/ring"
)

// trim drops the log entries that every owner holds durably, for the next few partitions. Its cost depends on the
// number of partitions, not on the write volume, so it ignores the rate limit; otherwise the log would grow for as long
// as other work takes priority. full reports that it used its whole budget.
func (m *Collector) trim(now int64) (full bool) {
	left := m.cfg.Partitions
	for range m.partitions {
		p := ring.Partition((m.trims + 1) % len(m.partitions))
		t := &m.partitions[p]
		if now < t.trim { // they are due in turn, so no other one is
			break
		}
		m.trims, t.trim = int(p), now+m.cfg.Every
		if m.store.Logged(p) == 0 && !m.watermarkLags(p) {
			continue
		}
		if m.ring.Position(p, m.cfg.Self) >= 0 {
			m.trimOne(now, p)
		}
		left--
		if left == 0 {
			return true
		}
	}
	return false
}

func (m *Collector) trimOne(now int64, p ring.Partition) {
	rep, n := m.store.Replica(p), m.store.Logged(p)
	if rep == nil {
		return
	}
	stable, _ := m.syncer.peers.Stable(p)
	if to := stable.Above(rep.Watermark); len(to) > 0 {
		// An owner below the GC watermark cannot catch up from the log, and needs a full sync.
		if invariant.Enabled {
			m.checkStable(p, to)
		}
		m.store.Trim(p, to)
		m.Stats.Trimmed += uint64(n - m.store.Logged(p))
	}
	if m.store.Logged(p) > 0 || m.watermarkLags(p) {
		m.hurry(now, p)
	}
}

// watermarkLags reports whether the GC watermark is below the clock's bases. Not every dot has a log entry, because
// rows and adopted clocks bring dots too. If the watermark stayed behind once the log is empty, owners with identical
// rows would omit different parts of their vectors in comparisons.
func (m *Collector) watermarkLags(p ring.Partition) bool {
	rep := m.store.Replica(p)
	return rep != nil && !rep.Syncing && len(rep.Clock.Frontier().Above(rep.Watermark)) > 0
}

// checkStable asserts that every owner is known to hold all dots up to stable durably.
func (m *Collector) checkStable(p ring.Partition, stable causal.Vector) {
	for _, owner := range m.ring.OwnersOf(p) {
		durable := m.syncer.peers.Durable(p, owner)
		if owner == m.cfg.Self {
			durable = m.store.Durable(p)
		}
		invariant.Check(durable != nil && durable.CoversVector(stable), "the log keeps what an owner may lack")
	}
}

// watermarkOver returns what the GC watermark must rise to when a row with a stable vector is collected. The watermark
// lists sealed actors like any other.
func watermarkOver(v causal.Vector, rep *causal.Replica, stable causal.Frontier) causal.Vector {
	if v.Horizon() == 0 {
		return v
	}
	return stable.Above(rep.Watermark).Below(v.Horizon()).Join(v.Dots())
}
