package member

// room is what a member knows of its disk. While it is full the machines write nothing: they ask store.Full. What the
// disk says may change with every tick, so there is room again only when it has said so for a while: each time that
// there is, all that others wrote meanwhile is pulled.
type room struct {
	after int64 // Config.SpaceAfter
	full  bool
	since int64 // the disk has said that there is room, unix ms; 0: it does not
}

// look takes in what the disk says and reports whether full has changed.
func (x *room) look(now int64, full bool) bool {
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

// CheckDiskSpace takes in whether the disk refuses writes, at the beginning of each tick. When that changes what Full
// says, the peers are told, and it reports true.
func (m *Member) CheckDiskSpace(now int64, refuses bool) (changed bool) {
	if changed = m.room.look(now, refuses); changed {
		m.stepAside(now, m.room.full)
	}
	return changed
}

// Full reports whether the machines may write nothing.
func (m *Member) Full() bool { return m.room.full }
