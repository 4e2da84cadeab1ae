package coord

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// local is what all parts of a Machine know: the node's settings, its rows, the ring map and the time.
type local struct {
	cfg   Config
	store Store
	ring  *ring.Map
	whole func(ring.Partition) bool // see New
	now   int64                     // of the step under way
	drift int64                     // see Machine.Drift
	Stats Stats
}

// wall is what the wall clock shows at now.
func (l *local) wall(now int64) int64 { return now + l.drift }

// replicaOf is the replica of a partition that the ring map gives to this node, nil when it is none of its business or
// is being filled: then it answers nothing and takes nothing.
func (l *local) replicaOf(p ring.Partition) *causal.Replica {
	if l.ring == nil || int(p) >= l.ring.Q || l.ring.Position(p, l.cfg.Self) < 0 {
		return nil
	}
	if rep := l.store.Replica(p); rep != nil && !rep.Syncing {
		return rep
	}
	return nil
}

// unreadable answers an operation whose row is damaged here. A write that was based on a lost row would claim to have
// seen dots of its own life that it no longer holds: so nothing is written, and whoever takes the row back from another
// owner begins a new life first. Each refusal beginning one would cost an fsync, the pulls under way, and an actor in
// the vectors of other rows.
func (l *local) unreadable(err error) wire.Result {
	l.Stats.Unreadable++
	return wire.Result{
		Status: wire.Failed, Err: "this node's copy of the key is damaged and was not used: " + err.Error(),
	}
}
