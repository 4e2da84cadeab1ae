package antientropy

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// trim forgets the log entries that every owner has on its disk, of some partitions in their turn. What it costs
// depends on how many partitions there are, not on how much was written, so it keeps its pace whatever else waits:
// held up by other work, the log would grow as long as that lasts. full: it came to as many as it may look at.
func (m *Collector) trim(now int64) (full bool) {
	left := m.cfg.Partitions
	for range m.turns {
		if m.trims++; m.trims >= len(m.turns) {
			m.trims = 0
		}
		p := ring.Partition(m.trims)
		t := &m.turns[p]
		if now < t.trim {
			continue
		}
		if t.trim = now + m.cfg.Every; m.store.Logged(p) == 0 && !m.low(p) {
			continue
		}
		if m.ring.Position(p, m.cfg.Self) >= 0 {
			m.trimOne(now, p)
		}
		if left--; left == 0 {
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
	if stable, known := m.puller.lives.Stable(p); known && !rep.Watermark.CoversAll(stable) {
		m.store.Trim(p, stable)
		m.Stats.Trimmed += uint64(n - m.store.Logged(p))
	}
	if m.store.Logged(p) > 0 || m.low(p) {
		m.hurry(now, p)
	}
}

// low reports whether the horizon is below the clock's bases. Not every dot has a log entry: with a row or a clock come
// others that it had seen. Were the horizon left there when the log is empty, owners of the same rows would leave out
// different parts of their vectors when they are compared.
func (m *Collector) low(p ring.Partition) bool {
	rep := m.store.Replica(p)
	if rep == nil || rep.Syncing {
		return false
	}
	for _, e := range rep.Clock.Entries() {
		if e.Base > 0 && !rep.Watermark.Covers(causal.Dot{Actor: e.Actor, Seq: e.Base}) {
			return true
		}
	}
	return false
}
