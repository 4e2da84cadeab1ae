package node

import (
	"shoal/handoff"
	"shoal/internal/member"
	"shoal/ring"
)

const (
	fullSyncOverAfter = 5_000  // ms without a full sync, after which the series is logged as finished
	siblingsEvery     = 1000   // ms between two checks of the sibling count
	corruptPause      = 20_000 // ms between two repairs of one partition; corruption that stays on disk is found again
	keyShown          = 200    // bytes of a key in a log line
)

// repairLog logs corruption, full syncs, data loss and sibling growth. It logs a condition when it begins and ends, not
// for each partition or each time that it flaps. The executor's lock guards it.
type repairLog struct {
	env
	member *member.Member
	store  *store

	fullSyncs fullSyncSeries
	losses    losses
	repaired  map[ring.Partition]int64 // when corruption last triggered a repair

	manySiblings    bool // a key has more values than Options.SiblingWarn
	siblingsChecked int64
}

func newRepairLog(e env, m *member.Member, s *store) repairLog {
	return repairLog{env: e, member: m, store: s, losses: readLosses(s, e.log), repaired: map[ring.Partition]int64{}}
}

// fullSyncSeries joins full syncs that follow each other closely.
type fullSyncSeries struct {
	active bool
	start  handoff.FullSyncStats // the counters when the series began
	last   int64                 // when a full sync was last seen
}

// observe takes the number of replicas in a full sync, and reports whether a series has begun or ended.
func (s *fullSyncSeries) observe(now int64, syncing int, counters handoff.FullSyncStats) (begun, over bool) {
	if syncing > 0 {
		begun = !s.active
		if begun {
			s.active, s.start = true, counters
		}
		s.last = now
		return begun, false
	}
	over = s.active && now-s.last >= fullSyncOverAfter
	s.active = s.active && !over
	return false, over
}

// report logs what has begun or ended.
func (l *repairLog) report(now int64) {
	l.reportSiblings(now)
	l.losses.record(now, l.clock.wall(), l.takeLost)
	for _, key := range l.member.Comparer.TakeLastResorts() {
		l.log.Error("a key was corrupt on its only owner, and now has an older value or none; write it again",
			"key", key[:min(len(key), keyShown)])
	}
	counters, progress := l.member.FullSyncer.Stats, l.member.FullSyncer.Progress()
	syncing := progress.Syncing - progress.Learners // a learner served no reads before its full sync either
	switch begun, over := l.fullSyncs.observe(now, syncing, counters); {
	case begun:
		l.log.Warn("full sync started: some replicas lack data that other owners have, and serve no reads meanwhile",
			"syncing", syncing, "replicas", len(mergingPartitions(l.member.Map(), l.store.Partitions())))
	case over:
		from := l.fullSyncs.start
		l.log.Info("full sync finished", "replicas", counters.Finished-from.Finished, "rows", counters.Rows-from.Rows)
	}
}

// takeLost returns the partitions that have newly lost every replica. An isolated copy starts without the partitions
// that its original did not own, which is not a loss.
func (l *repairLog) takeLost() []ring.Partition {
	lost := l.member.FullSyncer.TakeLost()
	if len(lost) > 0 && l.opts.Isolated && len(l.member.Map().Members) == 1 {
		return nil
	}
	return lost
}

func (l *repairLog) reportSiblings(now int64) {
	if now-l.siblingsChecked < siblingsEvery {
		return
	}
	l.siblingsChecked = now
	most, was := l.store.Stats().SiblingsMax, l.manySiblings
	if l.manySiblings = most > int64(l.opts.SiblingWarn); l.manySiblings && !was {
		l.log.Warn("a key has many siblings: clients write it with a stale context or none, and never merge its "+
			"values. SIBLINGS counts a key's values; a plain SET replaces them all",
			"values", most, "vset_limit", l.opts.SiblingMax)
	}
}

// repairCorrupt starts anti-entropy at once for partitions in which corruption was found. That restores the corrupt
// rows, and those that a corrupt block hides, from the other owners. A strong database replaces its own replica.
func (l *repairLog) repairCorrupt() {
	now := l.clock.now()
	for _, p := range l.store.TakeCorrupt() {
		if last, ok := l.repaired[p]; ok && now-last < corruptPause || int(p) >= l.member.Map().Q {
			continue
		}
		l.repaired[p] = now
		l.log.Error("found corrupt rows; repairing the partition from its other owners", "partition", p)
		l.member.Comparer.Repair(now, int(p))
	}
}
