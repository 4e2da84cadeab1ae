package sim

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// This file holds more directed histories of moves. Each breaks a simpler protocol. The nodes are those of mover.

// until advances until a condition holds, for at most 20 s.
func (h *history) until(what string, is func() bool) {
	h.t.Helper()
	for limit := h.now + 20_000; !is(); h.advance(h.now + 10) {
		h.holds()
		if h.now > limit {
			h.t.Fatalf("not within 20 s: %s; %s", what, h.lists(h.newest()))
		}
	}
	h.holds()
}

// acts reports whether a node serves its replica position.
func (h *history) acts(n int) bool {
	r := h.nodes[n].disk.live[0]
	return h.newest().Position(0, h.nodes[n].id) >= 0 && r != nil && !r.Syncing && h.nodes[n].Syncer.InSync(0)
}

func (h *history) leaving(at, x int) {
	h.t.Helper()
	h.becomes(at, x, ring.Leaving)
}

// becomes lets an operator change a member's state, through a given node.
func (h *history) becomes(at, x int, state ring.MemberState) {
	h.t.Helper()
	h.commands(at, "STATE", func(m *ring.Map) (*ring.Map, error) {
		return m.PlanState(h.nodes[x].id, h.away(at), state)
	})
}

// away returns a function that reports whether a member is unreachable from a node.
func (h *history) away(at int) func(ring.NodeID) bool {
	return func(id ring.NodeID) bool {
		i := h.byID(id)
		return i != at && h.nodes[i].disk.ring != nil && h.nodes[at].session[i] == 0
	}
}

// gone reports whether a node has left and holds nothing.
func (h *history) gone(n int) bool { return h.nodes[n].disk.ring == nil }

// compared configures a world in which retired replicas are compared, and can therefore be deleted.
func compared(c *Config) { c.compares, c.retireAfter, c.keys = 200, 200, 2 }

// The coordinator has lost its position and does not know that yet. The new owner has synced from enough other owners,
// and has not asked it. The map reaches the coordinator before the other owner's acknowledgement, and from then on its
// own copy must not count.
func endsByItsOldOwners(t testing.TB) {
	h := mover(t, nil)
	x, a, b, y := h.owner(0), h.owner(1), h.owner(2), 3
	h.do(a, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	for _, n := range []int{a, b, y} {
		h.slow(n, x, 600)
	}
	h.nodes[y].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool { return h.acts(y) })
	h.lose = func(from, to int, frame []byte) bool {
		return (to == a || to == y) && h.carries(frame, wire.MsgWrite, wire.MsgSynced, wire.MsgFetched)
	}
	h.begin(x, opSet)
	h.advance(h.now + 700) // it has the map and b's acknowledgement
	h.part(b, a, 3000)
	h.part(b, x, 3000)
	h.part(b, y, 3000)
	h.begin(a, opVGet)
	h.advance(h.now + 1100)
	h.holds()
}

func TestAnOperationEndsByTheNewestMap(t *testing.T) { endsByItsOldOwners(t) }

// One of two owners leaves just as the other has lost its tail. The remaining node has no other owner to ask, but is
// not in sync before it has synced from the one that left.
func TestTheLastNodeAsksTheNodesThatLeft(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	h.do(b, opSet)
	h.syncAll()
	h.nodes[x].Mover.PauseUntil(1 << 60)
	h.leaving(b, x)
	h.do(b, opSet)
	h.lost(b, wire.MsgSynced)
	h.crash(b, true)
	h.heap.drop(evBoot)
	h.bootAgain(h.nodes[b])
	h.until("they are connected", func() bool { return h.nodes[b].session[x] != 0 && h.nodes[x].session[b] != 0 })
	h.nodes[x].adopt(h.nodes[x].disk.ring.WithPositionsReleased(h.nodes[x].id,
		func(ring.Partition) bool { return true }))
	h.nodes[x].take(input{kind: evWork})
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	h.advance(h.now + 1000)
	if h.nodes[b].Syncer.InSync(0) {
		t.Fatal("in sync without the only copy that has the value")
	}
	h.lose = nil
	h.until("it is in sync", func() bool { return h.acts(b) })
	if r := h.do(b, opGet); !r.result.Found() {
		t.Fatal("the value is gone")
	}
}

// The sole owner has written alone since the other gave up its position. A new node reaches only that former owner,
// which is one of two, but no quorum of the current list.
func TestAQuorumOfAnOldOwnerListPromotesNoLearner(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start = 3, 2 })
	a, b, y := h.owner(0), h.owner(1), 2
	h.do(b, opSet)
	h.leaving(b, a)
	h.until("one is alone", func() bool { return len(h.newest().OwnersOf(0)) == 1 && h.acts(b) })
	h.nodes[y].Mover.PauseUntil(1 << 60)
	h.joins(b, y)
	h.nodes[y].Mover.PauseUntil(1 << 60)
	h.until("the newcomer is near", func() bool { return h.nodes[y].Syncer.NearlyCaughtUp(0, 0) })
	h.lose = func(from, to int, frame []byte) bool {
		return from == b && to == y && h.carries(frame, wire.MsgSynced, wire.MsgWrite)
	}
	h.do(b, opSet)
	h.nodes[y].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool { return h.newest().Position(0, h.nodes[y].id) >= 0 })
	h.advance(h.now + 1500)
	if h.acts(y) {
		t.Fatal("it acts, and has heard only who left")
	}
	h.lose = nil
	h.until("it acts", func() bool { return h.acts(y) })
	h.do(y, opGet)
}

// There are five owners. One position has moved to a new node that is down, and its previous holder has got another
// position. Three owners have lost their tails. The two learners wait for each other: neither serves, although both
// have all data.
func TestTwoLearnersThatWaitForEachOtherArePromoted(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start, c.n, c.r, c.w = 6, 5, 5, 3, 3 })
	a, x, d, y := h.owner(0), h.owner(4), h.owner(3), 5
	lossy := []int{h.owner(1), h.owner(2), d}
	h.do(a, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	h.syncAll()
	h.lost(y, wire.MsgSynced)
	h.nodes[y].Mover.PauseUntil(0)
	h.until("the first position is taken", func() bool { return h.newest().Position(0, h.nodes[y].id) >= 0 })
	h.crash(y, false)
	h.heap.drop(evBoot)
	h.becomes(a, x, ring.Staying)
	h.nodes[x].Mover.PauseUntil(1 << 60)
	h.becomes(a, d, ring.Leaving)
	h.until("it has a learner again", func() bool { return h.nodes[x].disk.live[0].Learner != causal.NoLearner })
	h.advance(h.now + 500)
	h.lost(x, wire.MsgSynced)
	all := func(ring.Partition, ring.NodeID) bool { return true }
	// It would wait for the other learner, if it knew of it.
	h.nodes[x].adopt(h.nodes[x].disk.ring.WithPositionsTaken(h.nodes[x].id, all))
	h.nodes[x].take(input{kind: evWork})
	h.until("the second position is taken", func() bool { return h.newest().Position(0, h.nodes[x].id) >= 0 })
	h.syncAll()
	for _, n := range lossy {
		h.crash(n, true)
		h.heap.drop(evBoot)
	}
	h.lose = nil
	for _, n := range append(lossy, y) {
		h.bootAgain(h.nodes[n])
	}
	h.until("both act", func() bool { return h.acts(x) && h.acts(y) })
	h.do(y, opGet)
}

// A leaving node takes no hint, because that would be one of W copies and would be lost with the node. The coordinator
// does not know yet that the node is leaving.
func hintAtLeavingNode(t testing.TB) {
	h, y := withFallback(t)
	a, b, x := h.owner(0), h.owner(1), h.owner(2)
	h.lose = func(from, to int, frame []byte) bool {
		return to == a && h.carries(frame, wire.MsgMap, wire.MsgAgree)
	}
	h.becomes(b, y, ring.Leaving)
	h.nodes[y].Mover.PauseUntil(1 << 60)
	h.part(a, b, 3000)
	h.part(a, x, 3000)
	h.begin(a, opSet)
	for range 100 {
		h.advance(h.now + 10)
		if h.holdsHint(y) {
			t.Fatal("who leaves keeps a hint")
		}
	}
	h.holds()
}

func TestALeavingNodeKeepsNoHint(t *testing.T) { hintAtLeavingNode(t) }

// One of two members leaves, and only it knows that this was decided. The other has accepted the map, and would never
// have a majority of two again. The leaving node therefore exits only when the other has the map.
func onlyNodeWithTheMap(t testing.TB) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 2 })
	b, e := h.owner(0), h.owner(1)
	h.do(b, opSet)
	h.leaving(e, b)
	h.until("it holds nothing", func() bool { return h.nodes[b].disk.live[0] == nil })
	lost := 0
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, _ := wire.DecodeFrame(frame)
		for i := range msgs {
			decided := false
			if msgs[i].Kind == wire.MsgAgree {
				msg, err := ring.DecodeAgreeMsg(msgs[i].Blob)
				decided = err == nil && msg.Kind == ring.AgreeDecided
			}
			if to == e && (decided || msgs[i].Kind == wire.MsgMap && len(msgs[i].Blob) > 0) {
				lost++
				return true
			}
		}
		return false
	}
	h.until("it is decided", func() bool { return h.nodes[b].Moves.Removal() != nil })
	h.advance(h.now + 3000)
	if h.gone(b) || lost == 0 {
		t.Fatalf("the only one who knows has ended (%d maps lost)", lost)
	}
	h.lose = nil
	h.until("it has left", func() bool { return h.gone(b) })
	h.do(e, opGet)
}

func TestTheOnlyNodeWithAWriteStays(t *testing.T) { onlyNodeWithTheMap(t) }

// One of three members is down. If another left now, no majority of the remaining members would be reachable, and no
// map could be decided.
func TestNoNodeLeavesWithoutAReachableMajority(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 3, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 500)
	h.leaving(b, a)
	h.until("it holds nothing", func() bool { return h.nodes[a].disk.live[0] == nil })
	if h.gone(a) {
		t.Fatal("gone already")
	}
	h.nodes[a].Mover.PauseUntil(1 << 60)
	h.crash(c, false)
	h.heap.drop(evBoot)
	h.until("it knows that one is away", func() bool { return h.nodes[a].session[c] == 0 })
	h.nodes[a].Mover.PauseUntil(0)
	h.advance(h.now + 5000)
	if h.newest().Knows(h.nodes[a].id) == false {
		t.Fatal("it has left, and one of two is not a majority")
	}
	h.bootAgain(h.nodes[c])
	h.until("it has left", func() bool { return h.gone(a) })
}

// A member is cut off while all members that it knows leave, and others join. When it returns, any node that finds it
// sends it the map.
func TestAMemberRejoinsAfterAllItsPeersWereReplaced(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 7, 4 })
	b := 0
	for h.newest().Position(0, h.nodes[b].id) >= 0 {
		b++
	}
	h.do(h.owner(0), opSet)
	for n := range h.nodes {
		if n != b {
			h.part(b, n, 60_000)
		}
	}
	for n := 4; n < 7; n++ {
		h.joins(h.owner(0), n)
	}
	for n := range 4 {
		if n != b {
			h.leaving(4, n)
			h.until("it has left", func() bool { return h.gone(n) })
		}
	}
	if h.nodes[b].disk.ring.Epoch == h.newest().Epoch {
		t.Fatal("it was not cut off")
	}
	h.advance(60_000)
	h.until("it has the map", func() bool { return h.nodes[b].disk.ring.Epoch == h.newest().Epoch })
	h.until("all rests", func() bool {
		return h.moving() == "" && h.nodes[b].session[4] != 0 && h.nodes[b].session[5] != 0
	})
	h.do(b, opGet)
}

// A former owner trimmed its log before any owner had its last dots. Owners must not count as behind it, or all would
// take a full sync and none would answer.
func TestARetiredReplicaTriggersNoFullSync(t *testing.T) {
	h := mover(t, nil)
	x, a, b, y := h.owner(0), h.owner(1), h.owner(2), 3
	h.do(a, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	h.lose = func(from, to int, frame []byte) bool {
		return from == x && h.carries(frame, wire.MsgWrite, wire.MsgSynced)
	}
	h.begin(x, opSet)
	h.advance(h.now + 20)
	h.nodes[y].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool { return h.newest().Position(0, h.nodes[y].id) >= 0 })
	h.trimAt(h.nodes[x], 0, func(causal.Actor) bool { return true })
	h.lose = func(from, to int, frame []byte) bool { return from == x && h.carries(frame, wire.MsgWrite) }
	for i := range 300 {
		h.advance(h.now + 10)
		for _, n := range []int{a, b} {
			if h.nodes[n].disk.live[0].Syncing {
				t.Fatalf("node %d takes a full sync since it is behind a former owner", n)
			}
		}
		if i == 200 {
			h.lose = nil
		}
	}
	h.until("the newcomer acts", func() bool { return h.acts(y) })
	h.do(b, opGet)
}

// A value was overwritten before it was replicated, so no owner's clock will ever have its dot. That does not delay its
// writer, which has lost its position.
func TestSupersededDotsDoNotKeepARetiredReplica(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.retireAfter = 1 << 40 })
	x, a := h.owner(0), h.owner(1)
	h.do(a, opSet)
	h.lose = func(from, _ int, frame []byte) bool {
		return from == x && h.carries(frame, wire.MsgWrite, wire.MsgSynced, wire.MsgFullSynced)
	}
	h.begin(x, opSet)
	h.advance(h.now + 1100)
	h.begin(x, opSet)
	h.advance(h.now + 20)
	h.joins(a, 3)
	h.trimAt(h.nodes[x], 0, func(causal.Actor) bool { return true }) // its log would tell them
	h.lose = func(from, _ int, frame []byte) bool { return from == x && h.carries(frame, wire.MsgFullSynced) }
	h.leaving(a, x)
	h.until("it has left", func() bool { return h.gone(x) })
	h.until("all rests", func() bool { return h.moving() == "" })
}

// A node has forwarded a write, and its replica is due for deletion when the answer arrives, which must be stored there
// too. The replica stays until earlier operations have ended.
func TestAReplicaIsKeptForAForwardedWrite(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.timeout = 3000 })
	a, x, y := h.owner(0), h.owner(2), 3
	h.do(a, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	h.lose = func(from, _ int, frame []byte) bool {
		return from == a && h.carries(frame, wire.MsgWritten, wire.MsgResult)
	}
	op := h.begin(x, opSet)
	h.advance(h.now + 20)
	h.nodes[y].Mover.PauseUntil(0)
	for h.advance(h.now + 1); !op.done; h.advance(h.now + 1) {
		h.holds()
		if h.nodes[x].disk.live[0] == nil {
			t.Fatal("deleted while an operation is under way that began before")
		}
	}
	h.lose = nil
	h.until("it has left", func() bool { return h.gone(x) })
	h.do(a, opGet)
}

// An owner list grows, so its writes need one more copy before the new owner can store it. They wait for it, and do not
// fail.
func TestWritesWaitForANewOwner(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start = 2, 1 })
	h.do(0, opSet)
	h.nodes[1].Mover.PauseUntil(1 << 60)
	h.joins(0, 1)
	h.nodes[1].Mover.PauseUntil(1 << 60)
	h.until("the newcomer is near", func() bool { return h.nodes[1].Syncer.NearlyCaughtUp(0, 0) })
	h.lost(1, wire.MsgSynced)
	h.nodes[1].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool { return len(h.nodes[0].disk.ring.OwnersOf(0)) == 2 })
	op := h.begin(0, opSet)
	h.advance(h.now + 400)
	if op.done {
		t.Fatalf("status %d, and one of two owners does not act yet", op.status)
	}
	h.lose = nil
	h.until("the write is answered", func() bool { return op.done })
	if op.status != wire.OK {
		t.Fatalf("status %d %s", op.status, op.result.Err)
	}
}

// A forwarded operation restarts at the sole owner when the other owner gives up its position. If it were refused
// there, its sender would find no other owner.
func TestAForwardedOperationRestartsAtTheSoleOwner(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start = 2, 2 })
	a, x := h.owner(0), h.owner(1)
	h.do(a, opSet)
	h.nodes[x].Mover.PauseUntil(1 << 60)
	h.leaving(a, x)
	h.advance(h.now + 500)
	h.lost(x, wire.MsgRead)
	op := h.begin(x, opDel) // the other one reads both replicas first
	h.advance(h.now + 20)
	h.nodes[x].Mover.PauseUntil(0)
	h.until("one is alone", func() bool { return len(h.newest().OwnersOf(0)) == 1 })
	h.until("it is answered", func() bool { return op.done })
	if op.status != wire.OK {
		t.Fatalf("status %d %s", op.status, op.result.Err)
	}
}

// All replicas need a full sync, and each waits for the third owner, whose disk is lost. An operator then declares it
// lost, which alone must let them continue.
func TestDeclaringAnOwnerLostUnblocksFullSyncs(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start = 3, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 500)
	h.syncAll()
	h.crash(c, false)
	h.heap.drop(evBoot)
	for _, n := range []int{a, b} {
		h.crash(n, true)
		h.heap.drop(evBoot)
		if err := h.nodes[n].disk.FullSync(0, true); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range []int{a, b} {
		h.bootAgain(h.nodes[n])
	}
	h.advance(h.now + 3000)
	if h.acts(a) || h.acts(b) {
		t.Fatal("in sync without the third")
	}
	h.becomes(a, c, ring.Lost)
	h.until("both act", func() bool { return h.acts(a) && h.acts(b) })
	h.do(b, opGet)
}

// The row of the remaining owner has vanished, which no clock shows. The leaving owner has the last copy, and must not
// delete it before the two were compared.
func lastGoodCopy(t testing.TB) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	h.do(b, opSet)
	h.advance(h.now + 500)
	h.syncAll()
	h.nodes[b].disk.do(change{kind: changeCollect, key: h.keys[0]})
	h.nodes[b].disk.sync()
	h.lose = func(_, _ int, frame []byte) bool { return h.carries(frame, wire.MsgHashed) }
	h.leaving(b, x)
	h.advance(h.now + 4000)
	h.lose = nil
	h.until("it has left", func() bool { return h.gone(x) })
	if r := h.do(b, opGet); !r.result.Found() {
		t.Fatal("the last copy went with who left")
	}
}

func TestTheLastGoodCopyIsComparedBeforeDeletion(t *testing.T) { lastGoodCopy(t) }

// One of two owners has its position, but does not serve it yet. The other, which is leaving, gives up its own only
// after the first has confirmed that it serves.
func givenUpTooEarly(t testing.TB) {
	h := mover(t, func(c *Config) { c.members, c.start = 2, 1 })
	h.do(0, opSet)
	h.nodes[1].Mover.PauseUntil(1 << 60)
	h.joins(0, 1)
	h.nodes[1].Mover.PauseUntil(1 << 60)
	h.leaving(0, 0)
	h.until("the newcomer is near", func() bool { return h.nodes[1].Syncer.NearlyCaughtUp(0, 0) })
	h.lost(1, wire.MsgSynced)
	h.nodes[1].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool { return h.newest().Position(0, h.nodes[1].id) >= 0 })
	h.advance(h.now + 2000)
	if len(h.newest().OwnersOf(0)) != 2 {
		t.Fatal("given up, and the other does not act")
	}
	h.lose = nil
	h.until("given up", func() bool { return len(h.newest().OwnersOf(0)) == 1 })
	h.do(1, opGet)
}

func TestAPositionIsGivenUpOnlyAfterConfirmation(t *testing.T) { givenUpTooEarly(t) }

// A learner has an unreadable row, which incremental syncs cannot update, and learners take no part in comparisons. It
// takes another full sync.
func TestALearnerWithACorruptRow(t *testing.T) {
	h := mover(t, nil)
	a, x, y := h.owner(0), h.owner(2), 3
	h.do(a, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	h.nodes[y].disk.do(change{kind: changeCorrupt, key: h.keys[0]})
	h.nodes[y].disk.sync()
	h.do(a, opSet)
	h.nodes[y].Mover.PauseUntil(0)
	h.until("it acts", func() bool { return h.acts(y) })
	if h.nodes[y].disk.live[0].corrupted[h.keys[0]] {
		t.Fatal("it has taken the position with a row that it cannot read")
	}
	h.do(y, opGet)
}

// All owners are lost. One surviving member has just handed over its position and is leaving; the other has no data.
// The forced map gives the partition to the first, and the second syncs from it. If the second got the position at
// once, it would wait for a full sync, and the first would wait for an owner to take its data.
func TestAReplicaWithDataContinuesAfterAForcedMap(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.every = 5, 100 })
	a, b, x, y, z := h.owner(0), h.owner(1), h.owner(2), 3, 4
	written := h.do(a, opSet)
	h.syncAll()
	h.joins(a, y)
	h.leaves(a, x, y)
	h.nodes[y].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool { return h.acts(y) })
	h.joins(a, z)
	h.takeDisks([]*node{h.nodes[a], h.nodes[b], h.nodes[y]})
	h.force()
	for h.restartSurvivor() {
	}
	h.until("the other one has the position", func() bool { return h.nodes[x].up && h.nodes[z].up && h.acts(z) })
	if r := h.do(z, opGet); string(r.result.Value) != written.value {
		t.Fatalf("%q is read where %q was written", r.result.Value, written.value)
	}
}

// The only surviving owner was in a full sync, and is to hand its position to the other survivor. That one waits for
// the owner, so the owner must not wait for it.
func TestAnOutgoingOwnerWaitsForNoNode(t *testing.T) {
	h := mover(t, func(c *Config) { c.every = 100 })
	a, b, x, y := h.owner(0), h.owner(1), h.owner(2), 3
	written := h.do(a, opSet)
	h.syncAll()
	h.joins(a, y)
	h.leaves(a, x, y)
	if err := h.nodes[x].disk.FullSync(0, true); err != nil {
		t.Fatal(err)
	}
	h.takeDisks([]*node{h.nodes[a], h.nodes[b]})
	h.force()
	for h.restartSurvivor() {
	}
	h.until("the position is given", func() bool { return h.nodes[x].up && h.nodes[y].up && h.acts(y) })
	if r := h.do(y, opGet); string(r.result.Value) != written.value {
		t.Fatalf("%q is read where %q was written", r.result.Value, written.value)
	}
}

// The first owner is leaving, and has not received the map that says so. While its lease lasts, the others withhold
// newer writes, although they have a new first owner.
func promisedByTheOldMap(t testing.TB) {
	h := mover(t, func(c *Config) { c.lease = 150 })
	x, a, y := h.owner(0), h.owner(1), 3
	h.do(x, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	alone := func() bool {
		h.begin(x, opGet)
		return h.nodes[x].Coord.Leases.Hold(0)
	}
	h.until("it answers alone", alone)
	h.lose = func(_, to int, frame []byte) bool { return to == x && h.carries(frame, wire.MsgMap, wire.MsgAgree) }
	h.nodes[y].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool {
		return alone() && h.nodes[a].disk.ring.Position(0, h.nodes[x].id) < 0
	})
	h.advance(h.now + 200)
	h.holds()
}

func TestALeaseOutlivesTheMap(t *testing.T) { promisedByTheOldMap(t) }
