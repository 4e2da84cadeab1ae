package node

import (
	"log/slog"
	"runtime/debug"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/loglimit"
	"shoal/internal/member"
	"shoal/internal/runner"
	"shoal/internal/strong"
	"shoal/internal/transport/tcp"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// Settings of the state machines. Times are in ms. Row counts are per timer tick, when repair is not rate-limited.
const (
	syncEntries = 128 // log entries in one answer of an incremental sync

	gcEvery, gcPartitions, gcRows = 500, 8, 256

	retireEvery, retireAfter, retireTimeout = 1000, 2000, 5000
	retireRows, retirePartitions            = 500, 8
	retireActors                            = 16

	sealEvery, sealTimeout, sealAge = 1000, 5000, 10_000
	sealPartitions, sealSurveys     = 8, 8
	sealActors, sealRenewEvery      = 8, 20
	sealPatience                    = 30_000

	fullSyncRetry, fullSyncRepeat   = 1000, 2000
	fullSyncsAtOnce, fullSyncRows   = 8, 256
	fullSyncBytes, fullSyncTickRows = 256 << 10, 1024

	hintEvery, hintRetry           = 2000, 1500 // an acknowledged hint normally reaches the disk within a second
	hintTimeout, hintWindow        = 1000, 64
	hintTickRows, hintPassesAtOnce = 256, 8
	hintDiskPercent                = 10
	minHintBytes                   = 64 << 20 // if the disk is small or its size unknown

	compareRows       = 500 // about half a millisecond under the lock
	compareKeys       = 4096
	compareBytes      = 256 << 10
	compareBatch      = 256
	compareMaxRepairs = 16384 // keys of a partition per comparison

	moveEvery      = 500  // between two proposals of a node, plus up to as much jitter
	moveStartDelay = 2000 // for a node that has just started to find the others
	leaveEvery     = 1000 // between two checks of what the owners lack of a retired replica
	leaveRows      = 512
	drainFor       = 3000 // a leaving node without data stays this long, or twice that while it has operations
	leaveNotice    = 6000 // and it stays this long after it has turned unready: two probes of the chart, and a margin
	dismissFor     = 3000 // and then it waits at most this long for its clients' running commands
	announceLeave  = 500  // between two messages of a leaving node to those that stay
	awayAfter      = 5000 // long enough that a node which has just joined or is restarting is not away
	diskSpaceAfter = 3000 // a full disk must have had free space for this long before it takes writes
)

// memberConfig returns the settings of the state machines, without the callbacks that need the executor.
func memberConfig(e env, span ring.Span, incarnation causal.Actor, nameOf func(ring.NodeID) string) member.Config {
	o := e.opts
	timeout, compareEvery := o.Timeout.Milliseconds(), max(0, o.CompareEvery.Milliseconds())
	return withLoweredThresholds(member.Config{
		Self: e.self.ID, R: o.R, W: o.W, Travel: wire.UsualTravel, Settle: moveStartDelay, Level: o.FeatureLevel,
		Coord: coord.Config{
			Strict: o.Strict, Timeout: timeout, Hedge: max(1, timeout/10),
			Silence: assumedDownAfter.Milliseconds(),
			Lease:   o.ReadLease.Milliseconds(), LeaseFrom: leaseFrom, LeaseKeys: leaseKeys,
			SiblingMax: o.SiblingMax, MaxPending: maxPending, Lacks: o.Lacks, OfferBytes: offerBytes,
			Config: runner.Config{MaxRow: wire.MaxRow},
		},
		Sync: antientropy.Config{
			Every: syncEvery.Milliseconds(), Retry: syncRetry.Milliseconds(),
			MaxEntries: syncEntries, MaxBytes: 256 << 10,
			MaxInFlight: 16, LargeRow: 16 << 10,
		},
		Compare: antientropy.CompareConfig{
			// The first comparison comes early, so that a node which is restarted often still compares.
			Every: compareEvery, First: compareEvery / 24, Retry: 10_000, Timeout: 60_000, TickRows: compareRows,
			MaxKeys: compareKeys, MaxBytes: compareBytes, Batch: compareBatch, MaxRepairs: compareMaxRepairs,
		},
		Handoff: handoff.HintConfig{
			Every: hintEvery, Retry: hintRetry, Timeout: hintTimeout, Window: hintWindow,
			TickRows: hintTickRows, MaxPasses: hintPassesAtOnce, MaxBytes: o.hintLimit(e.world.FS) / int64(span.Of()),
		},
		FullSync: handoff.FullSyncConfig{
			Retry: fullSyncRetry, Repeat: fullSyncRepeat, MaxSyncs: max(1, fullSyncsAtOnce/span.Of()),
			MaxRows: fullSyncRows, MaxBytes: fullSyncBytes, TickRows: fullSyncTickRows,
		},
		GC: antientropy.GCConfig{Every: gcEvery, Partitions: gcPartitions, Rows: gcRows},
		Retire: antientropy.RetireConfig{
			Incarnation: incarnation, Every: retireEvery, After: retireAfter, Timeout: retireTimeout,
			Rows: retireRows, Partitions: retirePartitions, Actors: retireActors,
		},
		Seal: antientropy.SealConfig{
			Every: sealEvery, Partitions: sealPartitions, Surveys: sealSurveys, Timeout: sealTimeout,
			RenewEvery: sealRenewEvery, Patience: sealPatience, Actors: sealActors, Age: max(sealAge, 2*timeout),
		},
		Strong: strong.Config{
			Timeout: strongTimeouts * timeout, Copy: e.copied.forStrong(), Notify: strongLogger(e.log, nameOf),
			StableLeader: o.Sentinel.Port != 0,
		},
		Frames: member.FramesConfig{Bytes: frameBytes, Headroom: tcp.HeaderSize, Postpone: o.Postpone > 0},
		Leave:  handoff.LeaveConfig{Every: leaveEvery, Grace: timeout, TickRows: leaveRows},
		Moves: member.MovesConfig{
			Every: moveEvery, Drain: drainFor, Notice: leaveNotice, Dismiss: dismissFor, Announce: announceLeave,
		},
		SpaceAfter: diskSpaceAfter, AwayAfter: awayAfter, Random: e.world.Random,
		Malformed: func(from ring.NodeID, err error) {
			e.log.Error("a peer sent a malformed message about the ring map", "peer", nameOf(from), "err", err)
		},
		Failed: func(err error) {
			e.log.Error("cannot apply the ring map; stopping", "err", err)
			e.tasks.Fail(err)
		},
	})
}

func clockLogger(log *slog.Logger) func(off bool, far, live int) {
	return func(off bool, far, live int) {
		if !off {
			log.Info("this machine's clock agrees with the other members' again")
			return
		}
		log.Error("this machine's clock differs from most members' by more than 500 ms; other nodes coordinate until "+
			"it is corrected", "disagreeing", far, "live", live)
	}
}

// panicLogger counts the commands that panic, and logs at most one per second.
func panicLogger(log *slog.Logger, counters *resp.Stats) func(types.Code, any) {
	var limit loglimit.Limit
	return func(code types.Code, cause any) {
		counters.Panics.Add(1)
		if _, due := limit.Due(time.Second); due {
			log.Error("a command panicked and wrote nothing", "code", code, "panic", cause,
				"stack", string(debug.Stack()))
		}
	}
}

// hintLimit returns how many bytes of hints the node stores.
func (o *Options) hintLimit(disk vfs.FS) int64 {
	if o.HintBytes > 0 {
		return o.HintBytes
	}
	usage, err := disk.GetDiskUsage(o.Dir)
	if err != nil {
		return minHintBytes
	}
	return max(minHintBytes, int64(usage.TotalBytes/100*hintDiskPercent))
}

// strongTimeouts is how many Timeouts an operation on a strong database may take, so that it outlasts an election.
const strongTimeouts = 2

// strongLogger logs the events of strong databases.
func strongLogger(log *slog.Logger, nameOf func(ring.NodeID) string) func(strong.Notice) {
	return func(n strong.Notice) {
		log := log.With("database", n.DB)
		if n.Node != 0 {
			log = log.With("peer", nameOf(n.Node))
		}
		if n.Key != "" {
			log = log.With("key", n.Key)
		}
		if n.Warning {
			log.Warn("strong database: " + n.Text)
		} else {
			log.Info("strong database: " + n.Text)
		}
	}
}
