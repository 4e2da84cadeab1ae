package member

// pace says how much background work a timer tick may do: repair of all kinds (pulls, comparisons, refill, hints,
// reaping) draws on this one budget, which shrinks at once when clients wait longer and grows back slowly (the paper's
// section 6.5). It is a value: what it is told decides what it says.
type pace struct {
	share      int
	ended      uint64 // operations when the share was last set
	lastClient int64  // when there was last a sign of a client
}

const (
	fullPace   = 64  // the share of an undisturbed tick
	bulkPace   = 16  // beside clients: the most for fills, the least for walks
	leastPace  = 4   // repair never stops: it is what keeps the promises
	paceGrows  = 1   // per tick: from the least to the full within a second
	paceLate   = 4   // ms
	paceSlow   = 16  // ms
	paceAlone  = 2   // times the full work of a tick where nobody waits
	paceMakes  = 4   // times the full work of a tick, at most, where ticks before it were left out and nobody waits
	aloneAfter = 100 // ms without a sign of a client
)

// Pace gives repair its share of a timer tick that came late by so many ms. served: clients were served since the last
// call, perhaps without the coordinator, or by a peer.
func (m *Member) Pace(now, late int64, served bool) {
	p, p99 := &m.pace, int64(0)
	if ended := m.Coord.Ended(); ended != p.ended { // else nobody waits, and what was measured last says nothing
		p99, p.ended, served = m.Coord.P99(), ended, true
	}
	if served {
		p.lastClient = now
	}
	share := p.adjust(late, p99, p.alone(now))
	for _, part := range m.parts {
		if x, ok := part.(interface{ Pace(share, of int) }); ok {
			x.Pace(share, fullPace)
		}
	}
	if now < m.Moves.proposed+m.cfg.Settle { // a place that was just taken serves nobody until it has been pulled for
		m.Syncer.Pace(max(share, fullPace), fullPace)
	}
	if !p.alone(now) { // these go through whole partitions, so they use all that they are given, tick after tick
		m.FullSyncer.Pace(min(share, bulkPace), fullPace)
		walks := max(share/2, bulkPace) // to look at a row is cheap, and a member that leaves waits for it
		m.Comparer.Pace(walks, fullPace)
		m.Leaver.Pace(walks, fullPace)
	}
}

func (p *pace) alone(now int64) bool { return now-p.lastClient > aloneAfter }

// MindsClients reports whether repair takes small steps, since this node or a peer has served clients lately.
func (m *Member) MindsClients(now int64) bool { return !m.pace.alone(now) }

// PacePercent is how much of its full pace repair has.
func (m *Member) PacePercent() int { return 100 * m.pace.share / fullPace }

// adjust takes in how late a timer tick came (what it waited for the lock and for a processor is what a client would
// have waited, too) and the 99th percentile of how long operations waited for other nodes lately, ms. It returns the
// share of the tick's full amount of background work, of fullPace. alone: there were no clients lately. Then lateness
// holds up nobody, and a tick makes up for those that were left out: else a busy machine would be filled ever more
// slowly, for no one's good.
func (p *pace) adjust(late, p99 int64, alone bool) int {
	switch {
	case p.share == 0:
		p.share = fullPace
	case alone:
		p.share = min(fullPace, p.share+paceMakes*paceGrows)
		return p.share * int(min(paceMakes, paceAlone+late/repairEvery))
	case late >= paceLate || p99 > paceSlow:
		p.share = max(leastPace, p.share/2)
	default:
		p.share = min(fullPace, p.share+paceGrows)
	}
	return p.share
}
