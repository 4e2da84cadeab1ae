package member

import (
	"fmt"
	"slices"

	"shoal/ring"
)

// Level returns the feature level that a node announces: the configured one, unless its map, which may be nil, has a
// higher one.
func Level(configured ring.Level, m *ring.Map) ring.Level {
	if m == nil {
		return configured
	}
	return max(configured, m.Level())
}

// CheckLevel returns a Refusal if a node that announces the given level cannot be a member of m.
func CheckLevel(m *ring.Map, announced ring.Level) error {
	if need := m.Level(); announced < need {
		return Refusal(fmt.Sprintf("the cluster stores data at feature level %d, but this node supports only "+
			"level %d: run the same release as the members, without a lower --feature-level", need, announced))
	}
	return nil
}

// NextLevel returns the map that raises the cluster's feature level by one, if this member should propose it now. That
// requires a connection to every member that is not declared lost, on which it has announced that level.
func (m *Member) NextLevel(now int64) *ring.Map {
	r := m.maps.ring
	if r == nil || !m.cfg.Span.IsFirst() || m.Proposing() || m.Full() || !m.allSupport(r, r.Level()+1) {
		m.maps.raiseAt = 0
		return nil
	}
	if m.maps.raiseAt == 0 { // all members get here at about the same time, and one proposal is enough
		m.maps.raiseAt = now + int64(m.cfg.Random()%uint64(m.cfg.Moves.Every))
	}
	if now < m.maps.raiseAt {
		return nil
	}
	m.maps.raiseAt = 0
	return r.Raised(r.Level() + 1)
}

func (m *Member) allSupport(r *ring.Map, level ring.Level) bool {
	return m.cfg.Level >= level && !slices.ContainsFunc(r.Members, func(x ring.Member) bool {
		return x.ID != m.cfg.Self && x.State != ring.Lost && !m.Coord.Levels.Supports(x.ID, level)
	})
}
