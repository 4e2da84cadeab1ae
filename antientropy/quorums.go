package antientropy

// NoteQuorums tells the Syncer that R and W have changed. The Syncer keeps the lowest values that it has seen: a write
// that was acknowledged under a lower W is still on fewer owners, so a replica must hear from as many of them as before
// to be in sync.
func (m *Syncer) NoteQuorums(r, w int) { m.cfg.R, m.cfg.W = min(m.cfg.R, r), min(m.cfg.W, w) }
