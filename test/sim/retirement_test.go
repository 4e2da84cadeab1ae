package sim

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// This file holds directed histories of actor retirement and garbage collection, which random search rarely reaches.
// The same functions also run with the planted bugs that they detect (planted_test.go).

func TestADotThatAnotherOwnerHoldsIsNotVoid(t *testing.T)                { heldElsewhere(t) }
func TestAnOwnerThatLacksADotDoesNotRetireItsActor(t *testing.T)         { retiredWithoutADot(t) }
func TestAFrameOfARetiredActorIsFenced(t *testing.T)                     { lateFrame(t) }
func TestALateHandshakeOfARetiredActorIsFenced(t *testing.T)             { lateHandshake(t) }
func TestARemovedNodeLearnsOfItsRemoval(t *testing.T)                    { untoldThatItLeft(t) }
func TestRetirementWaitsForFramesOfAnotherNodesEarlierBoot(t *testing.T) { toldAndLost(t) }
func TestAnActorThatOnlyAVectorNamesIsRetired(t *testing.T)              { onlyNamed(t) }
func TestAComparisonAnswersAfterGarbageCollection(t *testing.T)          { lateComparison(t) }
func TestATombstoneWaitsForAVersionInFlight(t *testing.T)                { lateVersion(t) }
func TestADeletedCountMayArriveAgain(t *testing.T)                       { lateCount(t) }
func TestATombstoneOfCountsIsCollectedWhenTheyExpire(t *testing.T)       { endedCounts(t) }
func TestAWrongClockCollectsNothing(t *testing.T)                        { wrongClock(t) }
func TestAFlushKeepsUnseenWrites(t *testing.T)                           { flushWithAGap(t) }

func TestATruncatedVectorIsRestored(t *testing.T) { truncatedVector(t) }

// truncatedVector makes a row's vector lose the entries of other actors. The versions are the same everywhere, so only
// a hash that includes the vector detects it. No GC watermark covers the entries, because nothing is collected.
func truncatedVector(t testing.TB) {
	h := newHistory(t, func(c *Config) { c.compares = 300 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 100)
	h.part(a, b, 400)
	h.part(a, c, 400)
	h.do(b, opSet)
	h.advance(h.now + 1000)
	h.syncAll()
	key, disk := h.keys[0], h.nodes[c].disk
	row := disk.live[0].rows[key]
	vector := ownVector(row)
	if len(vector) == len(row.Vector) || !h.oracle.sameVectors(key) {
		t.Fatal("nothing to take away")
	}
	disk.do(change{kind: changePut, key: key, row: causal.Row{Versions: row.Versions, Vector: vector}})
	disk.sync()
	h.advance(h.now + 3000)
	h.holds()
	if !h.oracle.sameVectors(key) {
		t.Fatal("the vector is not back")
	}
}

// newGCHistory returns a history with two keys, in which garbage is collected and actors are retired quickly. It has no
// other timers.
func newGCHistory(t testing.TB, change func(*Config)) *history {
	return newHistory(t, func(c *Config) {
		c.keys, c.every, c.gcEvery, c.retireAfter, c.wild = 2, 300, 100, 100, true
		if change != nil {
			change(c)
		}
	})
}

// put writes one of the keys, and requires an acknowledgement if wait is set.
func (h *history) put(at, key int, wait bool) *operation {
	h.advance(h.now + 1)
	op := h.newOp(opSet, h.keys[key])
	op.node, op.begun = at, h.now
	h.trace("node %d op %d SET %s", at, op.id, op.key)
	h.nodes[at].take(input{kind: evClient, ops: []*operation{op}})
	h.advance(h.now + 20)
	h.holds()
	if wait && op.status != wire.OK {
		h.t.Fatalf("op %d: status %d %s", op.id, op.status, op.result.Err)
	}
	return op
}

// losing calls run while the frames that lost selects are dropped.
func (h *history) losing(lost func(from, to int, kind wire.Kind) bool, run func()) {
	before := h.lose
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, err := wire.DecodeFrame(frame)
		if err != nil {
			h.t.Fatal(err)
		}
		return slices.ContainsFunc(withoutBlocks(msgs), func(msg wire.Message) bool { return lost(from, to, msg.Kind) })
	}
	run()
	h.lose = before
}

// settles checks that in the end all garbage is collected, and no write is lost.
func (h *history) settles() {
	for range 60 {
		h.syncAll()
		h.advance(h.now + 200)
		h.holds()
	}
	h.converge()
	h.holds()
	if what := h.oracle.heldBack(h.now + epochMs + 100_000); what != "" {
		h.t.Fatal("held back: " + what)
	}
}

// A value that one other owner took, and that is missing here, must not be declared void.
func heldElsewhere(t testing.TB) {
	h := newGCHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.losing(func(_, to int, k wire.Kind) bool { return to == c && k == wire.MsgWrite }, func() { h.put(a, 0, true) })
	pulled := func(to int, k wire.Kind) bool { return to != b && k == wire.MsgSynced }
	h.losing(func(_, to int, k wire.Kind) bool { return pulled(to, k) || to == b && k == wire.MsgWrite },
		func() { h.put(a, 1, true) })
	h.losing(func(_, to int, k wire.Kind) bool { return pulled(to, k) }, func() {
		h.crash(a, true)
		h.advance(h.now + 700)
		h.bootAgain(h.nodes[a])
		h.advance(h.now + 1200) // c starts a survey about the gap in its clock
	})
	h.settles()
}

// An owner that lacks an existing dot must not retire its actor.
func retiredWithoutADot(t testing.TB) {
	h := newGCHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.losing(func(_, to int, k wire.Kind) bool {
		return to == c && (k == wire.MsgWrite || k == wire.MsgSynced)
	}, func() {
		h.put(a, 0, true)
		h.losing(func(_, to int, k wire.Kind) bool {
			return k == wire.MsgWrite || to == c && k == wire.MsgSynced || to == b && k == wire.MsgSynced
		}, func() { h.put(a, 1, false) }) // nobody takes the second one
		h.put(a, 1, true)
		h.crash(a, true)
		h.advance(h.now + 700)
		h.bootAgain(h.nodes[a])
		h.advance(h.now + 1200)
	})
	h.settles()
}

// A write that was lost with its coordinator reaches one owner over an old connection, after its actor was retired. Its
// vector says that it replaced an acknowledged value.
func lateFrame(t testing.TB) {
	h := newGCHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.put(a, 0, true)
	h.advance(h.now + 100)
	h.slow(a, c, 4000)
	h.losing(func(_, to int, k wire.Kind) bool { return to == b && k == wire.MsgWrite }, func() { h.put(a, 0, false) })
	h.put(a, 1, true) // b has this one
	h.slow(a, c, 0)
	l, _ := h.link(a, c)
	h.crash(a, true)
	h.heap.list = slices.DeleteFunc(h.heap.list, func(e planned) bool { return e.kind == evDown && e.node == c })
	h.heap.drop(evBoot) // and restore the order
	l.planned = true    // c does not notice
	h.advance(h.now + 700)
	h.bootAgain(h.nodes[a])
	h.advance(h.now + 4000)
	h.holds()
	l.planned = false
	h.disconnect(h.nodes[c], h.nodes[a], 0)
	h.mayConnect(h.nodes[a], h.nodes[c])
	h.settles()
}

// A node stops in the middle of a handshake. The other end answers a survey that it has no connection to that node, and
// then receives the handshake, followed by a write.
func lateHandshake(t testing.TB) {
	h := newGCHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.put(a, 0, true)
	h.advance(h.now + 100)
	h.part(a, c, 20)
	greeting := func(e planned) bool { return e.kind == evUp && e.node == c && e.peer == a }
	for limit := h.now + 1000; !slices.ContainsFunc(h.heap.list, greeting); h.advance(h.now + 1) {
		if h.now > limit {
			t.Fatal("they do not connect")
		}
	}
	late := *h.heap.list[slices.IndexFunc(h.heap.list, greeting)].event
	h.heap.list = slices.DeleteFunc(h.heap.list, greeting)
	h.heap.drop(evBoot) // and restore the order
	late.at = h.now + 5000
	h.push(late)
	h.advance(h.now + 20)
	h.losing(func(_, to int, k wire.Kind) bool { return to == b && k == wire.MsgWrite }, func() { h.put(a, 0, false) })
	h.put(a, 1, true) // b has this one
	l, _ := h.link(a, c)
	l.planned = true // they do not connect again meanwhile
	h.crash(a, true)
	h.heap.drop(evBoot)
	h.advance(h.now + 700)
	h.bootAgain(h.nodes[a])
	h.advance(late.at + 100)
	h.holds()
	l.planned = false
	h.disconnect(h.nodes[c], h.nodes[a], 0)
	h.mayConnect(h.nodes[a], h.nodes[c])
	h.settles()
}

// The members have a map that omits one node, which has missed the decision.
func untoldThatItLeft(t testing.TB) {
	h := mover(t, nil)
	a, y := h.owner(0), 3
	h.nodes[y].Mover.PauseUntil(1 << 60) // it takes no position, and does not leave by itself
	h.joins(a, y)
	h.commands(a, "LEAVE", func(m *ring.Map) (*ring.Map, error) {
		return m.PlanState(h.nodes[y].id, nil, ring.Leaving)
	})
	h.advance(h.now + 300)
	next := h.nodes[a].disk.ring.Without(h.nodes[y].id)
	if next == nil {
		t.Fatal("it has a position")
	}
	for n := range y {
		h.nodes[n].adopt(next) // as if decided
		h.nodes[n].take(input{kind: evWork})
	}
	h.advance(h.now + 1000)
	h.holds()
	if h.nodes[y].disk.ring != nil && h.nodes[y].Moves.Removal() == nil {
		t.Fatal("it takes itself for a member")
	}
}

// Two nodes crash. The second had received a write of the first, sent it on, and lost it. That copy is still in flight
// to the third owner, which has not noticed the crash. Its answer that it lacks the dot would therefore be wrong.
func toldAndLost(t testing.TB) {
	h := newGCHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.advance(h.now + 100)
	h.losing(func(_, to int, k wire.Kind) bool { return to == b && (k == wire.MsgWrite || k == wire.MsgSynced) },
		func() { h.put(a, 0, true) })
	h.losing(func(_, to int, k wire.Kind) bool {
		return to == c && k == wire.MsgWrite || to == b && k == wire.MsgSynced
	}, func() { h.put(a, 1, true) })
	h.slow(c, b, 4000)
	h.writeBack(c, b)
	h.slow(c, b, 0)
	l, _ := h.link(b, c)
	l.planned = true
	h.crash(a, true)
	h.crash(c, true)
	h.heap.list = slices.DeleteFunc(h.heap.list, func(e planned) bool {
		return e.kind == evDown && e.node == b && e.peer == c
	})
	h.heap.drop(evBoot)
	h.advance(h.now + 300)
	h.bootAgain(h.nodes[c])
	h.bootAgain(h.nodes[a])
	h.losing(func(_, to int, k wire.Kind) bool {
		return to == b && (k == wire.MsgRetireActor || k == wire.MsgSynced)
	},
		func() { h.advance(h.now + 4500) })
	l.planned = false
	h.disconnect(h.nodes[b], h.nodes[c], 0)
	h.mayConnect(h.nodes[b], h.nodes[c])
	h.settles()
}

// writeBack sends a copy of the first key's row, as read repair does.
func (h *history) writeBack(from, to int) {
	n, key := h.nodes[from], []byte(h.keys[0])
	msg := wire.Message{
		Kind: wire.MsgWrite, ID: 1 << 40, Slot: ring.SlotOf(key), Key: key, ActorID: n.disk.live[0].ActorID,
		Row: n.disk.live[0].rows[h.keys[0]],
	}
	if msg.Row.Empty() {
		h.t.Fatal("there is no row")
	}
	wire.AppendFrames(nil, wire.Header{HLC: uint64(n.now()) << 16, Epoch: n.disk.ring.Epoch}, wire.Encoded{},
		[]wire.Message{msg}, 1<<14, 0, func(frame []byte) {
			h.transmit(n, to, slices.Clone(frame))
		})
}

// Only the vector of a tombstone names a dot that no clock has.
func onlyNamed(t testing.TB) {
	h := newGCHistory(t, func(c *Config) { c.wild, c.taken = false, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.losing(func(_, to int, k wire.Kind) bool { return to == b && k == wire.MsgWrite }, func() { h.put(a, 0, true) })
	h.crash(a, true)
	h.heap.drop(evBoot)
	h.advance(h.now + 1100)
	h.do(b, opDel)
	h.advance(h.now + 20)
	h.losing(func(_, to int, k wire.Kind) bool { return to == a && k == wire.MsgSynced }, func() {
		h.bootAgain(h.nodes[a])
		h.advance(h.now + 300)
		h.do(a, opGet) // brings the tombstone, not the dot of the value
		h.crash(b, true)
		h.crash(c, true)
		h.heap.drop(evBoot)
		h.advance(h.now + 100)
	})
	h.bootAgain(h.nodes[b])
	h.bootAgain(h.nodes[c])
	h.settles()
}

// The answer to a comparison arrives late: it was read before a deletion that this owner has since collected.
func lateComparison(t testing.TB) {
	// The timeout is long enough to wait for the answer.
	h := newGCHistory(t, func(c *Config) { c.keys, c.compares, c.timeout = 1, 400, 4*tombstoneAge })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	held := false
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, _ := wire.DecodeFrame(frame)
		kind := func(k wire.Kind) bool {
			return slices.ContainsFunc(withoutBlocks(msgs), func(msg wire.Message) bool { return msg.Kind == k })
		}
		if from == a && to == c {
			h.slow(a, c, 0)
		}
		if from == a && to == c && kind(wire.MsgFetched) && !held {
			held = true
			h.slow(a, c, tombstoneAge+400)
		}
		return !held && to == c && (kind(wire.MsgWrite) || kind(wire.MsgSynced))
	}
	h.put(a, 0, true)
	for limit := h.now + 3000; !held && h.now < limit; {
		h.advance(h.now + 1)
	}
	h.do(b, opDel)
	h.collectAll()
	h.collectOld()
	if !held || h.rows() != 0 {
		h.t.Fatalf("asked: %v, %d rows", held, h.rows())
	}
	h.settles()
}

// A tombstone stays until every owner has the dots below it, because it must supersede a version that is still in
// flight.
func lateVersion(t testing.TB) {
	h := newGCHistory(t, func(c *Config) { c.keys, c.taken = 1, true })
	a, b := h.owner(0), h.owner(1)
	h.slow(a, b, 3000)
	h.put(a, 0, true) // at a and c; on its way to b
	h.slow(a, b, 0)
	h.losing(func(from, to int, k wire.Kind) bool { return to == b && k == wire.MsgSynced }, func() {
		h.do(a, opDel)
		for range 10 {
			h.syncAll()
			h.advance(h.now + 200)
		}
	})
	if h.rows() != 3 {
		h.t.Fatalf("%d rows while a version is on its way", h.rows())
	}
	h.advance(h.now + 2000)
	h.settles()
}

// A deleted count arrives again, as part of a count that another owner wrote before it knew of the deletion. Only the
// tombstone records how much of it was deleted, so the tombstone waits for all that any owner had before.
func lateCount(t testing.TB) {
	h := newGCHistory(t, func(c *Config) { c.keys, c.counts, c.hedge = 1, true, 20 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	add := func() *operation {
		op := h.newOp(opIncrement, h.keys[0])
		op.by, op.value = 5, ""
		return op
	}
	h.finish(a, add())
	h.advance(h.now + 50)
	h.losing(func(from, _ int, k wire.Kind) bool {
		return from == b && (k == wire.MsgWrite || k == wire.MsgRow || k == wire.MsgSynced)
	}, func() {
		h.part(a, b, 100)
		h.start(b, add()) // on top of the first, and not replicated
		h.advance(h.now + 1200)
		h.do(a, opDel)
		for range 10 {
			h.syncAll()
			h.advance(h.now + 200)
		}
	})
	h.settles()
	if r := h.do(c, opGet); string(r.result.Value) != "5" {
		h.t.Fatalf("%q is left: 5 were added on top of 5 that were deleted", r.result.Value)
	}
}

// A deleted count is a sibling of a concurrent one with a TTL, so the tombstone must stay until that expires. It must
// then be collected, although there are no further writes to any key.
func endedCounts(t testing.TB) {
	h := newGCHistory(t, func(c *Config) { c.keys, c.counts, c.hedge = 1, true, 20 })
	a, b := h.owner(0), h.owner(1)
	add := func() *operation {
		op := h.newOp(opIncrement, h.keys[0])
		op.by, op.value = 5, ""
		return op
	}
	h.finish(a, add())
	expire := h.newOp(opExpire, h.keys[0])
	expire.ttl = 8000
	h.finish(a, expire)
	h.advance(h.now + 50)
	h.losing(func(from, _ int, k wire.Kind) bool {
		return from == b && (k == wire.MsgWrite || k == wire.MsgRow || k == wire.MsgSynced)
	}, func() {
		h.part(a, b, 100)
		h.start(b, add())
		h.advance(h.now + 1200)
		h.do(a, opDel)
	})
	h.syncAll()
	h.advance(h.now + 3000)
	if h.rows() != 3 {
		t.Fatalf("%d rows while the count lives", h.rows())
	}
	h.settles()
}

// One owner's clock is an hour ahead, so a version looks expired there. That owner must not collect it, or its row
// would delete the version everywhere.
func wrongClock(t testing.TB) {
	h := newGCHistory(t, func(c *Config) { c.keys, c.expiry = 1, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	op := h.newOp(opExpire, h.keys[0])
	op.ttl = 1_000_000
	h.finish(a, op)
	h.advance(h.now + 100)
	h.setClock(h.nodes[c], hour)
	for range 10 {
		h.syncAll()
		h.advance(h.now + 200)
	}
	h.holds()
	h.setClock(h.nodes[c], 0)
	h.advance(h.now + noticed + 50)
	for _, at := range []int{a, b, c} {
		if r := h.do(at, opGet); !r.result.Found() {
			h.t.Fatalf("node %d has forgotten a value that lives for a quarter of an hour", at)
		}
	}
}

// The clocks that a flush is built from have a gap. The dot before the newest belongs to a write that only its
// unreachable coordinator has, so the flush has not seen it.
func flushWithAGap(t testing.TB) {
	h := newGCHistory(t, func(c *Config) { c.flushes = true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.losing(func(from, _ int, k wire.Kind) bool {
		return from == a && (k == wire.MsgWrite || k == wire.MsgSynced)
	}, func() {
		h.put(a, 0, false)
		h.advance(h.now + 1100) // it is given up
	})
	h.losing(func(from, _ int, k wire.Kind) bool { return from == a && k == wire.MsgSynced }, func() {
		h.put(a, 1, true)
		h.advance(h.now + 20)
		h.part(a, b, 1500)
		h.part(a, c, 1500)
		h.do(b, wire.OpFlush)
		h.advance(h.now + 100)
	})
	h.advance(h.now + 3000)
	h.holds()
	get := h.newOp(opGet, h.keys[0])
	if r := h.finish(c, get); !r.result.Found() {
		h.t.Fatal("the flush dropped a write that it had not seen")
	}
}

// A count expires with a concurrent string, which two owners have collected before the count reaches them. The owner
// that has both must end it everywhere, whether or not it is the coordinator.
func TestACountEndsWithAStringThatOthersHaveCollected(t *testing.T) {
	for _, x := range []struct {
		position int
		level    levelPlan
	}{{0, levelOn}, {1, levelOn}, {0, levelStaysAt3}, {1, levelStaysAt3}} {
		h := newGCHistory(t, func(c *Config) {
			c.keys, c.counts, c.expiry, c.hedge, c.level = 1, true, true, 20, x.level
		})
		both, other := h.owner(x.position), h.owner(1-x.position)
		h.losing(func(from, _ int, k wire.Kind) bool {
			return from == both && (k == wire.MsgWrite || k == wire.MsgRow || k == wire.MsgSynced)
		}, func() {
			h.part(both, other, 600)
			add := h.newOp(opIncrement, h.keys[0])
			add.by, add.value = 5, ""
			h.start(both, add)
			set := h.newOp(opSet, h.keys[0])
			set.ttl = 1500
			h.finish(other, set)
			for range 20 {
				h.syncAll()
				h.advance(h.now + 200)
			}
			if row := h.nodes[both].disk.live[0].rows[h.keys[0]]; h.rows() != 1 || len(row.Versions) != 2 {
				t.Fatalf("%d rows are left, and the owner of the count has %v", h.rows(), row)
			}
		})
		h.settles()
		if h.rows() != 0 {
			t.Errorf("%d rows are left", h.rows())
		}
	}
}
