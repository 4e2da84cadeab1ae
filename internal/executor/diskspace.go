package executor

import (
	"shoal/internal/script"
	"shoal/internal/wire"
	"shoal/ring"
)

// checkDiskSpace tells the member how much room the disk has, and logs each change.
func (x *Executor) checkDiskSpace(now int64) {
	if x.service.closed {
		return
	}
	disks := &x.member.Disks
	changed := x.member.CheckDiskSpace(now, x.store.Space())
	if short := disks.AnyShort(); short != x.ticks.diskShort {
		x.ticks.diskShort = short
		x.board.setIn(&x.board.diskShort, x.span, short, x.clients.SetDiskShort)
	}
	switch {
	case !changed:
	case disks.Own() == wire.SpaceAmple:
		x.nodeLog.Info("the disk has free space again; accepting writes", "dir", x.opts.Dir)
	case disks.Own() == wire.SpaceExhausted:
		x.nodeLog.Error("the disk is full, and has no room even for deletions: free space on it; reads continue",
			"dir", x.opts.Dir, "err", x.store.Store.Full())
	case x.member.Full():
		x.nodeLog.Error("the disk is full; other owners take the writes until space is freed, and reads continue",
			"dir", x.opts.Dir)
	default:
		x.nodeLog.Error("the disk is full; reads and deletions continue, and other writes need enough owners with "+
			"space", "dir", x.opts.Dir)
	}
}

// scriptShortage returns what keeps a script from adding data to a slot.
func (x *evictor) scriptShortage(slot ring.Slot) script.Shortage {
	switch space := x.member.DiskShortage(slot); {
	case space > wire.SpaceLow:
		return script.OutOfDisk
	case x.refusesScriptWrite(slot):
		return script.ShortOfMemory
	case space == wire.SpaceLow:
		return script.ShortOfDisk
	}
	return script.NoShortage
}

// OutOfDisk reports whether too few owners of a stored key have room for more data.
func (s *Set) OutOfDisk(key []byte) (short bool) {
	x := s.ForKey(key)
	x.locked(func() { short = x.member.DiskShortage(x.member.HomeSlot(key)) > wire.SpaceAmple })
	return short
}
