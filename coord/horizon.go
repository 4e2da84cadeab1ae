package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// SealWith sets the function that returns the horizon which writes to a partition may give their rows, or 0. See
// antientropy.Sealer.Settled.
func (e *Evaluator) SealWith(settled func(ring.Partition) causal.Actor) { e.settled = settled }

// horizons returns types.Snapshot.Sealed and Horizon for a replica. An actor that is sealed itself, and has yet to be
// replaced, uses neither: they would cover its own next write.
func (e *Evaluator) horizons(p ring.Partition, rep *causal.Replica) (sealed, settled causal.Actor) {
	sealed = rep.Clock.Horizon()
	if sealed == 0 || rep.ActorID < sealed || e.settled == nil {
		return 0, 0
	}
	return sealed, min(sealed, e.settled(p))
}

// seal shortens the vector of a row that was written on top of the replica's current one.
func (e *Evaluator) seal(p ring.Partition, rep *causal.Replica, row *causal.Row) {
	if _, horizon := e.horizons(p, rep); horizon != 0 {
		row.Vector = row.Vector.Sealed(horizon)
	}
}

// Writing reports whether an operation in a partition has written or has begun a long script, and has not ended. It
// ignores briefs, which have no further attempt unless a copy fails.
func (m *Machine) Writing(part ring.Partition) bool {
	for p := m.ops.oldest; p != nil; p = p.newer {
		if p.op.Partition == part && (p.wrote() || p.origin.long.runs > 0) {
			return true
		}
	}
	return false
}

// ProposesAsEndedActor reports whether a partition has an open proposal from before its replica took a new actor ID.
// The dots of that proposal are in no clock, but may still be acknowledged.
func (m *Machine) ProposesAsEndedActor(part ring.Partition) bool {
	rep := m.replicaOf(part)
	return rep != nil && slices.ContainsFunc(m.proposals.byPartition[part], func(x *proposal) bool {
		return x.dots[0].Actor != rep.ActorID
	})
}
