package member

// diskSpace tracks whether the disk is full. While it is, the state machines, which check Store.Full, write nothing.
// The disk's answer can change with every tick, so the state clears only after there has been free space for a while:
// each time it clears, the member syncs everything that others wrote in the meantime.
type diskSpace struct {
	after int64 // Config.SpaceAfter
	full  bool
	since int64 // since when the disk has had free space, Unix ms; 0: it has none
}

// update records the disk's state and reports whether full has changed.
func (x *diskSpace) update(now int64, full bool) bool {
	switch {
	case full:
		x.since = 0
		was := x.full
		x.full = true
		return !was
	case !x.full:
		return false
	case x.since == 0 && x.after > 0:
		x.since = now
		return false
	case now-x.since < x.after:
		return false
	}
	x.full = false
	return true
}

// CheckDiskSpace records, at the start of each tick, whether the disk refuses writes. If that changes Full, it notifies
// the peers and returns true.
func (m *Member) CheckDiskSpace(now int64, refuses bool) (changed bool) {
	if changed = m.disk.update(now, refuses); changed {
		m.announceState(now, m.disk.full)
	}
	return changed
}

// Full reports whether the disk counts as full, so that nothing may be written.
func (m *Member) Full() bool { return m.disk.full }
