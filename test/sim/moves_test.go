package sim

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// This file holds directed histories of moves, which random search rarely reaches. The owners are a, b and x, and the
// new node y is to take x's position.

// mover returns a history with three owners and one node that is not a member.
func mover(t testing.TB, change func(*Config)) *history {
	return newHistory(t, func(c *Config) {
		c.members, c.start, c.moves, c.every, c.syncs, c.ranges = 4, 3, 1<<40, 200, 200, 2
		if change != nil {
			change(c)
		}
	})
}

// commands lets the members decide a successor of a node's map.
func (h *history) commands(at int, what string, plan func(m *ring.Map) (*ring.Map, error)) {
	h.t.Helper()
	next, err := plan(h.nodes[at].disk.ring)
	if err != nil {
		h.t.Fatal(err)
	}
	before := h.newest().Epoch
	h.propose(h.nodes[at], next, what)
	for limit := h.now + 2000; h.newest().Epoch == before && h.now < limit; {
		h.advance(h.now + 1)
	}
	h.holds()
}

func (h *history) joins(at, n int) {
	h.t.Helper()
	h.commands(at, "JOIN", func(m *ring.Map) (*ring.Map, error) { return m.PlanJoin(h.nodes[n].member, h.away(at)) })
	h.push(event{at: h.now + 10, kind: evJoin, node: n, bootID: h.nodes[n].bootID})
	for limit := h.now + 3000; h.nodes[n].disk.ring == nil && h.now < limit; {
		h.advance(h.now + 1)
	}
	h.advance(h.now + 500)
}

// leaves plans a member's removal. No node takes its position before near allows it.
func (h *history) leaves(at, x, y int) {
	h.t.Helper()
	h.nodes[y].Mover.PauseUntil(1 << 60)
	h.commands(at, "LEAVE", func(m *ring.Map) (*ring.Map, error) {
		return m.PlanState(h.nodes[x].id, nil, ring.Leaving)
	})
	for limit := h.now + 3000; !h.nodes[y].Syncer.NearlyCaughtUp(0, h.nodes[x].id); h.advance(h.now + 10) {
		if h.now > limit {
			h.t.Fatal("the newcomer does not come near")
		}
	}
}

// Two owners are cut off, and have not received the map that moves a position. The other owners must see the writes
// that these two acknowledge, so the new owner must not serve before the previous holder has the map.
func oldHolderCutOff(t testing.TB) {
	h := mover(t, nil)
	a, b, x, y := h.owner(0), h.owner(1), h.owner(2), 3
	h.do(a, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	h.lose = func(from, to int, frame []byte) bool { // no map reaches a and x
		if to != a && to != x {
			return false
		}
		hd, msgs, _ := wire.DecodeFrame(frame)
		for i := range msgs {
			if msgs[i].Kind == wire.MsgMap && len(msgs[i].Blob) > 0 ||
				msgs[i].Kind == wire.MsgAgree && hd.Epoch > h.nodes[to].disk.ring.Epoch {
				return true
			}
		}
		return false
	}
	taken := h.nodes[y].disk.ring.WithPositionsTaken(h.nodes[y].id,
		func(ring.Partition, ring.NodeID) bool { return true })
	h.nodes[y].adopt(taken) // as if decided: a and x have accepted, and miss the outcome
	h.nodes[y].take(input{kind: evWork})
	h.advance(h.now + 1500)
	for _, n := range []int{a, x} {
		h.part(n, b, 4000)
		h.part(n, y, 4000)
	}
	h.begin(a, opSet)
	h.advance(h.now + 900)
	h.begin(b, opVGet)
	h.advance(h.now + 900)
	h.holds()
}

func TestALearnerWaitsUntilItsPredecessorHasTheMap(t *testing.T) { oldHolderCutOff(t) }

// taking returns a history in which only a and x have a value, and y has just been given x's position. The answers of a
// and x to y's syncs and comparisons are lost.
func taking(t testing.TB, before func(h *history, a, x int)) (h *history, a, b int) {
	h = mover(t, func(c *Config) { c.every = 100 })
	a, b, x, y := h.owner(0), h.owner(1), h.owner(2), 3
	h.do(a, opSet)
	h.syncAll()
	h.joins(a, y)
	h.leaves(a, x, y)
	h.lose = func(from, to int, frame []byte) bool {
		return from != b &&
			(to == b && h.carries(frame, wire.MsgWrite, wire.MsgSynced, wire.MsgFetched) ||
				to == y && h.carries(frame, wire.MsgSynced, wire.MsgFetched))
	}
	h.do(a, opSet)
	if before != nil {
		before(h, a, x)
	}
	h.nodes[y].Mover.PauseUntil(0)
	h.advance(h.now + 500)
	if h.newest().Position(0, h.nodes[y].id) < 0 {
		t.Fatal("the position is not given")
	}
	return h, a, b
}

// readWithout reads from the others once a node is cut off.
func (h *history) readWithout(a, b int) {
	for i := range h.nodes {
		if i != a {
			h.part(a, i, 3000)
		}
	}
	h.begin(b, opVGet)
	h.advance(h.now + 1100)
	h.holds()
}

// A learner must sync from its predecessor, or from enough other owners. One sync is not enough.
func takenWithoutItsHolder(t testing.TB) {
	h, a, b := taking(t, nil)
	h.readWithout(a, b)
}

func TestALearnerGetsTheDataOfItsPosition(t *testing.T) { takenWithoutItsHolder(t) }

// The predecessor has lost its tail, so it lacks some data of its position.
func promotedFromLostTail(t testing.TB) {
	h, a, b := taking(t, func(h *history, a, x int) {
		h.nodes[a].disk.sync()
		before := h.lose
		h.lose = func(from, to int, frame []byte) bool {
			return before(from, to, frame) || from == a && to == x && h.carries(frame, wire.MsgSynced, wire.MsgFetched)
		}
		h.crash(x, true)
		h.heap.drop(evBoot)
		h.advance(h.now + 300)
		h.bootAgain(h.nodes[x])
		h.advance(h.now + 300)
	})
	h.lose = func(from, to int, frame []byte) bool {
		return from == a && h.carries(frame, wire.MsgSynced, wire.MsgWrite, wire.MsgFetched)
	}
	h.advance(h.now + 500)
	h.readWithout(a, b)
}

func TestAPredecessorWithALostTailIsNotEnough(t *testing.T) { promotedFromLostTail(t) }

// The sole owner leaves. The new node first becomes a second owner, and no operation fails.
func TestTheSoleOwnerLeaves(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start = 2, 1 })
	h.do(0, opSet)
	h.joins(0, 1)
	h.commands(0, "LEAVE", func(m *ring.Map) (*ring.Map, error) {
		return m.PlanState(h.nodes[0].id, nil, ring.Leaving)
	})
	for limit := h.now + 10_000; h.newest().Moving() > 0 || len(h.newest().OwnersOf(0)) != 1; {
		h.do(1, opGet)
		if h.now > limit {
			t.Fatal("still there: ", h.lists(h.newest()))
		}
		h.do(1, opSet)
	}
}

// A value is on an owner and on a leaving node, whose position has just moved to another node. Then that new holder and
// the owner are permanently lost. The surviving owner lacks the value, so under the forced map it must ask the former
// holder.
func forcedWithoutHearing(t testing.TB) {
	h := mover(t, func(c *Config) { c.every = 100 })
	b, a, x, y := h.owner(0), h.owner(1), h.owner(2), 3
	h.do(b, opSet)
	h.syncAll()
	h.joins(a, y)
	h.leaves(a, x, y)
	h.lost(a, wire.MsgWrite, wire.MsgSynced)
	h.do(b, opSet)
	h.nodes[y].Mover.PauseUntil(0)
	for limit := h.now + 3000; h.newest().Position(0, h.nodes[y].id) < 0 ||
		h.nodes[y].disk.live[0].Syncing; h.advance(h.now + 10) {
		if h.now > limit {
			t.Fatal("the position is not taken")
		}
	}
	h.takeDisks([]*node{h.nodes[b], h.nodes[y]})
	h.force()
	for h.restartSurvivor() {
	}
	for limit := h.now + 5000; !h.nodes[a].up || !h.nodes[x].up; h.advance(h.now + 10) {
		if h.now > limit {
			t.Fatal("they do not start again")
		}
	}
	h.begin(a, opVGet)
	h.advance(h.now + 1100)
	h.holds()
}

func TestAfterAForcedMapAReplicaAsksAllRemainingNodes(t *testing.T) { forcedWithoutHearing(t) }

// Two of three owners have acknowledged a value that the third lacks, and both leave at once. They stay until the third
// has the value.
func TestTheLastNodeHasAllData(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.start, c.moves, c.every, c.syncs, c.ranges = 3, 1<<40, 200, 200, 2 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.lost(c, wire.MsgWrite, wire.MsgSynced)
	two := h.do(a, opSet)
	for _, x := range []int{a, b} {
		h.commands(c, "LEAVE", func(m *ring.Map) (*ring.Map, error) {
			return m.PlanState(h.nodes[x].id, nil, ring.Leaving)
		})
	}
	h.advance(h.now + 3000)
	if r := h.do(c, opGet); string(r.result.Value) != two.value {
		t.Fatalf("%q is read after %q with %s", r.result.Value, two.value, h.lists(h.newest()))
	}
	h.lose = nil
	for limit := h.now + 5000; h.newest().Moving() > 0; h.advance(h.now + 10) {
		if h.now > limit {
			t.Fatal("they never leave: ", h.lists(h.newest()))
		}
	}
	if r := h.do(c, opGet); string(r.result.Value) != two.value {
		t.Fatalf("%q is read after %q", r.result.Value, two.value)
	}
}
