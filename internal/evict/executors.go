package evict

import (
	"math"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// Each executor of a node has a Budget for the node's whole limit. It treats the other executors as one more holder,
// to which it sends no quota. All divide the same excess by the same surveys, and each evicts only its own part.

// otherExecutors is the evictor of that holder.
const otherExecutors ring.NodeID = math.MaxUint64

// Share is what an executor knows of the others. The zero value is a node with one executor.
type Share struct {
	Executors int
	Others    int64 // bytes of those whose State is Evicts
	// Surveys returns their last surveys. It is called once in each round.
	Surveys func() []Surveyed
}

// Surveyed is the surveys of one executor's evictors, joined. It is never modified.
type Surveyed struct {
	tiers      []wire.Tier
	validUntil int64
}

// Surveyed returns this executor's surveys, for the others.
func (b *Budget) Surveyed() Surveyed { return b.rounds.own }

// holder returns the other executors as a holder. surveyed is false if one of them has no valid survey.
func (s Share) holder(now int64) (h holder, surveyed bool) {
	h = holder{evictor: otherExecutors, bytes: s.Others}
	list := s.Surveys()
	for _, x := range list {
		h.tiers = append(h.tiers, x.tiers...)
	}
	return h, !slices.ContainsFunc(list, func(x Surveyed) bool { return now >= x.validUntil })
}

// withOthers notes the holders' surveys for the other executors, and adds those executors. ready is false while their
// surveys are awaited. After silentAfter, the holders evict in their place.
func (r *rounds) withOthers(now int64, holders []holder, s Share) (all []holder, ready bool) {
	if now >= r.own.validUntil { // the node has been below its limit, and the others had no reason to survey
		r.othersSilentAt = 0
	}
	r.own = Surveyed{validUntil: now + surveyLasts}
	for _, h := range holders {
		r.own.tiers = append(r.own.tiers, h.tiers...)
	}
	if s.Others == 0 {
		return holders, true
	}
	others, surveyed := s.holder(now)
	if surveyed {
		r.othersSilentAt = 0
		return append(holders, others), true
	}
	if r.othersSilentAt == 0 {
		r.othersSilentAt = now + silentAfter
	}
	return holders, now >= r.othersSilentAt
}
