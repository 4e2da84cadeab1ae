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
	rows, tombstones, bytes              atomic.Int64
	ticks, tickRows, tickDots, diskBytes atomic.Int64
	spills, spilledRows, stalls          atomic.Int64
	memory                               atomic.Int64
	logEntries, logTrimmed, collected    atomic.Int64
	logKept, logRow, logMost             atomic.Int64 // bytes; see logCap
	hints, hintBytes                     atomic.Int64
	withValues                           [maxSiblings + 1]atomic.Int64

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
	c := &s.stats
	out := Stats{
		Rows: c.rows.Load(), Tombstones: c.tombstones.Load(), Bytes: c.bytes.Load(),
		Unreadable: s.sorted.Corruption.Total(),
		Ticks:      c.ticks.Load(), TickRows: c.tickRows.Load(), TickDots: c.tickDots.Load(),
		Syncs: s.wal.Fsyncs(), DiskBytes: c.diskBytes.Load() + s.wal.OnDisk() + s.rowFiles.Bytes(),
		LogBytes:    s.wal.Bytes(),
		MemoryBytes: c.memory.Load(), Spills: c.spills.Load(), SpilledRows: c.spilledRows.Load(),
		Evicted: s.rows.Evicted(), Stalls: c.stalls.Load(), BlockingReads: s.sorted.BlockingReads(),
		LogEntries: c.logEntries.Load(), LogTrimmed: c.logTrimmed.Load(), Collected: c.collected.Load(),
		Hints: c.hints.Load(), HintBytes: c.hintBytes.Load(),
	}
	out.LogKeepBytes = c.logMost.Load()
	out.LogKeptBytes = min(c.logKept.Load(), out.LogEntries*c.logRow.Load()) // entries may have gone since then
	out.PageReads, _ = s.rows.Pages.Loads()
	for n := range c.withValues {
		if keys := c.withValues[n].Load(); keys > 0 {
			out.SiblingsKeys += keys
			out.SiblingsMax = int64(n)
		}
	}
	return out
}

// TakeCorrupt returns, in order, the partitions in which an unreadable row or block was found since the last call. The
// first call includes what Open found.
func (s *base) TakeCorrupt() []ring.Partition { return s.sorted.Corruption.Take() }
