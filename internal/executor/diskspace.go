package executor

import (
	"shoal/engine"
	"shoal/internal/runner"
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
	wait  int64 // that led to until
}

// The times, in ms, for which the member abstains. The first is short, because several large writes at once can make a
// quorum of the owners abstain. It doubles while frames keep being missed.
const firstMissedWait, longestMissedWait = 4000, 60_000

// note records a frame of which that many bytes did not fit.
func (m *missedCopy) note(now int64, bytes int) {
	m.bytes = bytes
	switch {
	case now < m.until:
		return
	case m.wait > 0 && now < m.until+longestMissedWait:
		m.wait = min(2*m.wait, longestMissedWait)
	default:
		m.wait = firstMissedWait
	}
	m.until = now + m.wait
}

// claimRoom implements runner.Config.Claim. A write takes its size in the log and again in a checkpoint, and a strong
// database also logs it as an entry. The other owners of a merging database only need room in their logs. Voters need
// all of it, because no deletion can pass an entry that a majority cannot store.
func (x *Executor) claimRoom(c runner.Claim) bool {
	own, others := 2*c.Bytes, c.Bytes
	if c.Strong {
		own, others = 3*c.Bytes, 3*(c.Bytes+c.Ahead)
	}
	if own < engine.LargeWrite {
		return true
	}
	return !x.member.TooLargeForOwners(x.member.HomeSlot(c.Key), others) && x.store.Claim(own)
}

// expectCopies is called before the member gets a frame of which it may store that many bytes.
func (x *Executor) expectCopies(now int64, bytes int) {
	if !x.store.Claim(bytes) {
		x.ticks.missed.note(now, bytes)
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

// checkDiskSpace tells the member and its peers how much room the disk has, and logs each change of the level.
func (x *Executor) checkDiskSpace(now int64) {
	if x.service.closed {
		return
	}
	if bits := wire.RoomBits(x.store.Room()); bits != x.ticks.roomBits {
		x.ticks.roomBits = bits
		x.sendHeader()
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
