package pubsub

import (
	"slices"

	"shoal/ring"
)

// start is the time in which a node that has started cannot tell the peers that are down from those that it has yet to
// connect to.
type start struct {
	missing  []ring.NodeID // the peers whose subscriptions have not arrived
	patience int64
	until    int64 // 0 before the first Tick
}

// Expect makes Starting true until all members' subscriptions have arrived, or for patience ms from the next Tick.
func (r *Relay) Expect(members []ring.NodeID, patience int64) {
	r.start = start{missing: slices.Clone(members), patience: patience}
}

// Starting reports whether this node may still be about to connect to a member. Messages between the two would be lost.
func (r *Relay) Starting() bool {
	r.start.missing = slices.DeleteFunc(r.start.missing, r.HasSubscriptionsOf)
	return len(r.start.missing) > 0
}

func (s *start) tick(now int64) {
	switch {
	case len(s.missing) == 0:
	case s.until == 0:
		s.until = now + s.patience
	case now >= s.until:
		s.missing = nil
	}
}
