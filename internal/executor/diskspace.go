package executor

import (
	"shoal/internal/script"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// missedCopy is the last frame whose rows did not fit the disk. Storing them would keep the tick from ending, and with
// it all reads, so the member abstains instead, as on any full disk.
type missedCopy struct {
	bytes int
	until int64 // when the member tries to catch up even without that room, because the rows may be gone
}

// missedCopyWait is the longest time, in ms, for which one such frame makes the member abstain.
const missedCopyWait = 60_000

// expectCopies is called before the member gets a frame of which it may store that many bytes.
func (x *Executor) expectCopies(now int64, bytes int) {
	if !x.store.Fits(bytes) {
		x.ticks.missed = missedCopy{bytes: bytes, until: now + missedCopyWait}
		x.checkDiskSpace(now)
	}
}

// copiedBytes estimates what the member stores of some messages. It checks forwarded operations when it runs them.
func copiedBytes(msgs []wire.Message) (n int) {
	for i := range msgs {
		switch msg := &msgs[i]; msg.Kind {
		case wire.MsgStrong:
			n += strong.StoredBytes(msg.Blob)
		case wire.MsgEntries:
			n += len(msg.Blob)
		default:
			n += msg.RowSize()
		}
	}
	return n
}

// diskSpace returns how much room the disk has for this member.
func (x *Executor) diskSpace(now int64) wire.DiskSpace {
	if missed := &x.ticks.missed; now < missed.until && !x.store.Fits(missed.bytes) {
		return max(x.store.Space(), wire.SpaceForRemovals)
	}
	return x.store.Space()
}

// checkDiskSpace tells the member how much room the disk has, and logs each change.
func (x *Executor) checkDiskSpace(now int64) {
	if x.service.closed {
		return
	}
	disks := &x.member.Disks
	changed := x.member.CheckDiskSpace(now, x.diskSpace(now))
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
