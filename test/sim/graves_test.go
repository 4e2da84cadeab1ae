package sim

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Histories of what lives that ended leave behind, and of what is forgotten: random search rarely meets them. The same
// functions run with the planted bugs that they are there for (planted_test.go).

func TestWhatAnotherOwnerHoldsIsNotVoid(t *testing.T)            { heldElsewhere(t) }
func TestAnOwnerThatLacksADotDoesNotClose(t *testing.T)          { closedBehind(t) }
func TestAFrameOfAnEarlierBootAfterAClosing(t *testing.T)        { lateFrame(t) }
func TestAnEarlierBootIsHeardAfterAClosing(t *testing.T)         { lateGreeting(t) }
func TestANonMemberIsToldSo(t *testing.T)                        { untoldThatItLeft(t) }
func TestWhatAnEarlierBootOfAnotherToldIsWaitedFor(t *testing.T) { toldAndLost(t) }
func TestADotThatOnlyAVectorNamesIsClosed(t *testing.T)          { onlyNamed(t) }
func TestAComparisonAnswersAfterGarbageCollection(t *testing.T)  { lateComparison(t) }
func TestATombstoneWaitsForAVersionOnItsWay(t *testing.T)        { lateVersion(t) }
func TestADeletedCountMayComeOnceMore(t *testing.T)              { lateCount(t) }
func TestWhatRemembersCountsGoesWithThem(t *testing.T)           { endedCounts(t) }
func TestAWrongClockCollectsNothing(t *testing.T)                { wrongClock(t) }
func TestAFlushLeavesWhatItHadNotSeen(t *testing.T)              { holeyFlush(t) }

func TestARobbedVectorIsPutBack(t *testing.T) { robbedVector(t) }

// robbedVector: a row loses what its vector knew of others. Versions are the same everywhere, and only a hash that has
// the vector in it tells; while nothing is forgotten no horizon covers it.
func robbedVector(t testing.TB) {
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

// grave is a world of two keys that forgets and closes quickly, without timers of its own but those.
func grave(t testing.TB, change func(*Config)) *history {
	return newHistory(t, func(c *Config) {
		c.keys, c.every, c.reapEvery, c.closeAfter, c.wild = 2, 300, 100, 100, true
		if change != nil {
			change(c)
		}
	})
}

// put writes to one of the keys and waits for the answer, if there is to be one.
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

// losing runs something while frames between nodes that carry a kind are lost.
func (h *history) losing(lost func(from, to int, kind wire.Kind) bool, run func()) {
	before := h.lose
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, err := wire.DecodeFrame(frame)
		if err != nil {
			h.t.Fatal(err)
		}
		return slices.ContainsFunc(msgs, func(msg wire.Message) bool { return lost(from, to, msg.Kind) })
	}
	run()
	h.lose = before
}

// settles proves that everything is forgotten in the end, and nothing lost.
func (h *history) settles() {
	for range 60 {
		h.syncAll()
		h.advance(h.now + 200)
		h.holds()
	}
	h.rest()
	h.holds()
	if what := h.oracle.heldBack(h.now + epochMs + 100_000); what != "" {
		h.t.Fatal("held back: " + what)
	}
}

// A value that one other owner took, and that is missing here, must not be declared void.
func heldElsewhere(t testing.TB) {
	h := grave(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.losing(func(_, to int, k wire.Kind) bool { return to == c && k == wire.MsgWrite }, func() { h.put(a, 0, true) })
	pulled := func(to int, k wire.Kind) bool { return to != b && k == wire.MsgSynced }
	h.losing(func(_, to int, k wire.Kind) bool { return pulled(to, k) || to == b && k == wire.MsgWrite },
		func() { h.put(a, 1, true) })
	h.losing(func(_, to int, k wire.Kind) bool { return pulled(to, k) }, func() {
		h.crash(a, true)
		h.advance(h.now + 700)
		h.bootAgain(h.nodes[a])
		h.advance(h.now + 1200) // c asks what became of its hole
	})
	h.settles()
}

// An owner that lacks a dot which exists must not close over it.
func closedBehind(t testing.TB) {
	h := grave(t, nil)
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

// A write that died with its coordinator arrives at one owner, in a connection that has outlived it, after it was
// closed: its vector says that it replaced a value which is safe.
func lateFrame(t testing.TB) {
	h := grave(t, nil)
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

// A boot ends in the middle of a greeting. The other end has told a closing that it is connected with nobody there, and
// hears the greeting afterwards, with a write behind it.
func lateGreeting(t testing.TB) {
	h := grave(t, nil)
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

// The members have a map that does not list one of them any more, which has missed how it was decided.
func untoldThatItLeft(t testing.TB) {
	h := mover(t, nil)
	a, y := h.owner(0), 3
	h.nodes[y].Mover.PauseUntil(1 << 60) // it takes nothing, and does not leave by itself
	h.joins(a, y)
	h.commands(a, "LEAVE", func(m *ring.Map) (*ring.Map, error) {
		return m.PlanState(h.nodes[y].id, nil, ring.Leaving)
	})
	h.advance(h.now + 300)
	next := h.nodes[a].disk.ring.Without(h.nodes[y].id)
	if next == nil {
		t.Fatal("it has a place")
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

// Two lives end. What the second had taken of the first, told, and lost, is still on its way to the third owner, which
// has not noticed: its word that it does not know the dot would be worth nothing.
func toldAndLost(t testing.TB) {
	h := grave(t, nil)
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

// writeBack sends a copy of the first key's row, as a read does that has met an owner without it.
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

// A dot that no clock has is named by the vector of a tombstone alone.
func onlyNamed(t testing.TB) {
	h := grave(t, func(c *Config) { c.wild, c.taken = false, true })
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

// The answer to a comparison is a late message: it was read before a deletion that was reaped here meanwhile.
func lateComparison(t testing.TB) {
	h := grave(t, func(c *Config) { c.keys, c.compares, c.timeout = 1, 400, 4*ripe }) // the answer is waited for
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	held := false
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, _ := wire.DecodeFrame(frame)
		kind := func(k wire.Kind) bool {
			return slices.ContainsFunc(msgs, func(msg wire.Message) bool { return msg.Kind == k })
		}
		if from == a && to == c {
			h.slow(a, c, 0)
		}
		if from == a && to == c && kind(wire.MsgFetched) && !held {
			held = true
			h.slow(a, c, ripe+400)
		}
		return !held && to == c && (kind(wire.MsgWrite) || kind(wire.MsgSynced))
	}
	h.put(a, 0, true)
	for limit := h.now + 3000; !held && h.now < limit; {
		h.advance(h.now + 1)
	}
	h.do(b, opDel)
	h.reapAll()
	h.reapRipe()
	if !held || h.rows() != 0 {
		h.t.Fatalf("asked: %v, %d rows", held, h.rows())
	}
	h.settles()
}

// A tombstone waits until no owner lacks a dot below it: it is what will drop a version that is still on its way.
func lateVersion(t testing.TB) {
	h := grave(t, func(c *Config) { c.keys, c.taken = 1, true })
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

// A count that was deleted comes once more, as part of one that was made elsewhere before the deletion was known there.
// Only the tombstone knows how much of it is over, so the tombstone waits for whatever any owner had before.
func lateCount(t testing.TB) {
	h := grave(t, func(c *Config) { c.keys, c.counts, c.hedge = 1, true, 20 })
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
		h.start(b, add()) // on top of the first, and nobody is told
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

// A count that was deleted stands beside one that was made meanwhile and has an end: the deletion must be remembered as
// long as that. When it has ended nobody writes to the key any more, nor is anything else written.
func endedCounts(t testing.TB) {
	h := grave(t, func(c *Config) { c.keys, c.counts, c.hedge = 1, true, 20 })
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

// An hour too early, by the clock of one owner, a version has expired. It must not be forgotten there: what that owner
// tells of it would delete it everywhere.
func wrongClock(t testing.TB) {
	h := grave(t, func(c *Config) { c.keys, c.expiry = 1, true })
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

// The clocks that a flush is made of have a hole: the dot before the newest one is of a write that only its coordinator
// has, which cannot be reached. The flush had not seen it.
func holeyFlush(t testing.TB) {
	h := grave(t, func(c *Config) { c.flushes = true })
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
