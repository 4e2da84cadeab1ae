package engine

import (
	"sync/atomic"

	"shoal/engine/expiries"
	"shoal/internal/loglimit"
	"shoal/ring"
)

const maxSiblings = 128

// counters holds the numbers behind Stats, in a form that other goroutines may read.
type counters struct {
	rows, tombstones, bytes           atomic.Int64
	ticks, tickRows, tickDots         atomic.Int64
	countBytes                        atomic.Int64 // of the files of the timeline
	spills, spilledRows, stalls       atomic.Int64
	memory                            atomic.Int64
	logEntries, logTrimmed, collected atomic.Int64
	logKept, logRow                   atomic.Int64 // bytes; see logCap
	hints, hintBytes                  atomic.Int64
	withValues                        [maxSiblings + 1]atomic.Int64

	// Only the store's caller accesses the rest.
	data        int64
	settled     int64 // the rows that expire up to this time (unix ms) have left the counts
	timeline    *expiries.Timeline
	accounts    map[uint64]*counts // of the timeline
	lastAccount uint64
	failureLog  loglimit.Limit
	now         func() int64 // see Options
}

func (all *counters) siblings(values int, by int64) { all.withValues[min(values, maxSiblings)].Add(by) }

// Stats returns the counters. It is safe for concurrent use, but during a write the numbers may be mutually
// inconsistent.
func (s *base) Stats() Stats {
	out := s.sharedStats()
	out.add(s.ownStats())
	return out
}

// sharedStats returns the figures that belong to no store.
func (s *shared) sharedStats() Stats {
	return Stats{
		Unreadable: s.database.Corruption.Total(), DiskBytes: s.disk.tables.Load(), LogKeepBytes: s.logKeepBytes,
	}
}

// ownStats returns the figures without the shared ones.
func (s *base) ownStats() Stats {
	c := &s.stats
	out := Stats{
		Rows: c.rows.Load(), Tombstones: c.tombstones.Load(), Bytes: c.bytes.Load(),
		Unreadable: s.sorted.Corruption.Total(),
		Ticks:      c.ticks.Load(), TickRows: c.tickRows.Load(), TickDots: c.tickDots.Load(),
		Syncs: s.wal.Fsyncs(), DiskBytes: c.countBytes.Load() + s.wal.OnDisk() + s.rowFiles.Bytes(),
		LogBytes:    s.wal.Bytes(),
		MemoryBytes: c.memory.Load(), Spills: c.spills.Load(), SpilledRows: c.spilledRows.Load(),
		Evicted: s.rows.Evicted(), Stalls: c.stalls.Load(), BlockingReads: s.sorted.BlockingReads(),
		LogEntries: c.logEntries.Load(), LogTrimmed: c.logTrimmed.Load(), Collected: c.collected.Load(),
		Hints: c.hints.Load(), HintBytes: c.hintBytes.Load(),
	}
	out.LogKeptBytes = c.logKeptBytes()
	out.PageReads, _ = s.rows.Pages.Loads()
	for n := range c.withValues {
		if keys := c.withValues[n].Load(); keys > 0 {
			out.SiblingsKeys += keys
			out.SiblingsMax = int64(n)
		}
	}
	return out
}

// logKeptBytes is Stats.LogKeptBytes. Entries may have gone since the last checkpoint.
func (all *counters) logKeptBytes() int64 {
	return min(all.logKept.Load(), all.logEntries.Load()*all.logRow.Load())
}

// sums returns the fields that add up over the stores.
func (x *Stats) sums() []*int64 {
	return []*int64{
		&x.Rows, &x.Tombstones, &x.SiblingsKeys, &x.Bytes, &x.Unreadable, &x.Ticks, &x.TickRows, &x.TickDots, &x.Syncs,
		&x.DiskBytes, &x.LogBytes, &x.MemoryBytes, &x.Spills, &x.SpilledRows, &x.Evicted, &x.Stalls, &x.BlockingReads,
		&x.PageReads, &x.LogEntries, &x.LogTrimmed, &x.LogKeptBytes, &x.Collected, &x.Hints, &x.HintBytes,
	}
}

func (x *Stats) add(own Stats) {
	to := x.sums()
	for i, n := range own.sums() {
		*to[i] += *n
	}
	x.SiblingsMax = max(x.SiblingsMax, own.SiblingsMax)
}

// TakeCorrupt returns, in order, the partitions in which an unreadable row or block was found since the last call. The
// first call includes what Open found.
func (s *base) TakeCorrupt() []ring.Partition { return s.sorted.Corruption.Take() }
