package node

import (
	"shoal/internal/member"
	"shoal/internal/script"
	"shoal/internal/wire"
	"shoal/ring"
)

// checkDiskSpace tells the member how much room the disk has, and logs each change.
func (x *executor) checkDiskSpace(now int64) {
	if x.service.closed {
		return
	}
	disks := &x.member.Disks
	changed := x.member.CheckDiskSpace(now, x.store.Space())
	if short := &x.evictor.settings.DiskShort; short.Load() != disks.AnyShort() {
		short.Store(disks.AnyShort())
	}
	switch {
	case !changed:
	case disks.Own() == wire.SpaceAmple:
		x.log.Info("the disk has free space again; accepting writes", "dir", x.opts.Dir)
	case disks.Own() == wire.SpaceExhausted:
		x.log.Error("the disk is full, and has no room even for deletions: free space on it; reads continue",
			"dir", x.opts.Dir, "err", x.store.Store.Full())
	case x.member.Full():
		x.log.Error("the disk is full; other owners take the writes until space is freed, and reads continue",
			"dir", x.opts.Dir)
	default:
		x.log.Error("the disk is full; reads and deletions continue, and other writes need enough owners with space",
			"dir", x.opts.Dir)
	}
}

// diskShortage returns wire.SpaceAmple if clients may add data to a slot. All keys of a strong database have the slot
// of their database. The lock is held.
func diskShortage(m *member.Member, slot ring.Slot) wire.DiskSpace {
	r := m.Map()
	if r == nil || !m.Disks.AnyShort() {
		return wire.SpaceAmple
	}
	strong := false
	for db := range ring.Databases {
		strong = strong || ring.SlotOfDatabase(db) == slot && r.RaftDatabases().Has(db)
	}
	return m.Disks.Shortage(r.PartitionOfSlot(slot), strong)
}

// scriptShortage returns what keeps a script from adding data to a slot.
func (x *evictor) scriptShortage(slot ring.Slot) script.Shortage {
	switch space := diskShortage(x.member, slot); {
	case space > wire.SpaceLow:
		return script.OutOfDisk
	case x.refusesScriptWrite(slot):
		return script.ShortOfMemory
	case space == wire.SpaceLow:
		return script.ShortOfDisk
	}
	return script.NoShortage
}

// outOfDisk reports whether too few owners of a stored key have room for more data.
func (l memoryLimiter) outOfDisk(key []byte) (short bool) {
	slot := ring.SlotOf(key)
	l.exec.locked(func() {
		if db, _ := ring.DatabaseOf(key); l.exec.member.Map().RaftDatabases().Has(db) {
			slot = ring.SlotOfDatabase(db)
		}
		short = diskShortage(l.exec.member, slot) > wire.SpaceAmple
	})
	return short
}
