package node

import (
	"runtime/debug"
	"time"

	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/loglimit"
	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Settings of repair, in ms, bytes and counts. Amounts are for one timer tick at full pace.
const (
	reapEvery, reapPartitions, reapRows = 500, 8, 256

	closeEvery, closeAfter, closeTimeout = 1000, 2000, 5000
	closeRows, closePartitions           = 500, 8
	closeActors                          = 16

	fillRetry, fillRepeat          = 1000, 2000
	fillsAtOnce, fillRows          = 8, 256
	fillBytes, fillTickRows        = 256 << 10, 512
	hintEvery, hintRetry           = 2000, 1500 // an acknowledged hint is on a disk within a second, as a rule
	hintTimeout, hintWindow        = 1000, 64
	hintTickRows, hintPassesAtOnce = 256, 8
	hintShare                      = 10 // percent of the disk
	damagedPause                   = 20_000
	hintLeast                      = 64 << 20 // bytes, where the disk's size is not known or small
)

// memberConfig is how this node's machines are set.
func (n *Node) memberConfig() member.Config {
	timeout, logPanic := n.opts.Timeout.Milliseconds(), new(loglimit.Limit)
	panicked := func(code types.Code, cause any) {
		n.server.Stats().Panics.Add(1)
		if _, due := logPanic.Due(time.Second); due {
			n.log.Error("a command panicked, and wrote nothing", "code", code, "panic", cause,
				"stack", string(debug.Stack()))
		}
	}
	return member.Config{
		Self: n.id.Node, R: n.opts.R, W: n.opts.W, Travel: wire.UsualTravel, Settle: movePause,
		Coord: coord.Config{
			Strict: n.opts.Strict, Timeout: timeout, Hedge: max(1, timeout/10),
			Silence: givenUpAfter.Milliseconds(),
			Lease:   n.opts.ReadLease.Milliseconds(), LeaseFrom: leaseFrom, LeaseKeys: leaseKeys,
			SiblingMax: n.opts.SiblingMax, MaxPending: maxPending, MaxRow: wire.MaxRow, Scripts: n.evaluator(),
			Lacks: n.opts.Lacks, Panicked: panicked,
		},
		Sync: antientropy.Config{
			Every: pullEvery.Milliseconds(), Retry: pullRetry.Milliseconds(), MaxEntries: 128, MaxBytes: 256 << 10,
			MaxAsked: 16, LargeRow: 16 << 10,
		},
		Compare: compareConfig(n.opts.CompareEvery),
		Handoff: handoff.HintConfig{
			Every: hintEvery, Retry: hintRetry, Timeout: hintTimeout, Window: hintWindow,
			TickRows: hintTickRows, MaxPasses: hintPassesAtOnce, MaxBytes: n.opts.hintRoom(n.world),
		},
		FullSync: handoff.FullSyncConfig{
			Retry: fillRetry, Repeat: fillRepeat, MaxSyncs: fillsAtOnce, MaxRows: fillRows, MaxBytes: fillBytes,
			TickRows: fillTickRows,
		},
		GC: antientropy.GCConfig{Every: reapEvery, Partitions: reapPartitions, Rows: reapRows},
		Close: antientropy.RetireConfig{
			Incarnation: n.store.Incarnation(), Every: closeEvery, After: closeAfter, Timeout: closeTimeout,
			Rows: closeRows, Partitions: closePartitions, Actors: closeActors,
		},
		Frames: member.FramesConfig{
			Bytes: frameBytes, Room: tcp.HeaderSize, Postpone: n.opts.Postpone > 0,
			// A frame is refused when its connection is gone, which OnDown says, or a large row is left to a later
			// pull.
			Emit: func(to ring.NodeID, frame []byte) {
				n.mu.frames++
				n.transport.Send(to, frame)
			},
		},
		Leave:      handoff.LeaveConfig{Every: leaveEvery, Grace: timeout, TickRows: leaveRows},
		Clock:      member.ClockConfig{Changed: n.clockJudged},
		Moves:      member.MovesConfig{Every: moveEvery, Drain: drainFor, Tell: tellEvery},
		SpaceAfter: roomAfter, AwayAfter: awayAfter,
		Acceptor: n.id.acceptor, Random: n.world.Random,
		Installed: n.installed, Expelled: n.leave,
		Unreadable: func(from ring.NodeID, err error) {
			n.log.Error("what a peer says of ring maps cannot be read", "peer", n.directory.nameOf(from), "err", err)
		},
		Failed: func(err error) {
			n.log.Error("this node cannot go on", "err", err)
			n.fail(err)
		},
	}
}

// compareDamaged compares at once a partition in which damaged rows were met: they, and rows that a damaged block
// hides, are taken back from the other owners. What stays damaged on the disk is met again and again, hence the pause.
func (n *Node) compareDamaged() {
	now := n.now()
	for _, p := range n.store.TakeCorrupt() {
		if last, ok := n.mu.compared[p]; ok && now-last < damagedPause {
			continue
		}
		n.mu.compared[p] = now
		n.log.Error("damaged rows were met: the partition is compared with its other owners", "partition", p)
		n.mu.Comparer.Repair(now, int(p))
	}
}

// hintRoom is how many bytes of hints this node keeps.
func (o *Options) hintRoom(world World) int64 {
	if o.HintBytes > 0 {
		return o.HintBytes
	}
	usage, err := world.FS.GetDiskUsage(o.Dir)
	if err != nil {
		return hintLeast
	}
	return max(hintLeast, int64(usage.TotalBytes/100*hintShare))
}

// ForgetLog trims the log of every replica to what its own clock has without a hole, as at its cap, for tests of
// repair.
func (n *Node) ForgetLog() {
	n.tick(func(int64) {
		for _, p := range n.store.Partitions() {
			var to causal.Vector
			for _, e := range n.store.Replica(p).Clock.Entries() {
				if e.Base > 0 {
					to = append(to, causal.Dot{Actor: e.Actor, Seq: e.Base})
				}
			}
			n.store.Trim(p, to)
		}
	})
}
