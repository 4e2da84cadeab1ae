package sim

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// This file holds the planted bugs that change messages between nodes.

// mangleOut changes the messages that a node sends, if a bug is planted.
func (n *node) mangleOut(peer int, msgs []wire.Message) []wire.Message {
	switch {
	case bug(ContextExtended):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgWrite && msg.ID != 0 {
				n.asked[question{peer, msg.ID}] = msg.Ref()
			}
		}
	case bug(WriteSkipsQuorumRead):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgRead && n.opOf(msg.Key).code.Write() {
				n.asked[question{peer, msg.ID}] = msg.Ref()
			}
		}
	case bug(WatchedKeysNotRechecked):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgReadAll && len(n.opOf(msg.Rows[0].Key).facts) > 0 {
				n.asked[question{peer, msg.ID}] = msg.Ref()
			}
		}
	case bug(GapsIgnored):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgReadAll {
				n.asked[question{peer, msg.ID}] = msg.Ref()
			}
		}
	case bug(VoteOnMergedRow):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgWrite && msg.Has(wire.FlagConditional) {
				msg.Row, _ = n.disk.Row(msg.Ref())
			}
		}
	case bug(LeaseHolderNotTold):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgLeased {
				msg.ActorID = 0
			}
		}
	case bug(LeaseEndsWithMap), bug(LeaseNotHonored): // see forgets
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgLease {
				msg.ID = min(msg.ID, uint64(n.uptime()))
			}
		}
	case bug(LoneVersion):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgWrite {
				msg.Row = n.lone(msg.Row)
			}
		}
	case bug(IncompleteClockAdopted):
		for i := range msgs {
			msg := &msgs[i]
			if r := n.disk.live[msg.Partition]; msg.Kind == wire.MsgSynced && !msg.Has(wire.FlagComplete) && r != nil {
				clock := r.Clock.Clone()
				msg.Clock, msg.Flags = &clock, msg.Flags|wire.FlagComplete
			}
		}
	case bug(SyncAnswersFixed):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgSynced && len(msg.Entries) > n.w.cfg.entries {
				msg.Entries, msg.Clock, msg.Flags = msg.Entries[:n.w.cfg.entries], nil, msg.Flags&^wire.FlagComplete
				msg.Rows = slices.DeleteFunc(msg.Rows, func(r wire.KeyRow) bool {
					named := func(e wire.LogEntry) bool { return slices.Equal(e.Key, r.Key) }
					return !slices.ContainsFunc(msg.Entries, named)
				})
			}
		}
	case bug(FullSyncRangesFixed):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgFullSynced && len(msg.Rows) > n.w.cfg.ranges {
				msg.Rows, msg.Flags = msg.Rows[:n.w.cfg.ranges], msg.Flags&^wire.FlagComplete
			}
		}
	case bug(InSyncFromStale):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgSynced {
				msg.Flags |= wire.FlagInSync
			}
		}
	case bug(RetireSkipsOwner):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgActorKnown && n.disk.ring.Position(msg.Partition, n.id) == 1 {
				msg.Flags, msg.Clock, msg.Digest = 0, &causal.Clock{}, 0
			}
		}
	case bug(SyncingReplicaReads), bug(SyncingReplicaCounts):
		for i := range msgs {
			n.admitSyncing(peer, &msgs[i])
		}
	case bug(FlushByVector):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgFlush {
				msg.Clock = withoutHoles(msg.Clock)
			}
		}
	}
	return n.mangleHintsOut(peer, msgs)
}

// lone returns only the newest version of this node's actor.
func (n *node) lone(row causal.Row) causal.Row {
	for i := range row.Versions {
		if v := row.Versions[i]; slices.Contains(n.fresh, v.Dot) {
			return causal.Row{Versions: []causal.Version{v}, Vector: causal.Vector{v.Dot}}
		}
	}
	return row
}

// acknowledgeUnsent treats the copies of read repair as acknowledged. Those hold no version that this node is writing.
func (n *node) acknowledgeUnsent() {
	var acks []antientropy.Out
	for _, o := range n.Coord.Effects().Peers {
		for i := range o.Items {
			msg := &o.Items[i]
			own := slices.ContainsFunc(msg.Row.Versions, func(v causal.Version) bool { return n.writing(v.Dot) })
			if msg.Kind == wire.MsgWrite && msg.ID != 0 && !own {
				acks = append(acks, antientropy.Out{To: o.To, Msg: wire.Message{Kind: wire.MsgAck, ID: msg.ID}})
				msg.ID = 0
			}
		}
	}
	for _, a := range acks {
		n.Coord.Step(n.now(), a.To, []wire.Message{a.Msg})
	}
}

// writing reports whether a dot is of an operation that this node coordinates and has not answered.
func (n *node) writing(d causal.Dot) bool {
	f := n.w.oracle.byDot[d]
	return slices.Contains(n.fresh, d) || f != nil && !f.op.done && n.w.actors[d.Actor].node == n.index
}

func withoutHoles(c *causal.Clock) *causal.Clock {
	var out causal.Clock
	for e := range c.Entries() {
		for seq := uint64(1); seq <= c.Max(e.Actor); seq++ {
			out.Add(causal.Dot{Actor: e.Actor, Seq: seq})
		}
	}
	return &out
}

// mangleIn changes the messages that a node receives, if a bug is planted.
func (n *node) mangleIn(peer int, msg *wire.Message) {
	n.mangleHintsIn(peer, msg)
	n.mangleFarIn(peer, msg)
	n.ignoreOtherSites(peer, msg)
	n.takeNoTurns(peer, msg)
	mangleSealIn(msg)
	switch {
	case (bug(RemoteCandidateIgnored) || bug(IncumbentNotAwaited)) && msg.Kind == wire.MsgBallot:
		n.falsifyBallot(peer, msg)
	case bug(LeaseFromAnswer) && msg.Kind == wire.MsgLeased:
		msg.ID = uint64(n.uptime())
	case bug(GCOneOwnerMissing) && (msg.Kind == wire.MsgSync || msg.Kind == wire.MsgSynced):
		if owners := n.disk.ring.OwnersOf(msg.Partition); owners[len(owners)-1] == n.w.nodes[peer].id {
			if s := n.disk.synced[msg.Partition]; s != nil {
				c := s.Clock.Clone()
				msg.Repair.Durable = &c
			}
		}
	case (bug(RetireWithoutFence) || bug(RetireFencesOneNode)) && msg.Kind == wire.MsgActor:
		for i := range msg.Repair.Boots {
			b := &msg.Repair.Boots[i]
			if of := n.w.nodes[n.w.actors[msg.ActorID].node]; bug(RetireFencesOneNode) && b.Node == of.id {
				continue
			}
			if n.boots[b.Node] != 0 {
				b.Incarnation = n.boots[b.Node]
			}
		}
	case bug(PromotedFromLostTail) && msg.Kind == wire.MsgSynced && n.disk.live[msg.Partition] != nil &&
		n.disk.live[msg.Partition].Learner != causal.NoLearner:
		msg.Flags |= wire.FlagInSync
	case bug(LearnerTakenForOwner) && (msg.Kind == wire.MsgSync || msg.Kind == wire.MsgSynced):
		msg.Flags &^= wire.FlagLearner
	case bug(LearnerTakenForOwner) && msg.Kind == wire.MsgSyncing:
		msg.Blob = make([]byte, len(msg.Blob))
	case bug(PatchOnWrongBase) && msg.Row.IsPatch():
		n.rebasePatch(msg)
	case bug(DeltaUnchecked) && msg.Row.Delta != nil && !msg.Row.IsPatch():
		d := *msg.Row.Delta
		d.From, msg.Row.Delta = nil, &d
	case (bug(BarrierSkipsClocks) || bug(BarrierResultNotHeld)) && msg.Kind == wire.MsgClock && msg.Clock != nil:
		n.falsifyClock(msg)
	case bug(GapsIgnored) && msg.Kind == wire.MsgClock && msg.Clock != nil:
		n.hideGaps(peer, msg)
	case bug(RetireUnchecked) && msg.Kind == wire.MsgRetireActor:
		msg.Clock = &causal.Clock{}
	case bug(StaleReplicaVotes) && msg.Kind == wire.MsgRow: // or the coordinator would not ask for the vote
		msg.Flags |= wire.FlagInSync
	case bug(StaleReplicaVotes) && msg.Kind == wire.MsgWrite && msg.Has(wire.FlagConditional):
		if r := n.disk.live[msg.Partition]; r != nil && !n.Syncer.InSync(msg.Partition) &&
			msg.Row.Vector.CoversAll(r.rows[string(msg.Key)].Vector) {
			msg.Flags &^= wire.FlagConditional
		}
	case bug(RestoreCollected) && msg.Kind == wire.MsgFetched:
		for _, d := range n.disk.live[msg.Partition].Watermark {
			c := causal.Upto(d.Actor, d.Seq)
			msg.Clock.Union(&c)
		}
	case bug(FullSyncByLastClock) && msg.Kind == wire.MsgFullSynced && !msg.Has(wire.FlagRefused):
		n.disk.lastClock[msg.Partition] = msg.Clock
	case bug(FullSyncReplaces) && msg.Kind == wire.MsgFullSynced && !msg.Has(wire.FlagRefused):
		n.replaceRange(msg)
	case (bug(SyncingReplicaReads) || bug(SyncingReplicaCounts)) &&
		(msg.Kind == wire.MsgRead || msg.Kind == wire.MsgWrite):
		if r := n.disk.live[msg.Partition]; r != nil && r.Syncing {
			n.asked[question{peer, msg.ID}] = msg.Ref()
		}
	case bug(LostOwnerCounts) && msg.Kind == wire.MsgAck && !msg.Has(wire.FlagRefused):
		n.asked[question{peer, msg.ID}] = wire.Ref{}
	case bug(ConflictIgnored) && msg.Kind == wire.MsgAck:
		msg.Flags &^= wire.FlagUncovered
	case bug(ConflictIgnored) && msg.Kind == wire.MsgWritten:
		msg.Flags |= wire.FlagComplete
	case bug(ForwarderSkipsVote) && msg.Kind == wire.MsgWritten && msg.Has(wire.FlagConditional):
		msg.Flags = msg.Flags&^wire.FlagConditional | wire.FlagComplete
	case bug(WriteSkipsQuorumRead) && msg.Kind == wire.MsgRow && !msg.Has(wire.FlagRefused):
		if _, ok := n.asked[question{peer, msg.ID}]; ok {
			msg.Flags, msg.Row = msg.Flags|wire.FlagSame, causal.Row{}
		}
	case bug(WatchedKeysNotRechecked) && msg.Kind == wire.MsgRowAll && !msg.Has(wire.FlagRefused):
		if _, ok := n.asked[question{peer, msg.ID}]; ok {
			msg.Flags, msg.Rows = msg.Flags|wire.FlagSame, nil
		}
	case bug(WaitersOrderedByArrival) && msg.Kind == wire.MsgAwait:
		msg.Digest = uint64(n.wall())<<8 | msg.Digest&0xff
	case bug(ReadNotMerged) && msg.Kind == wire.MsgRow && !msg.Has(wire.FlagRefused):
		msg.Flags, msg.Row = msg.Flags|wire.FlagSame, causal.Row{}
	case bug(ContextExtended) && msg.Kind == wire.MsgAck && msg.Has(wire.FlagUncovered):
		if x, ok := n.asked[question{peer, msg.ID}]; ok {
			n.extend(peer, x)
		}
	case bug(RestoreSuperseded) && msg.Kind == wire.MsgFetched:
		for _, r := range msg.Rows {
			n.mergeAsNew(msg.Partition, r)
		}
	case bug(RestoreWithoutVector) && msg.Kind == wire.MsgFetched:
		for i := range msg.Rows {
			row := &msg.Rows[i].Row
			row.Vector = ownVector(*row)
		}
	case bug(LastWriterWins) && msg.Kind == wire.MsgWrite:
		n.dropOlder(msg)
	case bug(LateWritesMerged) && msg.Kind == wire.MsgWrite:
		n.mergeRaw(msg.Ref(), msg.Row)
	case bug(LateWritesMerged) && msg.Kind == wire.MsgSynced:
		for _, r := range msg.Rows {
			n.mergeRaw(r.In(msg.Partition), r.Row)
		}
	}
}

// admitSyncing turns the refusals of a replica in a full sync into answers, and hides the full sync from its peers.
func (n *node) admitSyncing(peer int, msg *wire.Message) {
	if msg.Kind == wire.MsgSyncing {
		msg.Blob = nil
	}
	x, ok := n.asked[question{peer, msg.ID}]
	switch {
	case !ok || !msg.Has(wire.FlagRefused):
	case bug(SyncingReplicaCounts) && msg.Kind == wire.MsgAck:
		msg.Flags = 0
	case bug(SyncingReplicaReads) && msg.Kind == wire.MsgRow:
		r := n.disk.live[x.Partition]
		msg.Flags, msg.Row = wire.FlagInSync, r.View(r.rows[string(x.Key)])
	}
}

// dropOlder removes from a copy the versions with a lower HLC than a local one. The vector still covers them.
func (n *node) dropOlder(msg *wire.Message) {
	newest := uint64(0)
	if r := n.disk.live[msg.Partition]; r != nil {
		for _, v := range r.rows[string(msg.Key)].Versions {
			newest = max(newest, v.HLC)
		}
	}
	msg.Row.Versions = slices.DeleteFunc(slices.Clone(msg.Row.Versions),
		func(v causal.Version) bool { return v.HLC < newest })
}

// replaceRange drops every version that the range lacks.
func (n *node) replaceRange(msg *wire.Message) {
	r := n.disk.live[msg.Partition]
	if r == nil || !r.Syncing {
		return
	}
	for _, key := range n.w.inOrder(msg.Partition) {
		row, theirs := r.rows[key], causal.Row{}
		found := msg.Has(wire.FlagComplete) && msg.Digest == 0
		for _, x := range msg.Rows {
			if string(x.Key) == key {
				found, theirs = true, x.Row
			}
		}
		if !found {
			continue
		}
		row.Versions = slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool {
			return theirs.Find(v.Dot) == nil
		})
		n.disk.do(change{kind: changePut, partition: msg.Partition, key: key, row: row})
	}
}

// extend lets this node's version cover the versions that the peer holds.
func (n *node) extend(peer int, x wire.Ref) {
	theirs, mine := n.w.nodes[peer].disk.live[x.Partition], n.disk.live[x.Partition]
	if theirs == nil || mine == nil {
		return
	}
	row := mine.rows[string(x.Key)]
	row.Vector = row.Vector.Join(theirs.rows[string(x.Key)].Vector)
	n.disk.Put(x, row, nil)
}

func (n *node) mergeRaw(ref wire.Ref, row causal.Row) {
	if r := n.disk.live[ref.Partition]; r != nil {
		n.disk.Put(ref, causal.Merge(r.rows[string(ref.Key)], row), nil)
	}
}

// mergeAsNew merges a row as if this replica had never processed its versions.
func (n *node) mergeAsNew(p ring.Partition, r wire.KeyRow) {
	rep := n.disk.live[p]
	if rep == nil || len(r.Row.Versions) == 0 {
		return
	}
	row := rep.View(rep.rows[string(r.Key)])
	row.Vector = ownVector(row)
	n.disk.Put(r.In(p), causal.Merge(row, r.Row), nil)
}

// ownVector returns a vector that covers only the row's own versions.
func ownVector(row causal.Row) (v causal.Vector) {
	for i := range row.Versions {
		v = v.With(row.Versions[i].Dot)
	}
	return v
}

// hidePause lets the coordinator believe that its timers kept running while the node was paused.
func (n *node) hidePause(now int64) {
	for t := n.worked; bug(NoGracePeriod) && t != 0 && t < now; t += n.w.cfg.timeout / 2 {
		n.Coord.Tick(t)
	}
	n.worked = now
}

// gone reports a closed connection to the state machines.
func (n *node) gone(now int64, peer int) {
	id := n.known[peer]
	if !bug(NoGracePeriod) && !n.hidesLostPeer(peer) {
		n.Down(now, id)
		return
	}
	if bug(NoGracePeriod) {
		n.Coord.Down(now-n.w.cfg.timeout, id) // as if it had been gone for long
	}
	for _, part := range []wire.Part{n.Syncer, n.Comparer, n.Keeper, n.FullSyncer, n.Collector, n.Retirer, n.Sealer,
		n.Leaver} {
		part.Down(now, id)
	}
}

// hidesLostPeer hides from the coordinator that a peer which has acknowledged a write is lost.
func (n *node) hidesLostPeer(peer int) bool {
	for q := range n.asked {
		if bug(LostOwnerCounts) && q.peer == peer {
			return true
		}
	}
	return false
}

// tick lets the member's time pass.
func (n *node) tick(now int64) {
	if !bug(BufferedWaitsForSync) {
		n.Tick(now)
		return
	}
	buffer := n.Coord.Buffer
	n.Coord.Buffer = n.emptyBuffer
	n.Tick(now)
	n.Coord.Buffer = buffer
}

// mangleMoves breaks the rules for moving replica positions, if a bug is planted.
func (n *node) mangleMoves() {
	m := n.disk.ring
	if bug(QuorumOfOldOwners) && m != nil && n.Coord.Pending() == 0 {
		n.Coord.Install(n.now(), m)
	}
	for i := 0; m != nil && i < m.Q; i++ {
		p := ring.Partition(i)
		rep := n.disk.live[p]
		switch {
		case rep == nil || rep.Learner < causal.LearnerReady:
		case bug(PromotedAtOnce) && m.Position(p, n.id) >= 0:
			n.early[p] = true
			_ = n.disk.SetLearner(causal.NoLearner, p)
		case bug(RetiredDroppedAtOnce) && !m.Assigned(p, n.id):
			_, _ = n.disk.Drop(p)
		}
	}
}
