package engine

import (
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/wire"
)

// A part of the disk is reserved for freeing the rest. Deleting a row first takes space: in the log, then in the sorted
// store, and then for the copy of its neighbors. So the store reports wire.SpaceLow while the reserve is still free,
// and does that work inside it. Somewhat earlier, space is tight: the log is kept short, so that no large checkpoint is
// owed, and the reclaimer removes garbage from the sorted store.

// space measures the disk. Only the store's caller uses it.
type space struct {
	opt       *Options
	wal       *wal.Log
	rows      *rows.Memory
	stats     *counters
	reclaimer *reclaimer

	level      wire.DiskSpace // at most wire.SpaceForRemovals
	tight      bool
	lowAt      int64 // when the level was last above wire.SpaceAmple
	measuredAt int64
	tablesAt   int64 // when the sorted store was last measured; it also shrinks between checkpoints
	logged     int64 // bytes in the log at that time
	ceiling    int64 // bytes of data above which space is scarce; set when it becomes low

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
	tightAfter         = 60_000 // since space was low, so that a cleanup is finished before the disk looks ample
)

// Space returns how much room the store has. It is cheap, and lags the disk by a call of Maintain.
func (s *Store) Space() wire.DiskSpace {
	if s.Full() != nil {
		return wire.SpaceExhausted
	}
	return s.space.level
}

// reserveOf returns the reserve of a store whose sorted tables take that many bytes. Larger stores have larger tables.
func reserveOf(o *Options, tables int64) int64 { return o.ReserveBytes + tables/100 }

// watch measures the disk after every twentieth of a segment's file.
func (x *space) watch() {
	if grown := x.wal.Bytes() - x.logged; grown < 0 || grown >= x.wal.SegmentSpace()/20 {
		x.measure()
	}
}

func (x *space) measure() {
	now := x.opt.Now()
	x.measuredAt, x.logged = now, x.wal.Bytes()
	x.reclaimer.owe(x.noteRemovals(x.storedBytes(), x.wal.Segment(), x.rows.SpilledTo()))
	avail, known := x.reclaimer.available()
	if !known {
		return
	}
	// This estimates the free space once the log is in the sorted store, and is down to two files. Unlike the current
	// free space, it changes smoothly, so equal nodes become low together.
	free := avail + x.wal.OnDisk() - 2*x.wal.SegmentSpace() - x.logged
	tables := x.stats.diskBytes.Load()
	reserve := reserveOf(x.opt, tables)
	x.judge(free-x.wal.SegmentSpace()*4/5, avail, reserve, x.stats.bytes.Load()+x.stats.hintBytes.Load())
	if x.level > wire.SpaceAmple {
		x.lowAt = now
	}
	margin := max(x.opt.ReserveBytes, min(tables, sorted.UsualCompaction)) + x.opt.LogBytes
	x.tight = min(free, avail) < reserve+margin || x.lowAt > 0 && now < x.lowAt+tightAfter
	x.wal.SetTight(x.tight)
	x.reclaimer.sorted.SetTight(x.tight, x.tight && avail < min(tables, largeCompaction)+reserve/2)
	x.reclaimer.set(x.tight, x.level > wire.SpaceAmple)
}

// largeCompaction is the most space that one of Pebble's compactions is expected to need.
const largeCompaction = 512 << 20

// judge sets the level. free excludes what the log will need, avail does not, and data is the size of rows and hints.
func (x *space) judge(free, avail, reserve, data int64) {
	if free >= reserve && avail >= reserve*3/4 {
		x.level = wire.SpaceAmple
		return
	}
	if x.level == wire.SpaceAmple {
		x.ceiling = data + min(max(free-reserve*3/4, reserve/16), reserve/4)
	}
	switch {
	case data > x.ceiling+reserve/4:
		x.level = wire.SpaceForRemovals
	case data > x.ceiling || avail < reserve/16:
		x.level = wire.SpaceScarce
	default:
		x.level = wire.SpaceLow
	}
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
	}
	if !x.tight {
		return s.reclaimer.purging.Load()
	}
	s.stats.diskBytes.Store(s.reclaimer.tables.Load())
	s.beginCheckpoint()
	n := len(x.removed)
	due := n > 0 && x.removed[n-1].segment == s.wal.Segment() &&
		worthFreeing(x.removed[n-1].bytes, s.stats.diskBytes.Load(), x.level > wire.SpaceAmple)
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
