package strongsim

import (
	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/member"
	"shoal/internal/runner"
	"shoal/internal/strong"
	"shoal/ring"
)

// quorum is R and W of the merging partitions. Each is capped at the number of owners.
const quorum = 2

// memberConfig returns the settings of a real node, scaled down to short runs with few keys.
func (n *node) memberConfig() member.Config {
	w, c := n.w, &n.w.config
	timeout := c.timeout / 2
	return member.Config{
		Self: n.id, R: w.config.quorum(), W: w.config.quorum(), Level: ring.LatestLevel,
		Settle: 500, Random: w.random.Uint64,
		Coord: coord.Config{
			Strict: c.strict, Timeout: timeout, Hedge: timeout / 10, Silence: 700, SiblingMax: 20, MaxPending: 100,
			Lease: c.lease, LeaseFrom: 1, LeaseKeys: 8,
			Config: runner.Config{PatchFrom: 32, Scripts: w.newScripts(true)},
		},
		Sync: antientropy.Config{Every: 2000, Retry: 500, MaxEntries: 32, MaxBytes: 1 << 16, MaxInFlight: 4},
		Compare: antientropy.CompareConfig{
			Every: 20_000, First: 10_000, Retry: 1000, Timeout: 2000, TickRows: 50, MaxKeys: 50, MaxBytes: 1 << 16,
			Batch: 8, MaxRepairs: 50,
		},
		Handoff: handoff.HintConfig{
			Every: 500, Retry: 500, Timeout: 800, Window: 4, TickRows: 8, MaxPasses: 2, MaxBytes: 1 << 20,
		},
		FullSync: handoff.FullSyncConfig{
			Retry: 300, Repeat: 1000, MaxSyncs: 4, MaxRows: 8, MaxBytes: 1 << 16, TickRows: 8,
		},
		GC: antientropy.GCConfig{Every: 500, Partitions: 4, Rows: 10},
		Retire: antientropy.RetireConfig{
			Incarnation: n.boot, Every: 1000, After: 2000, Timeout: 2000, Rows: 50, Partitions: 4, Actors: 16,
		},
		Leave:      handoff.LeaveConfig{Every: 200, Grace: timeout, TickRows: 50},
		Moves:      member.MovesConfig{Every: 100, Drain: 20, Announce: 50},
		SpaceAfter: c.spaceAfter, AwayAfter: 300,

		Strong:      strong.Config{Timeout: c.timeout, Limits: c.limits, Copy: n.disk.copied, Notify: n.notice},
		StrongStore: n.disk,

		Frames:    member.FramesConfig{Bytes: c.frameBytes, Postpone: c.postpone > 0, Emit: n.send},
		Clock:     member.ClockConfig{Changed: n.clockJudged},
		Installed: n.installed,
		Removed:   func(*ring.Map) { n.removed = true }, // the tick then stops the process
		Malformed: func(from ring.NodeID, err error) { fail("node %d sends a malformed ring map: %v", from, err) },
		Failed:    func(err error) { fail("node %d fails: %v", n.id, err) },
	}
}

func (n *node) clockJudged(skewed bool, disagreeing, live int) {
	n.w.log("node %d judges its clock: skewed is %v, and %d of %d nodes disagree", n.id, skewed, disagreeing, live)
	if skewed {
		n.w.coverage["skewed clocks"]++
	}
}

func (n *node) installed(_, m *ring.Map) {
	n.w.log("node %d installs map %d", n.id, m.Epoch)
	n.w.observe(n)
}
