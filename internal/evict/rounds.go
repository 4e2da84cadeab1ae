package evict

import (
	"maps"
	"math"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// Times in ms.
const (
	retryAfter   = 20   // a round that has freed nothing
	roundTimeout = 250  // after which the next round starts without the answers
	surveyLasts  = 1000 // while it describes the keys well enough
	// silentAfter is how long nothing is evicted for want of an evictor's survey. It outlasts a failover, during which
	// the other evictors would otherwise lose keys that are in use.
	silentAfter = 2000
)

// keepAll is the Bytes of a quota that asks only for a survey. It leaves room for sums in any release.
const keepAll = math.MaxInt64 / 4

// rounds is a node's conversation with the evictors of its partitions. In a round, each evictor gets a quota, meets it,
// and answers with a survey of its remaining keys, on which the next round is based. So messages are sent in proportion
// to the bytes that are evicted, and a round does not ask again for what the previous one is still evicting.
type rounds struct {
	number     uint64
	startedAt  int64
	floor      int64 // of the last round that had all surveys; a new evictor needs it for its own
	progressed bool  // data was freed since, or the round asked only for surveys
	evictors   map[ring.NodeID]*partner

	own            Surveyed // see executors.go
	othersSilentAt int64    // when the wait for the other executors' surveys ends; 0: there is none
}

// partner is what is known about one evictor.
type partner struct {
	partitions []ring.Partition // that it answers for
	since      uint64           // the first round that named those

	tiers      []wire.Tier
	validUntil int64 // of tiers
	silentAt   int64 // when its oldest unanswered quota is too old; 0: it has answered
	awaited    bool  // the next round needs its answer to this one
}

// reset forgets the surveys, because the policy may have changed, and makes the next round due.
func (r *rounds) reset() { *r = rounds{number: r.number, progressed: true} }

func (r *rounds) due(now int64) bool {
	age := now - r.startedAt
	if age >= roundTimeout {
		return true
	}
	for _, e := range r.evictors { // order-free: any one decides
		if e.awaited {
			return false
		}
	}
	return r.progressed || age >= retryAfter
}

func (r *rounds) onSurvey(now int64, from ring.NodeID, s wire.Survey) {
	if e := r.evictors[from]; e != nil && s.Round >= e.since {
		e.tiers, e.validUntil, e.silentAt = s.Tiers, now+surveyLasts, 0
		e.awaited = e.awaited && s.Round != r.number
	}
}

// start returns the quotas that evict so many bytes from the holders. If it compares them and lacks a survey, the
// quotas only ask for surveys.
func (r *rounds) start(now int64, holders []holder, bytes int64, compares bool, s Share) map[ring.NodeID]wire.Quota {
	r.number++
	r.startedAt, r.progressed = now, false
	if !compares {
		r.evictors = nil
		return quotasOf(holders, inProportion(holders, bytes), wire.Quota{})
	}
	r.track(now, holders)
	surveyed, complete := r.surveyed(now, holders)
	shares := map[ring.NodeID]int64{}
	ready := complete
	if complete && s.Executors > 1 {
		surveyed, ready = r.withOthers(now, surveyed, s)
	}
	if ready {
		shares, r.floor = leastNeeded(surveyed, bytes)
		delete(shares, otherExecutors)
	}
	r.progressed = !complete
	for id, share := range shares { // order-free: each evictor changes by itself
		r.evictors[id].awaited = share > 0
	}
	return quotasOf(holders, shares, wire.Quota{Round: r.number, Floor: r.floor})
}

// track notes that each holder is about to be asked, and forgets all other evictors. A survey is void once its
// evictor answers for other partitions.
func (r *rounds) track(now int64, holders []holder) {
	if r.evictors == nil {
		r.evictors = map[ring.NodeID]*partner{}
	}
	maps.DeleteFunc(r.evictors, func(id ring.NodeID, e *partner) bool { // order-free: each is tested by itself
		return !slices.ContainsFunc(holders, func(h holder) bool {
			return h.evictor == id && slices.Equal(h.partitions, e.partitions)
		})
	})
	for _, h := range holders {
		if r.evictors[h.evictor] == nil {
			r.evictors[h.evictor] = &partner{partitions: h.partitions, since: r.number}
		}
		if e := r.evictors[h.evictor]; e.silentAt == 0 {
			e.silentAt = now + silentAfter
		}
	}
}

// surveyed returns the holders that have a valid survey, and awaits the others. complete is false if one of those may
// still answer.
func (r *rounds) surveyed(now int64, holders []holder) (list []holder, complete bool) {
	complete = true
	for _, h := range holders {
		e := r.evictors[h.evictor]
		valid := now < e.validUntil
		e.awaited = !valid && now < e.silentAt
		complete = complete && !e.awaited
		if valid {
			h.tiers = e.tiers
			list = append(list, h)
		}
	}
	return list, complete && len(list) > 0
}

// quotasOf completes a quota for each holder, given the bytes that each must evict.
func quotasOf(holders []holder, shares map[ring.NodeID]int64, q wire.Quota) map[ring.NodeID]wire.Quota {
	quotas := map[ring.NodeID]wire.Quota{}
	for _, h := range holders {
		q.Partitions, q.Bytes = h.partitions, keepAll
		if share := shares[h.evictor]; share > 0 {
			q.Bytes = max(0, h.bytes-share)
		}
		quotas[h.evictor] = q
	}
	return quotas
}
