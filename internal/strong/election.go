package strong

// Times of a group, in ms.
const (
	heartbeatEvery = 100
	silence        = 400 // after which a follower gives up on its leader, and a leader on a follower
	quorumTicks    = 10  // heartbeats after which a leader without a majority steps down

	campaignStagger = 40   // between the owners' first campaigns, so that they rarely split the vote
	campaignRetry   = 100  // doubles with each campaign in vain
	campaignAtMost  = 800  // that it doubles to
	unfitDelay      = 1000 // an unfit node campaigns only if no other wins, as when it has the longest log
)

// electionTimer decides when a replica that does not lead starts an election.
type electionTimer struct {
	heardAt    int64 // when the leader was last heard
	campaignAt int64 // 0: there is a leader
	retry      int64
	tickedAt   int64
}

func (t *electionTimer) heard(now int64) { *t = electionTimer{heardAt: now, tickedAt: now} }

// tick does not count a stall of this node as silence, because the leader's messages may be waiting to be read.
func (t *electionTimer) tick(now int64) {
	t.heardAt += max(0, now-t.tickedAt-heartbeatEvery)
	t.tickedAt = now
}

// expired reports whether the leader has just been silent for too long.
func (t *electionTimer) expired(now int64) bool { return t.campaignAt == 0 && now-t.heardAt >= silence }

// start plans the first campaign.
func (t *electionTimer) start(at int64) { t.campaignAt, t.retry = max(at, 1), campaignRetry }

func (t *electionTimer) due(now int64) bool { return t.campaignAt != 0 && now >= t.campaignAt }

// postpone plans the next campaign, after one of this replica or of another.
func (t *electionTimer) postpone(e *env) {
	t.retry = max(t.retry, campaignRetry)
	t.campaignAt, t.retry = e.now+t.retry+e.jitter(t.retry), min(2*t.retry, campaignAtMost)
}
