package member

import (
	"shoal/antientropy"
	"shoal/coord"
)

// SetQuorums changes R and W of a running member.
func (m *Member) SetQuorums(r, w int) {
	m.Disks.w = w
	coord.SetQuorums(m.Coord, r, w)
	antientropy.NoteQuorums(m.Syncer, r, w)
}
