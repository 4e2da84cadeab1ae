package strong

const (
	heartbeatEvery = 100 // ms, within one site
	quorumTicks    = 10  // heartbeats after which a leader without a majority steps down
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
func (t *electionTimer) expired(now int64, times *timing, longer tolerance) bool {
	return t.campaignAt == 0 && now-t.heardAt >= max(times.silence, longer.from(t.heardAt))
}

// start plans the first campaign.
func (t *electionTimer) start(at int64) { t.campaignAt, t.retry = max(at, 1), 0 }

func (t *electionTimer) due(now int64) bool { return t.campaignAt != 0 && now >= t.campaignAt }

// postpone plans the next campaign, after one of this replica or of another.
func (t *electionTimer) postpone(e *env, times *timing) {
	t.retry = max(t.retry, times.campaignRetry)
	t.campaignAt, t.retry = e.now+t.retry+e.jitter(t.retry), min(2*t.retry, times.campaignAtMost)
}
