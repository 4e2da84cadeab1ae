package member

// SetQuorums changes R and W of a running member.
func (m *Member) SetQuorums(r, w int) {
	m.Disks.w = w
	m.Coord.SetQuorums(r, w)
	m.Syncer.NoteQuorums(r, w)
}
