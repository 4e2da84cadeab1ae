package strong

import (
	"slices"

	"shoal/ring"
)

// timing holds the times of a group that depend on the distance between its replicas, in ms.
type timing struct {
	heartbeatEvery int64
	silence        int64 // after which a follower gives up on its leader, and a leader on a follower

	campaignStagger int64 // between the owners' first campaigns, so that they rarely split the vote
	campaignRetry   int64 // doubles with each campaign in vain
	campaignAtMost  int64 // that it doubles to
	unfitDelay      int64 // an unfit node campaigns only if no other wins, as when it has the longest log

	handOverWithin   int64
	resendChunkAfter int64
	leastTimeout     int64 // of a request, so that it outlasts an election
}

var (
	nearTiming = timing{
		heartbeatEvery: heartbeatEvery, silence: 400,
		campaignStagger: 40, campaignRetry: 100, campaignAtMost: 800, unfitDelay: 1000,
		handOverWithin: 500, resendChunkAfter: 250,
	}
	// farTiming allows for a round trip of 300 ms, and for a segment that TCP must repeat.
	farTiming = timing{
		heartbeatEvery: 150, silence: 1500,
		campaignStagger: 300, campaignRetry: 600, campaignAtMost: 2400, unfitDelay: 3000,
		handOverWithin: 1500, resendChunkAfter: 1500, leastTimeout: 5000,
	}
)

func (e *env) times(db int) *timing {
	if e.spread.Has(db) {
		return &farTiming
	}
	return &nearTiming
}

// timeout returns the time from a request's arrival to its deadline.
func (e *env) timeout(db int) int64 { return max(e.cfg.Timeout, e.times(db).leastTimeout) }

// chooseTiming notes whether the group spans sites.
func (g *group) chooseTiming() {
	g.spread &^= ring.OneDatabase(g.disk.db)
	if g.hasSites && g.spansSites() {
		g.spread |= ring.OneDatabase(g.disk.db)
	}
}

// spansSites also counts the replicas that are yet to be removed.
func (g *group) spansSites() bool {
	owners := g.owners(g.disk.db)
	if len(owners) == 0 {
		return false
	}
	far := func(id ring.NodeID) bool { return g.ring.Knows(id) && !g.ring.Near(id, owners[0]) }
	return slices.ContainsFunc(owners, far) ||
		slices.ContainsFunc(g.disk.state.members, func(m member) bool { return far(m.node) })
}

// trailEvery is the interval of a trail, in ms. It exceeds a round trip between sites.
const trailEvery = 500

// trail remembers what a growing index was one to two intervals ago.
type trail struct {
	older, newer uint64 // 0: not known yet
	nextAt       int64
}

func (t *trail) note(now int64, index uint64) {
	if now >= t.nextAt {
		*t = trail{older: t.newer, newer: index, nextAt: now + trailEvery}
	}
}
