package engine

import (
	"fmt"
	"sync"
	"sync/atomic"

	"shoal/engine/sorted"
	"shoal/internal/wire"
)

// A part of the disk is reserved for freeing the rest. Deleting a row first takes space: in the log, then in the sorted
// store, and then for the copy of its neighbors. So the stores report wire.SpaceLow while the reserve is still free,
// and do that work inside it. Somewhat earlier, space is tight: the logs are kept short, so that no large checkpoint is
// owed, and the reclaimer removes garbage from the sorted store.

// disk judges the free space for all stores of a directory. It is safe for concurrent use, and no method waits for
// another store.
type disk struct {
	// Commands read these two, so they are written only when they change, and have a cache line to themselves.
	level atomic.Uint32 // a wire.DiskSpace, at most wire.SpaceForRemovals
	full  atomic.Uint32 // the storeSet whose logs cannot grow
	_     [cacheLine]byte

	opt       *Options
	reclaimer *reclaimer
	segments  int64        // bytes of one segment's file of each log
	tables    atomic.Int64 // bytes of the sorted store
	uses      []diskUse    // by store

	free     atomic.Int64 // bytes for large writes, after the workspace or what deletions need
	measured atomic.Bool  // free is known
	claimed  atomic.Int64 // bytes of free that large writes are about to take; see claims.go

	judging sync.Mutex // guards the rest
	lowAt   int64      // when the level was last above wire.SpaceAmple
	ceiling int64      // bytes of data above which space is scarce; set when it becomes low
	// lastCeiling is the same for wire.SpaceForRemovals, in unclaimed bytes. Large writes that were under way when
	// space became low can pass any such limit on all owners at once, and then no owner would take a deletion.
	lastCeiling int64
}

const cacheLine = 64

// diskUse is what one store has last reported, in bytes.
type diskUse struct {
	surplus   atomic.Int64 // what the disk gains when the log is in the sorted store, and is down to two files
	logged    atomic.Int64 // the log's records, which checkpoints will write again
	data      atomic.Int64 // rows and hints
	unclaimed atomic.Int64 // data, less all that large writes have added to it
}

const (
	tightAfter = 60_000 // ms since space was low, so that a cleanup is finished before the disk looks ample
	// largeCompaction is the most space that one of Pebble's compactions is expected to need.
	largeCompaction = 512 << 20
)

// reserveOf returns the reserve of a disk whose sorted tables take that many bytes. Larger stores have larger tables.
func reserveOf(o *Options, tables int64) int64 { return o.ReserveBytes + tables/100 }

func (d *disk) space() wire.DiskSpace { return wire.DiskSpace(d.level.Load()) }

// measure renews the verdict, unless another store is doing so. It reports whether it has.
func (d *disk) measure(now int64) bool {
	if !d.judging.TryLock() {
		return false
	}
	defer d.judging.Unlock()
	avail, known := d.reclaimer.available()
	if !known {
		return false
	}
	// Unlike the current free space, this estimate changes smoothly, so equal nodes become low together.
	free := avail
	var logged, data, unclaimed int64
	for i := range d.uses {
		free += d.uses[i].surplus.Load()
		logged += d.uses[i].logged.Load()
		data += d.uses[i].data.Load()
		unclaimed += d.uses[i].unclaimed.Load()
	}
	tables := d.tables.Load()
	reserve := reserveOf(d.opt, tables)
	d.free.Store(avail - max(logged+reserve/4, d.reclaimer.workspace.Held())) // that quarter is for reclaimer.room
	d.measured.Store(true)
	level := d.judge(free-d.segments*4/5, avail, reserve, data, unclaimed)
	if level != d.space() {
		d.level.Store(uint32(level))
	}
	if level > wire.SpaceAmple {
		d.lowAt = now
	}
	margin := max(d.opt.ReserveBytes, min(tables, sorted.UsualCompaction)) + d.opt.LogBytes
	tight := min(free, avail) < reserve+margin || d.lowAt > 0 && now < d.lowAt+tightAfter
	d.reclaimer.sorted.SetTight(tight, tight && avail < min(tables, largeCompaction)+reserve/2)
	d.reclaimer.set(tight, level > wire.SpaceAmple)
	return true
}

// judge returns the level. free excludes what the logs will need, avail does not, and data and unclaimed are those
// of diskUse.
func (d *disk) judge(free, avail, reserve, data, unclaimed int64) wire.DiskSpace {
	if free >= reserve && avail >= reserve*3/4 {
		return wire.SpaceAmple
	}
	if d.space() == wire.SpaceAmple {
		slack := min(max(free-reserve*3/4, reserve/16), reserve/4)
		d.ceiling, d.lastCeiling = data+slack, unclaimed+slack+reserve/4
	}
	switch {
	case unclaimed > d.lastCeiling:
		return wire.SpaceForRemovals
	case data > d.ceiling || avail < reserve/16:
		return wire.SpaceScarce
	}
	return wire.SpaceLow
}

// noteFull records whether a store's log cannot grow.
func (d *disk) noteFull(id storeID, full bool) {
	bit := uint32(id.bit())
	switch was := d.full.Load()&bit != 0; {
	case full && !was:
		d.full.Or(bit)
	case was && !full:
		d.full.And(^bit)
	}
}

var errFullElsewhere = fmt.Errorf("engine: %w: the log of another thread cannot grow", ErrFull)

// fullElsewhere fails if the log of another store cannot grow.
func (d *disk) fullElsewhere(id storeID) error {
	if storeSet(d.full.Load())&^id.bit() != 0 {
		return errFullElsewhere
	}
	return nil
}
