package sim

import (
	"fmt"

	"shoal/internal/wire"
)

func (s *Stats) add(o *Stats) {
	s.Seeds += o.Seeds
	sums := s.list()
	for i, x := range o.list() {
		*sums[i] += *x
	}
}

func (s *Stats) list() []*int {
	return []*int{
		&s.ops, &s.ok, &s.acked, &s.frames, &s.kills, &s.losses, &s.refused, &s.cuts, &s.collected, &s.joins,
		&s.siblings, &s.repaired, &s.sloppy, &s.readFirst, &s.uncertain, &s.flushed, &s.pulledKeys, &s.events, &s.left,
		&s.exchanges, &s.vanished, &s.corrupted, &s.restoredRows, &s.sloppyWrites, &s.hinted, &s.replayed, &s.trims,
		&s.retired, &s.surveys, &s.disks, &s.restored, &s.fullSyncs, &s.fullSyncRows, &s.replaced, &s.jumps, &s.again,
		&s.fulls, &s.locks, &s.vetoes, &s.forgotten, &s.changes, &s.taken, &s.dropped, &s.gone, &s.shown, &s.pairs,
		&s.forced, &s.leased, &s.beside, &s.alone, &s.later, &s.scripts, &s.blocked, &s.scans, &s.combined, &s.commits,
		&s.moved, &s.buried, &s.patches, &s.reclaimed, &s.evicted, &s.shed, &s.preferences, &s.resizes,
		&s.shipped, &s.appended, &s.checked, &s.siteCuts, &s.homeMoves, &s.crossed, &s.sentHome,
		&s.sealed, &s.sealedWrites,
	}
}

// String summarizes what was exercised, in one line.
func (s *Stats) String() string {
	return fmt.Sprintf("%d seeds: %d operations (%d answered OK, %d uncertain), %d acknowledged writes, %d flushes, "+
		"%d answers with siblings, %d kills, %d power cuts (%d forbidden), %d cuts, %d collected, %d forgotten at "+
		"their end, %d joins, %d read repairs, "+
		"%d sloppy reads, %d writes that read first, %d keys synced, %d frames, %d events, %d keys of plain clients "+
		"ended with siblings, "+
		"%d comparisons, %d rows vanished, %d corrupt, %d restored, %d sloppy writes, %d changes of hints, %d hints "+
		"replayed, "+
		"%d logs trimmed, %d actors retired by %d surveys, %d disks lost (%d replacements took their positions), "+
		"%d backups restored, %d full syncs of %d rows, %d jumps of clocks, %d SETs written again, %d disks "+
		"filled up, %d conditional writes won (%d votes lost at first), "+
		"%d changes of the ring proposed, %d positions taken, %d retired replicas deleted, %d members left, %d went "+
		"on by forced maps, %d operations on two keys, "+
		"%d operations by a lease (%d ticks with one, %d answers that waited for the end of one, %d looks behind it), "+
		"%d scripts, %d blocked clients, %d complete scans, %d combined operations, %d commits after WATCH, "+
		"%d elements moved between slots, %d copies buried, %d patches stored, %d fields reclaimed, %d keys evicted, "+
		"%d rows shed, %d nodes preferred, %d changes of N, %d copies shipped (%d appended), %d reads checked, "+
		"%d sites cut off, %d moves of the home site, %d copies sent to other sites, %d operations sent home, "+
		"%d horizons raised, %d writes that raised that of a row",
		s.Seeds, s.ops, s.ok, s.uncertain, s.acked, s.flushed, s.siblings, s.kills, s.losses, s.refused, s.cuts,
		s.collected, s.forgotten, s.joins, s.repaired, s.sloppy, s.readFirst, s.pulledKeys, s.frames, s.events, s.left,
		s.exchanges, s.vanished, s.corrupted, s.restoredRows, s.sloppyWrites, s.hinted, s.replayed, s.trims, s.retired,
		s.surveys, s.disks, s.replaced, s.restored, s.fullSyncs, s.fullSyncRows, s.jumps, s.again, s.fulls, s.locks,
		s.vetoes, s.changes, s.taken, s.dropped, s.gone, s.forced, s.pairs, s.alone, s.leased, s.later, s.beside,
		s.scripts, s.blocked, s.scans, s.combined, s.commits, s.moved, s.buried, s.patches, s.reclaimed,
		s.evicted, s.shed, s.preferences, s.resizes, s.shipped, s.appended, s.checked,
		s.siteCuts, s.homeMoves, s.crossed, s.sentHome, s.sealed, s.sealedWrites)
}

func (w *World) finalStats() Stats {
	s := w.stats
	s.Seeds = 1
	for _, f := range w.oracle.facts {
		if f.acked {
			s.acked++
		}
		if f.flush {
			s.flushed++
		}
	}
	for _, op := range w.ops {
		if op.done && op.status == wire.Uncertain {
			s.uncertain++
		}
		if len(op.siblings) > 1 {
			s.siblings++
		}
	}
	for _, n := range w.nodes {
		m := &n.Coord.Stats
		s.repaired += int(m.ReadRepairs)
		s.sloppy += int(m.SloppyReads)
		s.sloppyWrites += int(m.SloppyWrites)
		s.replayed += int(n.Keeper.Stats.Replayed)
		s.again += int(m.RetriedWrites)
		s.alone += int(m.LeaseReads)
		s.shipped += int(m.Shipped)
		s.appended += int(m.Appended)
		s.checked += int(m.CheckedReads)
		s.crossed += int(m.CopiesCrossed)
		s.sentHome += int(m.SentHome)
		s.later += int(m.WithheldReplies)
		s.vetoes += int(m.LostVotes)
		s.readFirst += int(m.ReadFirst)
		s.pulledKeys += int(n.Syncer.Stats.KeysTaken)
		s.exchanges += int(n.Comparer.Stats.Exchanges)
		s.restoredRows += int(n.Comparer.Stats.Repaired)
		s.surveys += int(n.Retirer.Stats.Surveys)
		s.retired += int(n.Retirer.Stats.Retired)
		s.sealed += int(n.Sealer.Stats.Sealed)
		s.fullSyncRows += int(n.FullSyncer.Stats.Rows)
	}
	return s
}
