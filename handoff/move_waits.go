package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Wait is why a partition does not have the owners yet that it is to have, as one node sees it.
type Wait struct {
	Partition ring.Partition `json:"Partition"`
	Why       Why            `json:"Why"`
	For       ring.NodeID    `json:"For"` // whom it waits for; 0: nobody in particular
}

// Why is a reason to wait.
type Why uint8

// The reasons, in the order in which a partition that moves meets them.
const (
	Queued     Why = iota // others are filled first
	Sourceless            // no owner that could fill it can be reached
	Filled                // its rows are coming
	Lagging               // it has all rows, and has to hear what was written since
	Crowded               // another place of the partition is changing hands
	Near                  // it takes its place next
	Handover              // it has its place, and has to hear what the old holder had
	Offered               // nobody needs this copy any more, once its owners have shown that they have everything
)

// Waits lists what this node's partitions wait for that are to come, or to go.
func (m *Mover) Waits(fills *FullSyncer) (list []Wait) {
	if m.ring == nil {
		return nil
	}
	for i := range m.ring.Q {
		p := ring.Partition(i)
		rep := m.store.Replica(p)
		switch {
		case m.ring.Concerns(p, m.self) && rep != nil && rep.Learner != causal.NoLearner:
			list = append(list, m.comes(p, rep, fills))
		case !m.ring.Concerns(p, m.self) && rep != nil:
			list = append(list, Wait{p, Offered, m.unproven(p)})
		}
	}
	return list
}

// comes says what a guest waits for.
func (m *Mover) comes(p ring.Partition, rep *causal.Replica, fills *FullSyncer) Wait {
	if rep.Partial() {
		f := fills.find(p)
		switch {
		case f != nil && f.source != 0:
			return Wait{p, Filled, f.source}
		case !slices.ContainsFunc(m.ring.OwnersOf(p), m.up):
			return Wait{p, Sourceless, m.ring.OwnersOf(p)[0]}
		}
		return Wait{p, Queued, 0}
	}
	if m.ring.Position(p, m.self) >= 0 {
		return Wait{p, Handover, m.puller.Awaited(p)}
	}
	from := m.ring.Gives(p, m.self)
	if m.puller.Near(p, from) {
		return Wait{p, Near, 0}
	}
	if x := m.puller.Awaited(p); x != 0 {
		return Wait{p, Lagging, x}
	}
	return Wait{p, Crowded, 0}
}

// unproven is an owner that has not shown yet that it has all that a former replica has. One that cannot be reached
// comes first.
func (m *Mover) unproven(p ring.Partition) (id ring.NodeID) {
	for _, x := range m.ring.OwnersOf(p) {
		if m.up(x) && m.puller.PeerClocks().Serves(p, x) && m.leaver.compared(p, x) {
			continue
		}
		if id == 0 || !m.up(x) {
			id = x
		}
	}
	return id
}
