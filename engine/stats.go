package engine

import (
	"sync/atomic"

	"shoal/ring"
)

const maxSiblings = 128

// counters are the numbers of Stats, kept so that another goroutine may read them.
type counters struct {
	rows, tombstones, bytes              atomic.Int64
	ticks, tickRows, tickDots, diskBytes atomic.Int64
	spills, spilledRows, stalls          atomic.Int64
	memory                               atomic.Int64
	logEntries, logTrimmed, reaped       atomic.Int64
	hints, hintBytes                     atomic.Int64
	withValues                           [maxSiblings + 1]atomic.Int64

	data int64        // for the single caller alone
	now  func() int64 // see Options
}

func (c *counters) siblings(values int, by int64) { c.withValues[min(values, maxSiblings)].Add(by) }

// Stats returns the counters. Safe for concurrent use; numbers of one moment may differ by what is being written.
func (s *base) Stats() Stats {
	c := &s.stats
	out := Stats{
		Rows: c.rows.Load(), Tombstones: c.tombstones.Load(), Bytes: c.bytes.Load(),
		Unreadable: s.sorted.Damage.Total(),
		Ticks:      c.ticks.Load(), TickRows: c.tickRows.Load(), TickDots: c.tickDots.Load(),
		Syncs: s.wal.Fsyncs(), DiskBytes: c.diskBytes.Load() + s.wal.OnDisk(), LogBytes: s.wal.Bytes(),
		MemoryBytes: c.memory.Load(), Spills: c.spills.Load(), SpilledRows: c.spilledRows.Load(),
		Evicted: s.rows.Evicted(), Stalls: c.stalls.Load(),
		LogEntries: c.logEntries.Load(), LogTrimmed: c.logTrimmed.Load(), Collected: c.reaped.Load(),
		Hints: c.hints.Load(), HintBytes: c.hintBytes.Load(),
	}
	for n := range c.withValues {
		if keys := c.withValues[n].Load(); keys > 0 {
			out.SiblingsKeys += keys
			out.SiblingsMax = int64(n)
		}
	}
	return out
}

// TakeCorrupt returns the partitions in which an unreadable row or block of rows was met since the last call, in order:
// Open's own reading is the first to be told.
func (s *base) TakeCorrupt() []ring.Partition { return s.sorted.Damage.Take() }
