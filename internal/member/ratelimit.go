package member

// rateLimit decides how much background work a timer tick may do. Incremental sync, comparisons, full sync, hints and
// garbage collection all use this one budget, which is halved when client latency rises and grows back slowly (section
// 6.5 of the Dynamo paper).
type rateLimit struct {
	share      int
	ended      uint64 // finished operations when the share was last set
	lastClient int64  // when a client was last active
}

const (
	fullPace    = 64  // the share of an undisturbed tick
	bulkPace    = 16  // while clients are active: the maximum for full syncs, the minimum for scans
	minPace     = 4   // repair never stops, because the guarantees depend on it
	paceGrows   = 1   // per tick: from the minimum to the full share within a second
	paceLate    = 4   // ms
	paceSlow    = 16  // ms
	paceAlone   = 2   // multiple of the full share when there are no clients
	paceCatchUp = 4   // maximum multiple of the full share, to make up for missed ticks without clients
	aloneAfter  = 100 // ms without client activity
)

// Pace sets the background budget for a timer tick that was late by late milliseconds. served reports that this node or
// a peer served clients since the last call, possibly without the coordinator.
func (m *Member) Pace(now, late int64, served bool) {
	p, p99 := &m.rate, int64(0)
	if ended := m.Coord.Ended(); ended != p.ended { // otherwise the last measured latency is stale
		p99, p.ended, served = m.Coord.P99(), ended, true
	}
	if served {
		p.lastClient = now
	}
	share := p.adjust(late, p99, p.alone(now))
	for _, part := range m.parts {
		if x, ok := part.(interface{ SetRate(share, of int) }); ok {
			x.SetRate(share, fullPace)
		}
	}
	if now < m.Moves.proposed+m.cfg.Settle { // a newly taken position cannot serve until it has synced
		m.Syncer.SetRate(max(share, fullPace), fullPace)
	}
	if !p.alone(now) { // these scan whole partitions, so they always use their entire budget
		m.FullSyncer.SetRate(min(share, bulkPace), fullPace)
		walks := max(share/2, bulkPace) // scanning a row is cheap, and a leaving member waits for it
		m.Comparer.SetRate(walks, fullPace)
		m.Leaver.SetRate(walks, fullPace)
	}
}

func (p *rateLimit) alone(now int64) bool { return now-p.lastClient > aloneAfter }

// MindsClients reports whether background work is throttled, because this node or a peer has served clients recently.
func (m *Member) MindsClients(now int64) bool { return !m.rate.alone(now) }

// PacePercent returns the background budget as a percentage of the full rate.
func (m *Member) PacePercent() int { return 100 * m.rate.share / fullPace }

// adjust returns the share of background work for this tick, out of fullPace. late is the timer's delay in
// milliseconds, which a client would also have spent waiting for the lock and a CPU. p99 is the recent 99th percentile
// of the time that operations waited for other nodes.
//
// alone means that there were no recent clients. A delay then hurts no one, and the tick makes up for missed ones;
// otherwise a full sync on a busy machine would slow down for no benefit.
func (p *rateLimit) adjust(late, p99 int64, alone bool) int {
	switch {
	case p.share == 0:
		p.share = fullPace
	case alone:
		p.share = min(fullPace, p.share+paceCatchUp*paceGrows)
		return p.share * int(min(paceCatchUp, paceAlone+late/repairEvery))
	case late >= paceLate || p99 > paceSlow:
		p.share = max(minPace, p.share/2)
	default:
		p.share = min(fullPace, p.share+paceGrows)
	}
	return p.share
}
