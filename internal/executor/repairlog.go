package executor

import (
	"log/slog"
	"slices"

	"shoal/handoff"
	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/ring"
)

const (
	fullSyncOverAfter = 5_000  // ms without a full sync, after which the series is logged as finished
	siblingsEvery     = 1000   // ms between two checks of the sibling count
	corruptPause      = 20_000 // ms between two repairs of one partition; corruption that stays on disk is found again
	lossesEvery       = 1000   // ms between two reports of lost partitions, which come in hundreds
	keyShown          = 200    // bytes of a key in a log line
)

// repairLog logs corruption, full syncs, data loss and sibling growth. It logs a condition when it begins and ends, not
// for each partition or each time that it flaps. The executor's lock guards it.
type repairLog struct {
	env
	member *member.Member
	store  *store

	fullSyncs fullSyncSeries
	observer  Observer
	lostAt    int64                    // when it was last told of lost partitions
	repaired  map[ring.Partition]int64 // when corruption last triggered a repair

	holed []ring.Partition // those with holes, as last logged

	manySiblings    bool // a key has more values than Config.SiblingWarn
	siblingsChecked int64
}

func newRepairLog(e env, m *member.Member, s *store, observer Observer) repairLog {
	m.Abandoned = func(err error) { e.log.Error("abandoned some background work at an unreadable page", "err", err) }
	m.UseHoles(&s.Holes, func(p ring.Partition) bool {
		holed, generation := s.Holes.Open()
		if !slices.Contains(holed, p) {
			return true
		}
		err := s.Holes.Close(p, generation)
		if err == nil {
			logGivenUp(e.log.With("database", strong.DatabaseOf(m.Map().Q, p)), p)
		}
		return err == nil
	})
	return repairLog{env: e, member: m, store: s, observer: observer, repaired: map[ring.Partition]int64{}}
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
	l.reportLosses(now)
	for _, stored := range l.member.Comparer.TakeLastResorts() {
		db, key := ring.DatabaseOf([]byte(stored))
		l.log.Error("possible DATA LOSS: a key was corrupt on every up-to-date owner, and now has an older value or "+
			"none; check it", "db", db, "key", string(key[:min(len(key), keyShown)]))
	}
	l.reportHoles()
	counters, progress := l.member.FullSyncer.Stats, l.member.FullSyncer.Progress()
	syncing := progress.Syncing - progress.Learners // a learner served no reads before its full sync either
	switch begun, over := l.fullSyncs.observe(now, syncing, counters); {
	case begun:
		l.log.Warn("full sync started: some replicas lack data that other owners have, and serve no reads meanwhile",
			"syncing", syncing, "replicas", len(l.member.MergingPartitions(l.store.Partitions())))
	case over:
		from := l.fullSyncs.start
		l.log.Info("full sync finished", "replicas", counters.Finished-from.Finished, "rows", counters.Rows-from.Rows)
	}
}

// reportHoles logs the partitions in which keys became unreadable with a corrupt block, and how that ended.
func (l *repairLog) reportHoles() {
	for _, p := range l.member.Comparer.Refills.TakeGivenUp() {
		logGivenUp(l.log, p)
	}
	for _, p := range l.member.Comparer.Refills.TakeDoubtful() {
		l.log.Error("possible DATA LOSS: the keys of a corrupt block were restored from owners that were behind or "+
			"corrupt too. Writes and deletions of which no owner had an intact copy are lost", "partition", p)
	}
	open, _ := l.store.Holes.Open()
	holed := slices.DeleteFunc(slices.Clone(l.holed), l.store.Holes.Intact)
	if len(holed) == 0 && len(l.holed) > 0 {
		l.log.Info("no keys are unreadable because of a corrupt block any more")
	}
	open = slices.DeleteFunc(open, func(p ring.Partition) bool { return slices.Contains(holed, p) })
	l.holed = append(holed, open...)
	switch m := l.member.Map(); {
	case len(open) == 0 || m == nil:
	case int(open[0]) < m.Q && l.hasOnlyCopy(open[0]):
		l.log.Error("a corrupt block has made keys unreadable, and no other owner can restore them. CLUSTER REPAIR "+
			"gives them up, so that they can be written again", "partitions", open)
	default:
		l.log.Warn("a corrupt block has made keys unreadable; repairing them", "partitions", open)
	}
}

// hasOnlyCopy reports whether all other owners of a merging partition, if any, are lost.
func (l *repairLog) hasOnlyCopy(p ring.Partition) bool {
	m := l.member.Map()
	return !slices.ContainsFunc(m.OwnersOf(p), func(id ring.NodeID) bool { return id != l.self.ID && !m.Lost(id) })
}

func logGivenUp(log *slog.Logger, p ring.Partition) {
	log.Error("DATA LOSS: the keys of a corrupt block were given up, and now have no value. Restore them from a backup",
		"partition", p)
}

// reportLosses passes on the partitions that have newly lost every replica.
func (l *repairLog) reportLosses(now int64) {
	if now-l.lostAt < lossesEvery {
		return
	}
	found := l.flushLosses()
	if found {
		l.lostAt = now
	}
}

// flushLosses passes them on at once, and reports whether there were any. The next boot could not find them again.
func (l *repairLog) flushLosses() bool {
	lost := l.member.FullSyncer.TakeLost()
	if len(lost) > 0 {
		l.observer.Lost(lost)
	}
	return len(lost) > 0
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
// rows, and those that a corrupt block hides, from the other owners. A strong database replaces its own rows.
func (l *repairLog) repairCorrupt() {
	now := l.clock.Now()
	q := l.member.Map().Q
	holed, generation := l.store.Holes.Open()
	for _, p := range holed {
		if restored := l.member.OnCorrupt(p); restored {
			_ = l.store.Holes.Close(p, generation) // it is tried again
		}
	}
	for _, p := range l.store.TakeCorrupt() {
		l.member.OnCorrupt(p)
		if last, ok := l.repaired[p]; ok && now-last < corruptPause || int(p) >= q {
			continue
		}
		l.repaired[p] = now
		if l.hasOnlyCopy(p) {
			l.log.Error("found corrupt rows, and no other owner can restore them. CLUSTER REPAIR gives up the keys "+
				"that stay unreadable, so that they can be written again", "partition", p)
		} else {
			l.log.Error("found corrupt rows; repairing the partition from its other owners", "partition", p)
		}
		l.member.Comparer.Repair(now, int(p))
	}
}
