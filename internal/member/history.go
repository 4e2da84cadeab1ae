package member

import (
	"slices"

	"shoal/internal/wire"
)

// maxBoots bounds a History. A peer that was down for more boots than this cannot prove a rollback.
const maxBoots = 64

// History is a data directory's record of its own past. A directory that was restored from a copy or a snapshot lacks
// writes that it acknowledged, and cannot detect that itself. Its peers, however, remember a boot or a log position
// that its History does not have.
type History struct {
	// Boots lists the latest boots, oldest first, each with the log position at which it began. That is also where the
	// boot before it ended.
	Boots []wire.Progress `json:"boots"`
	// Since is the oldest boot that the list covers. 0 means that the list is complete.
	Since uint64 `json:"since"`
	// RolledBack is set once a peer has contradicted the history: the next boot must not trust its replicas.
	RolledBack bool `json:"rolled_back,omitempty"`
}

// Begin returns the history of a new boot. A boot that does not trust its replicas syncs them with the other owners
// before it relies on them, so whatever happened before it no longer matters.
func (h History) Begin(boot wire.Progress, trusted bool) History {
	if !trusted {
		return History{Boots: []wire.Progress{boot}, Since: boot.Boot}
	}
	h.Boots = append(slices.Clone(h.Boots), boot)
	if extra := len(h.Boots) - maxBoots; extra > 0 {
		h.Boots = h.Boots[extra:]
		h.Since = h.Boots[0].Boot
	}
	return h
}

// Contradicts reports whether a peer has seen this node at a point that the data directory never reached.
func (h History) Contradicts(seen wire.Progress) bool {
	if len(h.Boots) == 1 && h.Since != 0 { // this boot trusts nothing anyway, even if the clock was set back
		return false
	}
	i := slices.IndexFunc(h.Boots, func(b wire.Progress) bool { return b.Boot == seen.Boot })
	if i < 0 {
		return seen.Boot > h.Since
	}
	return i+1 < len(h.Boots) && seen.Position > h.Boots[i+1].Position
}
