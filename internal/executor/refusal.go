package executor

import (
	"cmp"

	"shoal/internal/discovery"
	"shoal/internal/strong"
)

// Refuse fails all further operations, for the given reason.
func (x *Executor) Refuse(reason string) {
	x.tick(func(int64) { x.service.refusal = reason })
}

// RefuseAt is Refuse, if the ring map still has the given epoch. It reports whether it has.
func (x *Executor) RefuseAt(epoch uint64, reason string) (refused bool) {
	x.tick(func(int64) {
		refused = x.member.Map().Epoch == epoch
		if refused {
			x.service.refusal = reason
		}
	})
	return refused
}

// Resolve counts what the store holds, and decides on that what a conflict with another cluster requires. If refusals
// has a reason for that action, it refuses operations in the same tick, so that no client can write in between.
func (x *Executor) Resolve(c discovery.Conflict, refusals map[discovery.Action]string) (r Resolution) {
	x.tick(func(int64) {
		x.endTick() // runs the writes that wait to be combined, which would otherwise follow the count
		r.Held, r.WasServing = x.contents(), x.service.refusal == ""
		r.Action = c.Resolve(r.Held)
		x.service.refusal = cmp.Or(refusals[r.Action], x.service.refusal)
	})
	return r
}

// Resolution is the outcome of Executor.Resolve.
type Resolution struct {
	Action     discovery.Action
	Held       discovery.Contents
	WasServing bool // the node did not refuse operations before
}

// contents counts everything that erasing the store would lose. The lock is held.
func (x *Executor) contents() discovery.Contents {
	hints, _ := x.store.HintStats()
	held := discovery.Contents{Tombstones: x.store.Stats().Tombstones, Hints: int64(hints)}
	m, now := x.member.Map(), x.clock.Wall()
	for _, p := range x.store.Partitions() {
		if m == nil || !strong.IsLog(m.Q, p) {
			held.Keys += x.store.Count(p, now)
		}
	}
	return held
}
