package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Wait explains, from one node's view, why a partition has not reached its target owners.
type Wait struct {
	Partition ring.Partition `json:"Partition"`
	Why       WaitReason     `json:"Why"`
	For       ring.NodeID    `json:"For"` // the node that it waits for; 0: none in particular
}

// WaitReason is a reason to wait.
type WaitReason uint8

// The reasons, in the order in which a moving partition passes through them.
const (
	Queued    WaitReason = iota // other full syncs go first
	NoSource                    // no owner is reachable to sync from
	Copying                     // the full sync is running
	Lagging                     // the learner has all rows and is catching up on newer writes
	OtherMove                   // another position of the partition is changing hands
	CaughtUp                    // the learner is about to take its position
	Handover                    // the learner has its position and must sync from the previous holder
	Offered                     // the retired replica is deleted once the owners prove that they have everything
)

// Waits lists what this node's incoming and outgoing partitions are waiting for.
func (m *Mover) Waits(fullSyncer *FullSyncer) (list []Wait) {
	if m.ring == nil {
		return nil
	}
	for p, end := m.span.Partitions(m.ring.Q); p < end; p++ {
		rep := m.store.Replica(p)
		switch {
		case m.ring.Assigned(p, m.self) && rep != nil && rep.Learner != causal.NoLearner:
			list = append(list, m.learnerWait(p, rep, fullSyncer))
		case !m.ring.Assigned(p, m.self) && rep != nil:
			list = append(list, Wait{p, Offered, m.unproven(p)})
		}
	}
	return list
}

// learnerWait returns what a learner is waiting for.
func (m *Mover) learnerWait(p ring.Partition, rep *causal.Replica, fullSyncer *FullSyncer) Wait {
	if rep.Partial() {
		f := fullSyncer.find(p)
		switch {
		case f != nil && f.source != 0:
			return Wait{p, Copying, f.source}
		case !slices.ContainsFunc(m.ring.OwnersOf(p), m.up):
			return Wait{p, NoSource, m.ring.OwnersOf(p)[0]}
		}
		return Wait{p, Queued, 0}
	}
	if m.ring.Position(p, m.self) >= 0 {
		return Wait{p, Handover, m.syncer.Awaited(p)}
	}
	from := m.ring.DonorFor(p, m.self)
	if m.syncer.NearlyCaughtUp(p, from) {
		return Wait{p, CaughtUp, 0}
	}
	if x := m.syncer.Awaited(p); x != 0 {
		return Wait{p, Lagging, x}
	}
	return Wait{p, OtherMove, 0}
}

// unproven returns an owner that has not yet proved that it has all data of a retired replica. It prefers an
// unreachable one.
func (m *Mover) unproven(p ring.Partition) (id ring.NodeID) {
	for _, x := range m.ring.OwnersOf(p) {
		if m.up(x) && m.syncer.PeerClocks().Serves(p, x) && m.leaver.compared(p, x) {
			continue
		}
		if id == 0 || !m.up(x) {
			id = x
		}
	}
	return id
}
