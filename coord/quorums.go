package coord

// SetQuorums changes R and W of a running machine.
//
// An operation under way finishes its current phase with the quorum that the phase began with, and its next phase uses
// the new one. Read leases rest on the old quorums, so the machine gives them up and asks for new ones, and it forgets
// which rows R owners were known to hold. Leases that it has granted to others still bind it.
func SetQuorums(m *Machine, r, w int) {
	m.cfg.R, m.cfg.W = r, w
	m.Leases.held.drops++
	if m.ring != nil {
		m.Leases.install()
	}
}

// SetReadQuorum changes R for the pages that begin from now on.
func (m *Lister) SetReadQuorum(r int) { m.cfg.R = r }
