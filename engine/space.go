package engine

import (
	"shoal/engine/rows"
	"shoal/engine/wal"
	"shoal/internal/wire"
)

// space measures a store's use of the disk, and follows the verdict (disk.go). Only the store's caller uses it.
type space struct {
	opt   *Options
	id    storeID
	wal   *wal.Log
	rows  *rows.Memory
	stats *counters
	disk  *disk

	tight      bool
	measuredAt int64
	tablesAt   int64 // when the sorted store was last measured; it also shrinks between checkpoints
	logged     int64 // bytes in the log at that time
	claimed    int64 // this store's part of disk.claimed
	grants     grants

	stored      int64     // see storedBytes; at the last measurement
	removed     []removal // that no checkpoint has covered, oldest first
	endsSegment bool      // the log must rotate now
	forcedAt    int64     // when the log last rotated early
}

// removal is how much the stored data shrank while a segment was current.
type removal struct {
	segment uint32
	bytes   int64
}

// Times in ms.
const (
	measureEvery       = 100
	measureTablesEvery = 1000
	forceEvery         = 1000
)

// Space returns how much room the disk has. It is cheap, and lags the disk by a call of Maintain.
func (s *Store) Space() wire.DiskSpace {
	if s.Full() != nil {
		return wire.SpaceExhausted
	}
	return s.disk.space()
}

// watch measures the disk after every twentieth of a segment's file, and after a large write.
func (x *space) watch() {
	if grown := x.wal.Bytes() - x.logged; grown < 0 || grown >= x.wal.SegmentSpace()/20 || x.claimed > 0 {
		x.measure()
	}
}

// measure renews the verdict. No tick may be in progress.
func (x *space) measure() {
	x.report()
	if x.disk.measure(x.measuredAt) {
		x.releaseClaims()
	}
	x.tight = x.disk.reclaimer.tight.Load()
	x.wal.SetTight(x.tight)
}

// report publishes the store's use of the disk.
func (x *space) report() {
	x.measuredAt, x.logged = x.opt.Now(), x.wal.Bytes()
	x.disk.reclaimer.owe(x.noteRemovals(x.storedBytes(), x.wal.Segment(), x.rows.SpilledTo()))
	use := &x.disk.uses[x.id.index]
	use.surplus.Store(x.wal.OnDisk() - 2*x.wal.SegmentSpace() - x.logged)
	use.logged.Store(x.logged)
	data := x.stats.bytes.Load() + x.stats.hintBytes.Load()
	x.grants.noteGrowth(x.measuredAt, data-use.data.Swap(data))
	use.unclaimed.Store(data - x.grants.used)
}

// storedBytes estimates the size of everything that the sorted store has or will get, without garbage.
func (x *space) storedBytes() int64 {
	return x.stats.bytes.Load() + x.stats.hintBytes.Load() + x.stats.logEntries.Load()*dotRowBytes
}

// noteRemovals records how much the data has shrunk, and returns the removals that have reached the sorted store.
func (x *space) noteRemovals(stored int64, segment, spilled uint32) (garbage int64) {
	if shrunk := x.stored - stored; shrunk > 0 {
		if n := len(x.removed); n == 0 || x.removed[n-1].segment != segment {
			x.removed = append(x.removed, removal{segment: segment})
		}
		x.removed[len(x.removed)-1].bytes += shrunk
	}
	x.stored = stored
	for len(x.removed) > 0 && x.removed[0].segment <= spilled {
		garbage, x.removed = garbage+x.removed[0].bytes, x.removed[1:]
	}
	return garbage
}

// tendSpace measures the disk and, if space is tight, moves removals from the log to the sorted store without waiting
// for the segment to fill. It reports whether space is being freed. No tick may be in progress.
func (s *Store) tendSpace() (busy bool) {
	x, now := &s.space, s.opt.Now()
	if now < x.measuredAt || now >= x.measuredAt+measureEvery {
		x.measure()
	}
	if now < x.tablesAt || now >= x.tablesAt+measureTablesEvery {
		x.tablesAt = now
		s.measure()
		s.spiller.measureSoon()
	}
	if !x.tight {
		return s.reclaimer.purging.Load()
	}
	s.disk.tables.Store(s.reclaimer.tables.Load())
	s.beginCheckpoint()
	n := len(x.removed)
	due := n > 0 && x.removed[n-1].segment == s.wal.Segment() &&
		worthFreeing(x.removed[n-1].bytes*int64(s.id.count), s.disk.tables.Load(), s.disk.space() > wire.SpaceAmple)
	if due && s.checkpoint == nil && (now < x.forcedAt || now >= x.forcedAt+forceEvery) {
		x.endsSegment = true
		s.turn()
		x.endsSegment, x.forcedAt = false, now
	}
	return due || s.checkpoint != nil || s.reclaimer.busy.Load() || s.reclaimer.purging.Load()
}

// worthFreeing reports whether that much garbage justifies rewriting tables of that size.
func worthFreeing(garbage, tables int64, low bool) bool {
	if low {
		return garbage >= max(tables/1024, 16<<10)
	}
	return garbage >= max(tables/8, 256<<10)
}
