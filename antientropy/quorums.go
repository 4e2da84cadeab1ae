package antientropy

import "shoal/ring"

// NoteQuorums tells the Syncer that R and W have changed. The Syncer keeps the lowest values that it has seen: a write
// that was acknowledged under a lower W is still on fewer owners, so a replica must hear from as many of them as before
// to be in sync.
func (m *Syncer) NoteQuorums(r, w ring.Quorum) { m.cfg.R, m.cfg.W = m.cfg.R.Lower(r), m.cfg.W.Lower(w) }
