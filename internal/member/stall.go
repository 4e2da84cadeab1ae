package member

// Times in ms.
const (
	stallAfter   = 1000 // that an fsync of few bytes may take
	stallLingers = 5000 // so that a disk whose fsyncs are all slow counts as stalled between them too
)

// slowestDisk is the number of bytes per ms that an fsync may write without counting as stalled.
const slowestDisk = 16 << 10

// FsyncStalls reports whether an fsync of the given size, which has been running for some ms, is overdue.
func FsyncStalls(running, bytes int64) bool { return running > stallAfter+bytes/slowestDisk }

// DiskStall tracks whether the disk has stopped finishing fsyncs. The member then hands over its strong databases.
type DiskStall struct {
	until int64 // 0: it is not stalled
}

// CheckFsync takes the progress of the running fsync, as for FsyncStalls, and reports whether that has changed
// DiskStall.Stalled.
func (m *Member) CheckFsync(now, running, bytes int64) (changed bool) {
	if changed = m.Disks.Stall.observe(now, running, bytes); changed {
		m.reportHealth(now)
	}
	return changed
}

func (s *DiskStall) observe(now, running, bytes int64) (changed bool) {
	was := s.Stalled()
	if FsyncStalls(running, bytes) {
		s.until = now + stallLingers
	} else if now >= s.until {
		s.until = 0
	}
	return s.Stalled() != was
}

// Stalled reports whether an fsync is overdue, or has recently been.
func (s *DiskStall) Stalled() bool { return s.until != 0 }
