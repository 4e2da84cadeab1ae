package types

import "slices"

// A stream's head and its groups gain a mark with each restart of a node that adds entries. The marks only serve to
// find entries that arrive late, and no entry of a sealed actor (causal.Vector.Horizon) is still to arrive. So once
// every group has got those that are below its last delivered ID, the head folds their marks into one. The groups then
// go by that ID for the folded entries, as in Redis, and drop their marks too.
//
// The folded mark has the horizon for its actor ID, the highest ID of those actors, and the sum of their entries.

// foldedMarks is the number of marks that are worth folding.
const foldedMarks = 4

// isFolded reports whether the folded mark stands for an actor's entry or mark with an ID. The ID matters after a
// RENAME to another partition, where that actor may not be sealed.
func (h *past) isFolded(actorID uint64, id streamID) bool {
	return actorID < h.folded.actorID && id.compare(h.folded.id) <= 0
}

// joinFolded merges another head's folded mark.
func (h *past) joinFolded(m mark) {
	switch {
	case m.actorID > h.folded.actorID:
		h.folded.actorID, h.folded.n = m.actorID, m.n
	case m.actorID == h.folded.actorID:
		h.folded.n = max(h.folded.n, m.n)
	}
	h.folded.id = h.folded.id.max(m.id) // a head that came from another key may have a lower horizon and a higher ID
}

// dropFolded removes the marks that the folded mark stands for.
func (h *past) dropFolded() {
	if h.folded.actorID != 0 {
		h.actors = slices.DeleteFunc(h.actors, func(m mark) bool { return h.isFolded(m.actorID, m.id) })
	}
}

// fold folds the marks below the call's horizon, if that is due and no group needs them.
func (s *stream) fold() {
	horizon := uint64(s.call.Horizon)
	end, _ := s.actors.search(horizon)
	sealed := s.actors[:end]
	if len(sealed) < foldedMarks || horizon <= s.folded.actorID || s.triedLately() {
		return
	}
	first, hasEntries := s.edge(false)
	needs := func(g *group) bool { // only the marks show whether concurrent cursors have counted the same entries
		return len(g.cursors) > 1 || hasEntries && g.mayLackLate(sealed, first.id)
	}
	if slices.ContainsFunc(s.groups(), needs) {
		return
	}
	s.folded.actorID = horizon
	for _, m := range sealed {
		s.folded.id, s.folded.n = s.folded.id.max(m.id), s.folded.n+m.n
	}
	s.dropFolded()
}

// triedLately reports whether the head of a large stream was written in the current second. An attempt to fold reads
// all groups, and one group may prevent it for good.
func (s *stream) triedLately() bool {
	if !s.large {
		return false
	}
	return slices.ContainsFunc(s.heads, func(name []byte) bool {
		head := s.big.Elements.MergedAt(name)
		return int64(head.HLC()>>16)/1000 == s.call.Wall()/1000
	})
}

// mayLackLate reports whether the actors of some marks of the head may have an undelivered entry below the group's last
// delivered ID. first is the ID of the stream's first entry.
func (g *group) mayLackLate(actors marks, first streamID) bool {
	below, _ := g.last.previous()
	return slices.ContainsFunc(actors, func(m mark) bool {
		m.id = m.id.min(below)
		return m.id.compare(first) >= 0 && m.id.compare(g.deliveredOf(m.actorID)) > 0
	})
}

// unfolded returns a group's marks without those of actors whose entries are all folded, except from an ID on.
func (s *stream) unfolded(given marks, from streamID) marks {
	if s.folded.actorID == 0 {
		return given
	}
	return slices.DeleteFunc(slices.Clone(given), func(m mark) bool {
		_, listed := s.actors.search(m.actorID)
		return m.actorID < s.folded.actorID && !listed && m.id.compare(from) < 0
	})
}

// progress returns a cursor's marks for a comparison with another's, given the last delivered IDs of both. One mark
// stands for the folded entries below the higher of those.
func (s *stream) progress(given marks, last, other streamID) marks {
	if s.folded.actorID == 0 {
		return given
	}
	given = s.unfolded(given, last.max(other))
	given.raise(mark{id: last.min(s.folded.id)})
	return given
}
