package member

import (
	"shoal/antientropy"
	"shoal/handoff"
)

// rateLimit decides how much background work a timer tick may do. Incremental sync, comparisons, full sync, hints and
// garbage collection all use this one budget, which is halved when client latency rises and grows back slowly (section
// 6.5 of the Dynamo paper).
type rateLimit struct {
	share      int
	ended      uint64 // finished operations when the share was last set
	lastClient int64  // when a client was last active
}

const (
	fullShare   = 64  // the share of an undisturbed tick
	bulkShare   = 16  // while clients are active: the maximum for full syncs, the minimum for scans
	minShare    = 4   // repair never stops, because the guarantees depend on it
	shareGrowth = 1   // per tick: from the minimum to the full share within a second
	lateTick    = 4   // ms
	slowP99     = 16  // ms
	idleFactor  = 2   // multiple of the full share when there are no clients
	maxCatchUp  = 4   // maximum multiple of the full share, to make up for missed ticks without clients
	idleAfter   = 100 // ms without client activity
)

// rateLimited is a state machine whose work per tick can be scaled.
type rateLimited interface{ SetRate(share, of int) }

// UpdateRateLimit finds these by type assertion, which would skip them silently if their method changed.
var _ = []rateLimited{(*handoff.Keeper)(nil), (*antientropy.Collector)(nil)}

// UpdateRateLimit sets the background budget for a timer tick that was late by late milliseconds. served reports that
// this node or a peer served clients since the last call, possibly without the coordinator.
func (m *Member) UpdateRateLimit(now, late int64, served bool) {
	p, p99 := &m.rate, int64(0)
	if ended := m.Coord.Ended(); ended != p.ended { // otherwise the last measured latency is stale
		p99, p.ended, served = m.Coord.P99(), ended, true
	}
	if served {
		p.lastClient = now
	}
	share := p.adjust(late, p99, p.idle(now))
	for _, part := range m.parts {
		if x, ok := part.(rateLimited); ok {
			x.SetRate(share, fullShare)
		}
	}
	if now < m.Moves.proposed+m.cfg.Settle { // a newly taken position cannot serve until it has synced
		m.Syncer.SetRate(max(share, fullShare), fullShare)
	}
	if !p.idle(now) { // these scan whole partitions, so they always use their entire budget
		m.FullSyncer.SetRate(min(share, bulkShare), fullShare)
		scans := max(share/2, bulkShare) // scanning a row is cheap, and a leaving member waits for it
		m.Comparer.SetRate(scans, fullShare)
		m.Leaver.SetRate(scans, fullShare)
	}
}

func (p *rateLimit) idle(now int64) bool { return now-p.lastClient > idleAfter }

// Throttled reports whether background work is throttled, because this node or a peer has served clients recently.
func (m *Member) Throttled(now int64) bool { return !m.rate.idle(now) }

// RatePercent returns the background budget as a percentage of the full rate.
func (m *Member) RatePercent() int { return 100 * m.rate.share / fullShare }

// adjust returns the share of background work for this tick, out of fullShare. late is the timer's delay in
// milliseconds, which a client would also have spent waiting for the lock and a CPU. p99 is the recent 99th percentile
// of the time that operations waited for other nodes.
//
// idle means that there were no recent clients. A delay then hurts no one, and the tick makes up for missed ones;
// otherwise a full sync on a busy machine would slow down for no benefit.
func (p *rateLimit) adjust(late, p99 int64, idle bool) int {
	switch {
	case p.share == 0:
		p.share = fullShare
	case idle:
		p.share = min(fullShare, p.share+maxCatchUp*shareGrowth)
		return p.share * int(min(maxCatchUp, idleFactor+late/repairEvery))
	case late >= lateTick || p99 > slowP99:
		p.share = max(minShare, p.share/2)
	default:
		p.share = min(fullShare, p.share+shareGrowth)
	}
	return p.share
}
