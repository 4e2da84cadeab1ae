package executor

import (
	"cmp"
	"slices"

	"shoal/internal/discovery"
	"shoal/internal/strong"
)

// Refuse fails all further operations, for the given reason.
func (s *Set) Refuse(reason string) {
	for _, x := range s.all {
		x.tick(func(int64) { x.service.refusal = reason })
	}
}

// RefuseAt is Refuse, if the ring map still has the given epoch. It reports whether it has.
func (s *Set) RefuseAt(epoch uint64, reason string) (refused bool) {
	inOneTick(s.all, func() {
		refused = !slices.ContainsFunc(s.all, func(x *Executor) bool { return x.member.Map().Epoch != epoch })
		for i := 0; refused && i < len(s.all); i++ {
			s.all[i].service.refusal = reason
		}
	})
	return refused
}

// Resolve counts what the stores hold, and decides on that what a conflict with another cluster requires. If refusals
// has a reason for that action, it refuses operations in the same tick, so that no client can write in between.
func (s *Set) Resolve(c discovery.Conflict, refusals map[discovery.Action]string) (r Resolution) {
	inOneTick(s.all, func() {
		for _, x := range s.all {
			x.endTick() // runs the writes that wait to be combined, which would otherwise follow the count
			x.addContents(&r.Held)
		}
		r.Action, r.WasServing = c.Resolve(r.Held), s.first().service.refusal == ""
		for _, x := range s.all {
			x.service.refusal = cmp.Or(refusals[r.Action], x.service.refusal)
		}
	})
	return r
}

// inOneTick calls f during a tick of each executor. Nothing else holds the locks of two.
func inOneTick(all []*Executor, f func()) {
	if len(all) == 0 {
		f()
		return
	}
	all[0].tick(func(int64) { inOneTick(all[1:], f) })
}

// Resolution is the outcome of Set.Resolve.
type Resolution struct {
	Action     discovery.Action
	Held       discovery.Contents
	WasServing bool // the node did not refuse operations before
}

// addContents counts everything that erasing the store would lose. The lock is held.
func (x *Executor) addContents(held *discovery.Contents) {
	hints, _ := x.store.HintStats()
	held.Tombstones += x.store.Stats().Tombstones
	held.Hints += int64(hints)
	m, now := x.member.Map(), x.clock.Wall()
	for _, p := range x.store.Partitions() {
		if m == nil || !strong.IsLog(m.Q, p) {
			held.Keys += x.store.Count(p, now)
		}
	}
}
