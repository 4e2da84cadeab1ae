package sim

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The planted bugs that live in what nodes say to each other.

// mangleOut changes what a node sends. Without a planted bug it changes nothing.
func (n *node) mangleOut(peer int, items []wire.Item) []wire.Item {
	switch {
	case bug(ContextExtended):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemWrite && it.ID != 0 {
				n.asked[question{peer, it.ID}] = it.Ref()
			}
		}
	case bug(WriteReadsNobody):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemRead && n.opOf(it.Key).code.Write() {
				n.asked[question{peer, it.ID}] = it.Ref()
			}
		}
	case bug(WatchedKeysNotRechecked):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemReadAll && len(n.opOf(it.Rows[0].Key).facts) > 0 {
				n.asked[question{peer, it.ID}] = it.Ref()
			}
		}
	case bug(ClaimMerged):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemWrite && it.Has(wire.FlagConditional) {
				it.Row, _ = n.disk.Row(it.Ref())
			}
		}
	case bug(StrangeUntold):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemLeased {
				it.ActorID = 0
			}
		}
	case bug(PromiseEndsWithMap), bug(PromiseNotKept): // see forgets
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemLease {
				it.ID = min(it.ID, uint64(n.uptime()))
			}
		}
	case bug(LoneVersion):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemWrite {
				it.Row = n.lone(it.Row)
			}
		}
	case bug(IncompleteTakenOver):
		for i := range items {
			it := &items[i]
			if r := n.disk.live[it.Partition]; it.Kind == wire.ItemSynced && !it.Has(wire.FlagComplete) && r != nil {
				clock := r.Clock.Clone()
				it.Clock, it.Flags = &clock, it.Flags|wire.FlagComplete
			}
		}
	case bug(WholeByNotWhole):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemSynced {
				it.Flags |= wire.FlagInSync
			}
		}
	case bug(ClosedUnasked):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemActorKnown && n.disk.ring.Position(it.Partition, n.id) == 1 {
				it.Flags, it.Clock, it.Digest = 0, &causal.Clock{}, 0
			}
		}
	case bug(FillingReads), bug(FillingCounts):
		for i := range items {
			n.admitFilling(peer, &items[i])
		}
	case bug(FlushByVector):
		for i := range items {
			if it := &items[i]; it.Kind == wire.ItemFlush {
				it.Clock = withoutHoles(it.Clock)
			}
		}
	}
	return n.mangleHintsOut(peer, items)
}

// lone is the newest version of this life alone.
func (n *node) lone(row causal.Row) causal.Row {
	for i := range row.Versions {
		if v := row.Versions[i]; slices.Contains(n.fresh, v.Dot) {
			return causal.Row{Versions: []causal.Version{v}, Vector: causal.Vector{v.Dot}}
		}
	}
	return row
}

// acknowledgeUnsent takes copies that hold nothing that is being written here (they are written back for a read) for
// acknowledged.
func (n *node) acknowledgeUnsent() {
	var acks []antientropy.Out
	for _, o := range n.Coord.Effects().Peers {
		for i := range o.Items {
			it := &o.Items[i]
			own := slices.ContainsFunc(it.Row.Versions, func(v causal.Version) bool { return n.writing(v.Dot) })
			if it.Kind == wire.ItemWrite && it.ID != 0 && !own {
				acks = append(acks, antientropy.Out{To: o.To, Item: wire.Item{Kind: wire.ItemAck, ID: it.ID}})
				it.ID = 0
			}
		}
	}
	for _, a := range acks {
		n.Coord.Step(n.now(), a.To, []wire.Item{a.Item})
	}
}

// writing reports whether a dot is of an operation that this node coordinates and has not answered.
func (n *node) writing(d causal.Dot) bool {
	f := n.w.oracle.byDot[d]
	return slices.Contains(n.fresh, d) || f != nil && !f.op.done && n.w.lives[d.Actor].node == n.index
}

func withoutHoles(c *causal.Clock) *causal.Clock {
	var out causal.Clock
	for _, e := range c.Entries() {
		for seq := uint64(1); seq <= c.Max(e.Actor); seq++ {
			out.Add(causal.Dot{Actor: e.Actor, Seq: seq})
		}
	}
	return &out
}

// mangleIn changes what a node hears. Without a planted bug it changes nothing.
func (n *node) mangleIn(peer int, it *wire.Item) {
	n.mangleHintsIn(peer, it)
	switch {
	case bug(LeaseFromAnswer) && it.Kind == wire.ItemLeased:
		it.ID = uint64(n.uptime())
	case bug(ReapOneMissing) && (it.Kind == wire.ItemSync || it.Kind == wire.ItemSynced):
		if owners := n.disk.ring.OwnersOf(it.Partition); owners[len(owners)-1] == n.w.nodes[peer].id {
			if s := n.disk.synced[it.Partition]; s != nil {
				c := s.Clock.Clone()
				it.Repair.Durable = &c
			}
		}
	case (bug(ClosedWithoutFence) || bug(ClosedByActorAlone)) && it.Kind == wire.ItemActor:
		for i := range it.Repair.Boots {
			b := &it.Repair.Boots[i]
			if of := n.w.nodes[n.w.lives[it.ActorID].node]; bug(ClosedByActorAlone) && b.Node == of.id {
				continue
			}
			if n.boots[b.Node] != 0 {
				b.Incarnation = n.boots[b.Node]
			}
		}
	case bug(TakenFromLostTail) && it.Kind == wire.ItemSynced && n.disk.live[it.Partition] != nil &&
		n.disk.live[it.Partition].Learner != causal.NoLearner:
		it.Flags |= wire.FlagInSync
	case bug(GuestTakenForOwner) && (it.Kind == wire.ItemSync || it.Kind == wire.ItemSynced):
		it.Flags &^= wire.FlagLearner
	case bug(GuestTakenForOwner) && it.Kind == wire.ItemSyncing:
		it.Blob = make([]byte, len(it.Blob))
	case bug(DifferenceUnchecked) && it.Row.Delta != nil:
		d := *it.Row.Delta
		d.From, it.Row.Delta = nil, &d
	case bug(ClosedUnchecked) && it.Kind == wire.ItemRetireActor:
		it.Clock = &causal.Clock{}
	case bug(ClaimByNotWhole) && it.Kind == wire.ItemWrite && it.Has(wire.FlagConditional):
		if r := n.disk.live[it.Partition]; r != nil && !n.Syncer.InSync(it.Partition) &&
			it.Row.Vector.CoversAll(r.rows[string(it.Key)].Vector) {
			it.Flags &^= wire.FlagConditional
		}
	case bug(RestoreReaped) && it.Kind == wire.ItemFetched:
		for _, d := range n.disk.live[it.Partition].Watermark {
			c := causal.Upto(d.Actor, d.Seq)
			it.Clock.Union(&c)
		}
	case bug(FillByLastClock) && it.Kind == wire.ItemFullSynced && !it.Has(wire.FlagRefused):
		n.disk.lastClock[it.Partition] = it.Clock
	case bug(FillReplaces) && it.Kind == wire.ItemFullSynced && !it.Has(wire.FlagRefused):
		n.replaceRange(it)
	case (bug(FillingReads) || bug(FillingCounts)) && (it.Kind == wire.ItemRead || it.Kind == wire.ItemWrite):
		if r := n.disk.live[it.Partition]; r != nil && r.Syncing {
			n.asked[question{peer, it.ID}] = it.Ref()
		}
	case bug(LostOwnerCounts) && it.Kind == wire.ItemAck && !it.Has(wire.FlagRefused):
		n.asked[question{peer, it.ID}] = wire.Ref{}
	case bug(ConflictIgnored) && it.Kind == wire.ItemAck:
		it.Flags &^= wire.FlagUncovered
	case bug(ConflictIgnored) && it.Kind == wire.ItemWritten:
		it.Flags |= wire.FlagComplete
	case bug(WriteReadsNobody) && it.Kind == wire.ItemRow && !it.Has(wire.FlagRefused):
		if _, ok := n.asked[question{peer, it.ID}]; ok {
			it.Flags, it.Row = it.Flags|wire.FlagSame, causal.Row{}
		}
	case bug(WatchedKeysNotRechecked) && it.Kind == wire.ItemRowAll && !it.Has(wire.FlagRefused):
		if _, ok := n.asked[question{peer, it.ID}]; ok {
			it.Flags, it.Rows = it.Flags|wire.FlagSame, nil
		}
	case bug(WaitersOrderedByArrival) && it.Kind == wire.ItemAwait:
		it.Digest = uint64(n.wall())<<8 | it.Digest&0xff
	case bug(NotMerged) && it.Kind == wire.ItemRow && !it.Has(wire.FlagRefused):
		it.Flags, it.Row = it.Flags|wire.FlagSame, causal.Row{}
	case bug(ContextExtended) && it.Kind == wire.ItemAck && it.Has(wire.FlagUncovered):
		if x, ok := n.asked[question{peer, it.ID}]; ok {
			n.extend(peer, x)
		}
	case bug(RestoreSuperseded) && it.Kind == wire.ItemFetched:
		for _, r := range it.Rows {
			n.putBack(it.Partition, r)
		}
	case bug(RestoreLone) && it.Kind == wire.ItemFetched:
		for i := range it.Rows {
			row := &it.Rows[i].Row
			row.Vector = ownVector(*row)
		}
	case bug(OlderLoses) && it.Kind == wire.ItemWrite:
		n.dropOlder(it)
	case bug(LateMessagesTaken) && it.Kind == wire.ItemWrite:
		n.mergeRaw(it.Ref(), it.Row)
	case bug(LateMessagesTaken) && it.Kind == wire.ItemSynced:
		for _, r := range it.Rows {
			n.mergeRaw(r.In(it.Partition), r.Row)
		}
	}
}

// admitFilling turns the refusals of a replica that is being filled into answers, and lets nobody know of it.
func (n *node) admitFilling(peer int, it *wire.Item) {
	if it.Kind == wire.ItemSyncing {
		it.Blob = nil
	}
	x, ok := n.asked[question{peer, it.ID}]
	switch {
	case !ok || !it.Has(wire.FlagRefused):
	case bug(FillingCounts) && it.Kind == wire.ItemAck:
		it.Flags = 0
	case bug(FillingReads) && it.Kind == wire.ItemRow:
		r := n.disk.live[x.Partition]
		it.Flags, it.Row = wire.FlagInSync, r.View(r.rows[string(x.Key)])
	}
}

// dropOlder takes from a copy what is older, by hlc, than a version that stands here. The vector says that it was seen.
func (n *node) dropOlder(it *wire.Item) {
	newest := uint64(0)
	if r := n.disk.live[it.Partition]; r != nil {
		for _, v := range r.rows[string(it.Key)].Versions {
			newest = max(newest, v.HLC)
		}
	}
	it.Row.Versions = slices.DeleteFunc(slices.Clone(it.Row.Versions),
		func(v causal.Version) bool { return v.HLC < newest })
}

// replaceRange drops every version that the range lacks.
func (n *node) replaceRange(it *wire.Item) {
	r := n.disk.live[it.Partition]
	if r == nil || !r.Syncing {
		return
	}
	for _, key := range n.w.inOrder(it.Partition) {
		row, theirs := r.rows[key], causal.Row{}
		found := it.Has(wire.FlagComplete) && it.Digest == 0
		for _, x := range it.Rows {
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
		n.disk.do(change{kind: changePut, partition: it.Partition, key: key, row: row})
	}
}

// extend lets this node's version cover what the peer holds.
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

// putBack merges a row as if its versions were unheard of here.
func (n *node) putBack(p ring.Partition, r wire.KeyRow) {
	rep := n.disk.live[p]
	if rep == nil || len(r.Row.Versions) == 0 {
		return
	}
	row := rep.View(rep.rows[string(r.Key)])
	row.Vector = ownVector(row)
	n.disk.Put(r.In(p), causal.Merge(row, r.Row), nil)
}

// ownVector covers nothing but what the row's own versions make it cover.
func ownVector(row causal.Row) (v causal.Vector) {
	for i := range row.Versions {
		v = v.With(row.Versions[i].Dot)
	}
	return v
}

// neverStill lets the coordinator believe that its timers went on while the node stood still.
func (n *node) neverStill(now int64) {
	for t := n.worked; bug(GoneAtOnce) && t != 0 && t < now; t += n.w.cfg.timeout / 2 {
		n.Coord.Tick(t)
	}
	n.worked = now
}

// gone says that the connection with a peer is gone.
func (n *node) gone(now int64, peer int) {
	id := n.known[peer]
	if !bug(GoneAtOnce) && !n.keepsWord(peer) {
		n.Down(now, id)
		return
	}
	if bug(GoneAtOnce) {
		n.Coord.Down(now-n.w.cfg.timeout, id) // as if it had been gone for long
	}
	for _, part := range []wire.Part{n.Syncer, n.Comparer, n.Keeper, n.FullSyncer, n.Collector, n.Retirer, n.Leaver} {
		part.Down(now, id)
	}
}

// keepsWord keeps from the coordinator that a peer is lost which has acknowledged a write.
func (n *node) keepsWord(peer int) bool {
	for q := range n.asked {
		if bug(LostOwnerCounts) && q.peer == peer {
			return true
		}
	}
	return false
}

// tick lets the member's time pass.
func (n *node) tick(now int64) {
	if !bug(PartWaitsForPull) {
		n.Tick(now)
		return
	}
	buffer := n.Coord.Buffer
	n.Coord.Buffer = n.emptyBuffer
	n.Tick(now)
	n.Coord.Buffer = buffer
}

// mangleMoves goes against the rules by which places change hands. Without a planted bug it changes nothing.
func (n *node) mangleMoves() {
	m := n.disk.ring
	if bug(EndsByOldOwners) && m != nil && n.Coord.Pending() == 0 {
		n.Coord.Install(n.now(), m)
	}
	for i := 0; m != nil && i < m.Q; i++ {
		p := ring.Partition(i)
		rep := n.disk.live[p]
		switch {
		case rep == nil || rep.Learner < causal.LearnerReady:
		case bug(TakenAtOnce) && m.Position(p, n.id) >= 0:
			n.early[p] = true
			_ = n.disk.Host(causal.NoLearner, p)
		case bug(FormerDroppedAtOnce) && !m.Concerns(p, n.id):
			_, _ = n.disk.Drop(p)
		}
	}
}
