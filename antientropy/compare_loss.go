package antientropy

// A replica that has lost one row may have lost others, which a sync would not bring. So its syncs from an owner do
// not count as complete until a whole comparison with that owner has found nothing to restore. Leases, backups and
// imports wait for complete syncs, so that comparison follows soon, and is repeated until it succeeds.

// noteLoss records that the active exchange has restored a lost row.
func (m *Comparer) noteLoss(now int64) {
	if m.active.lostRows {
		return
	}
	m.active.lostRows = true
	for i := range m.pairs {
		if of := &m.pairs[i]; of.partition == m.active.partition && !of.retired {
			m.setLostRows(of, true)
			of.due = min(of.due, now+m.cfg.Retry)
			m.wake = min(m.wake, of.due)
		}
	}
}

func (m *Comparer) setLostRows(of *pair, lost bool) {
	of.lostRows = lost
	if m.SetLostRows != nil {
		m.SetLostRows(of.partition, of.peer, lost)
	}
}
