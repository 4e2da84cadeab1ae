package member

import (
	"slices"

	"shoal/ring"
)

// A node with several executors has one Member for each span. They share no state, and each adopts ring maps by itself,
// so they may hold different ones for a while. To a partition, that is no different from a node that lags.
//
// Only the first takes part in the agreement. The others pass their proposals to it, and it takes the steps that speak
// for the whole node once their Standings allow that.

// Standing is what a member can vouch for under one ring map.
type Standing struct {
	Epoch uint64
	// Empty says that the node is leaving, and that the member has no retired replica, hint or strong replica.
	Empty bool
	// HandedOver is the round of a move of the home site for which the member has done its part, or 0.
	HandedOver uint64
}

// Standing returns the member's part of the conditions for the whole node. hasHints is as for NextMove.
func (m *Member) Standing(hasHints func() bool) Standing {
	r := m.maps.ring
	if r == nil {
		return Standing{}
	}
	own, _ := r.Member(m.cfg.Self)
	return Standing{
		Epoch:      r.Epoch,
		Empty:      own.State == ring.Leaving && len(m.Leaver.RetiredReplicas()) == 0 && !m.holdsMore(hasHints),
		HandedOver: m.HomeMover.Delivered(m.Coord.StillDecides),
	}
}

func (m *Member) holdsMore(hasHints func() bool) bool {
	return hasHints() || m.Strong != nil && m.Strong.HoldsReplicas()
}

// speaksForNode reports whether this is the first member, and all others have its map and meet a condition.
func (m *Member) speaksForNode(meets func(Standing) bool) bool {
	if m.cfg.Span == (ring.Span{}) {
		return true
	}
	fails := func(s Standing) bool { return s.Epoch != m.maps.ring.Epoch || !meets(s) }
	return m.cfg.Span.IsFirst() && !slices.ContainsFunc(m.cfg.Siblings(), fails)
}

// Span returns the part of the ring that the member serves.
func (m *Member) Span() ring.Span { return m.cfg.Span }
