package sim

import (
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// This file holds directed histories, which random search reaches rarely or never. Each is a world in which the test
// injects the faults instead of the adversary. All checks of the oracle run as in any world.

type history struct {
	*World
	t testing.TB
}

// newHistory makes a world without the election, so that cutting one link is enough to get two coordinators.
// Durable clocks travel only in syncs, which the history starts.
func newHistory(t testing.TB, change func(*Config)) *history { return newHistoryOfSeed(t, 1, change) }

// newHistoryOfSeed is newHistory with the nodes of the workload that a seed selects.
func newHistoryOfSeed(t testing.TB, seed uint64, change func(*Config)) *history {
	cfg := Config{
		n: 3, r: 2, w: 2, q: 1, members: 3, keys: 1, strict: true, faults: true, contexts: true, latency: 1,
		entries: 1000,
		every:   1 << 40, gcEvery: 1 << 40, retireAfter: 1 << 40, hedge: 1 << 40, syncs: 1 << 30, timeout: 1000,
		pause: 1, storm: calm, asked: 64, noElection: true, polls: true,
	}
	if change != nil {
		change(&cfg)
	}
	h := &history{build(seed, newRandom(1), cfg, nil), t}
	h.verbose = func(line string) { t.Log(line) }
	h.advance(400) // connected, and pulled once
	return h
}

// first, second and third are the nodes in the order of the only partition's owners.
func (h *history) owner(i int) int { return h.ownersOf(h.keys[0])[i].index }

// begin starts an operation on the only key.
func (h *history) begin(at int, code types.Code) *operation {
	op := h.newOp(code, h.keys[0])
	if code == wire.OpFlush {
		op.key, h.flushing = "", op
	}
	h.start(at, op)
	return op
}

func (h *history) start(at int, op *operation) {
	op.node, op.begun = at, h.now
	h.trace("node %d op %d %s", at, op.id, codeName(op.code))
	h.nodes[at].take(input{kind: evClient, ops: []*operation{op}})
}

func (h *history) do(at int, code types.Code) *operation {
	op := h.newOp(code, h.keys[0])
	if code == wire.OpFlush {
		op.key, h.flushing = "", op
	}
	return h.finish(at, op)
}

// finish runs an operation to its end.
func (h *history) finish(at int, op *operation) *operation {
	h.advance(h.now + 1)
	h.start(at, op)
	for limit := h.now + 3000; !op.done && h.now < limit && h.broken == nil; {
		h.advance(h.now + 1)
	}
	h.holds()
	if op.status != wire.OK {
		h.t.Fatalf("op %d %s: status %d %s", op.id, codeName(op.code), op.status, op.result.Err)
	}
	return op
}

func (h *history) holds() {
	h.t.Helper()
	if h.broken != nil {
		h.t.Fatal(h.broken)
	}
}

// slow delays the frames from one node to another by the given ms.
func (h *history) slow(from, to int, ms int64) {
	l, dir := h.link(from, to)
	l.stall[dir] = h.now + ms
}

// part disconnects two nodes until now + ms.
func (h *history) part(a, b int, ms int64) {
	l, _ := h.link(a, b)
	l.cut = [2]int64{h.now + ms, h.now + ms}
	h.disconnect(h.nodes[a], h.nodes[b], 0)
	h.disconnect(h.nodes[b], h.nodes[a], 0)
	h.advance(h.now + 5)
}

func (h *history) crash(at int, lose bool) {
	n := h.nodes[at]
	if lose {
		left := n.disk.afterLoss(0)
		h.oracle.loses(n, left)
		h.stop(n, left)
	} else {
		h.stop(n, nil)
	}
}

// lost drops every frame to one node that has an item of these kinds.
func (h *history) lost(to int, kinds ...wire.Kind) {
	before := h.lose
	h.lose = func(f, t int, frame []byte) bool {
		return to == t && h.carries(frame, kinds...) || before != nil && before(f, t, frame)
	}
}

// carries reports whether a frame has an item of these kinds.
func (h *history) carries(frame []byte, kinds ...wire.Kind) bool {
	_, msgs, err := wire.DecodeFrame(frame)
	if err != nil {
		h.t.Fatal(err)
	}
	return slices.ContainsFunc(withoutBlocks(msgs), func(msg wire.Message) bool {
		return slices.Contains(kinds, msg.Kind)
	})
}

// A flush drops the versions that it had seen everywhere, even if its coordinator never had a row for the key. No
// vector there can show that the value is gone, so a reader omits it only if it is told of the flush itself.
func TestReaderIsToldOfAFlush(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.taken = true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(a, wire.MsgSynced)
	h.lost(c, wire.MsgSynced)
	h.part(a, b, 300)
	h.part(a, c, 300)
	h.do(b, opSet)
	h.advance(h.now + 900) // b and c have the value; a, connected again, has no row
	h.lost(c, wire.MsgFlush)
	h.do(a, wire.OpFlush)
	h.do(c, opGet)
}

// A node restarts its request IDs after a boot. Requests of its earlier incarnation must not be answered on the new
// connection, or a client would get OK for a write that was never applied.
func TestAnswersToAnEarlierIncarnationAreNotSent(t *testing.T) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(b, wire.MsgWrite) // the first write waits at a for its second copy
	h.lost(c, wire.MsgWrite)
	old := h.begin(b, opSet)
	old.client = h.clients0()
	h.advance(h.now + 20)
	h.crash(b, false)
	h.advance(h.now + 1)
	h.bootAgain(h.nodes[b])
	h.lost(a, wire.MsgOp) // the new incarnation's first request does not arrive
	for h.nodes[b].session[a] == 0 {
		h.advance(h.now + 1)
	}
	fresh := h.begin(b, opSet)
	h.advance(h.now + 975) // the first write has timed out, the second has not
	if fresh.done {
		t.Fatalf("answered with status %d although its question was lost", fresh.status)
	}
	h.holds()
}

// clients0 is a client that stops after its operation.
func (h *history) clients0() *client { return &client{waiting: 2} }

// A replica that lost its tail does not get in sync by syncing from another that lost its tail. With W=3 and R=1, one
// copy may suffice for a read, and two may be lost.
func TestTwoReplicasWithLostTailsDoNotPutEachOtherInSync(t *testing.T) { twoLostTails(t) }

func twoLostTails(t testing.TB) {
	h := newHistory(t, func(c *Config) { c.r, c.w = 1, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.crash(c, false) // it has the value, and is down
	for _, n := range []int{a, b} {
		h.crash(n, true)
		h.bootAgain(h.nodes[n])
	}
	h.heap.drop(evBoot)
	h.advance(h.now + 3000)
	if h.nodes[a].CaughtUp() || h.nodes[b].CaughtUp() {
		t.Fatal("in sync without the only copy that has the value")
	}
	h.bootAgain(h.nodes[c])
	h.advance(h.now + 3000)
	if r := h.do(a, opGet); !r.result.Found() {
		t.Fatal("the value is gone")
	}
}

// An owner acknowledges a copy, loses its last second, and gets in sync again from the third owner, which has no copy
// yet. With R=1 it then answers reads alone. The write must not be acknowledged before that owner has the copy again.
func TestAnOwnerLostBeforeTheReplyHasAcknowledgedNothing(t *testing.T) { lostAcknowledgement(t) }

func lostAcknowledgement(t testing.TB) {
	h := newHistory(t, func(c *Config) { c.r, c.w, c.timeout = 1, 3, 600 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.slow(a, c, 1200)
	write := h.begin(a, opSet)
	h.advance(h.now + 20)
	h.nodes[a].Coord.Paused(2400) // longer than the owner waits after its boot
	h.losing(func(from, to int, k wire.Kind) bool { return from == a && to == b && k == wire.MsgSynced }, func() {
		h.crash(b, true)
		h.bootAgain(h.nodes[b])
		h.heap.drop(evBoot)
		for limit := h.now + 2500; !write.done && h.now < limit; {
			h.advance(h.now + 1)
		}
		if write.status != wire.OK || !write.done {
			t.Fatalf("status %d", write.status)
		}
		if r := h.do(b, opGet); !r.result.Found() {
			t.Fatal("an acknowledged value is missing at an owner that answers alone")
		}
	})
}

// drop removes the scheduled events of a kind.
func (h *heap) drop(kind eventKind) {
	h.list = slices.DeleteFunc(h.list, func(e planned) bool { return e.kind == kind })
	list := h.list
	h.list = nil
	for _, e := range list {
		h.push(*e.event)
	}
}

// One clock is a second behind another. Both are within 500 ms of the rest, so no node counts as skewed. The operations
// that its node forwards must not look late.
func TestForwardingWithClocksASecondApart(t *testing.T) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.nodes[a].offset, h.nodes[c].offset = 500, -700
	h.part(a, c, 10)
	h.part(a, b, 10)
	h.advance(h.now + 1000)
	h.do(c, opSet)
	h.do(b, opGet)
}

// The answer to a read can be late too. A value that was deleted and collected meanwhile is neither returned nor
// stored.
func TestAReadReplyMayArriveAfterGarbageCollection(t *testing.T) {
	// later frames overtake the answer
	h := newHistory(t, func(c *Config) { c.wild, c.timeout, c.hedge, c.noChecks = true, 4*tombstoneAge, 50, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgWrite)
	h.lost(b, wire.MsgRead) // a is the only one that answers
	h.do(a, opSet)
	h.advance(h.now + 50)
	h.slow(a, c, 2*tombstoneAge+700)
	read := h.begin(c, opGet)
	h.untilSent(a, c)
	h.slow(a, c, 0)
	h.do(b, opDel)
	h.collectAll()
	h.collectAll() // c has synced the tombstone and fsynced it by now
	if h.rows() != 0 || read.done {
		t.Fatalf("%d rows, read: %v", h.rows(), read.done)
	}
	h.advance(h.now + 900)
	if !read.done {
		t.Fatal("no answer")
	}
	h.holds()
	if r := h.do(c, opGet); r.result.Found() {
		t.Fatalf("a deleted value is back: %q", r.result.Value)
	}
}

// untilSent waits until a frame from one node to another is under way.
func (h *history) untilSent(from, to int) {
	h.t.Helper()
	sent := func(e planned) bool { return e.kind == evFrame && e.peer == from && e.node == to && e.at > h.now+100 }
	for limit := h.now + 300; !slices.ContainsFunc(h.heap.list, sent); h.advance(h.now + 1) {
		if h.now > limit {
			h.t.Fatal("nothing was sent")
		}
	}
}

// syncAll fsyncs every node.
func (h *history) syncAll() {
	for _, n := range h.nodes {
		n.disk.sync()
	}
}

// pullAll lets every node sync from every connected peer.
func (h *history) pullAll() {
	for _, n := range h.nodes {
		for peer, s := range n.session {
			if s != 0 {
				n.Syncer.Up(n.now(), h.nodes[peer].id)
			}
		}
	}
	h.advance(h.now + 100)
	h.holds()
}

// tombstoneAge is the minimum lifetime of a tombstone, in ms: see antientropy.Collector.
const tombstoneAge = 1000

// collectAll lets the owners exchange their durable clocks, and collect the tombstones that are old enough.
func (h *history) collectAll() {
	h.t.Helper()
	h.advance(h.now + tombstoneAge)
	h.collectOld()
}

func (h *history) collectOld() {
	h.t.Helper()
	h.syncAll()
	h.pullAll()
	for _, n := range h.nodes {
		n.Collector.Install(n.now(), n.disk.ring) // look now
	}
	h.advance(h.now + 100)
	h.holds()
}

// rows counts the rows of the only key.
func (h *history) rows() (n int) {
	for _, x := range h.nodes {
		n += len(x.disk.live[0].rows)
	}
	return n
}

// A value that only its coordinator holds is not returned before another owner has it. Otherwise a failure of the
// coordinator would make a value disappear that a read has returned.
func TestAValueOfOneOwnerIsNotShown(t *testing.T) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(b, wire.MsgWrite)
	h.lost(c, wire.MsgWrite)
	h.begin(a, opSet)
	h.advance(h.now + 10)
	read := h.begin(a, opVGet)
	h.advance(h.now + 900)
	if read.done {
		t.Fatalf("status %d, and the value stands on one owner", read.status)
	}
	h.holds()
}

// The effect of a flush leaves its coordinator in read answers, before any other node has the flush itself. If the
// flush were lost then, replicas with equal clocks would differ forever. Random search reaches this once in 5 million
// histories.
func TestAFlushSurvivesThePowerCutOfItsCoordinator(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every = 500 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 50)
	for _, n := range h.nodes {
		n.disk.sync()
	}
	for _, to := range []int{b, c} {
		h.lost(to, wire.MsgFlush)
		h.lost(to, wire.MsgSynced)
	}
	h.begin(a, wire.OpFlush)
	h.advance(h.now + 20)
	if r := h.do(b, opGet); r.result.Found() {
		t.Fatal("b was not told")
	}
	h.crash(a, true)
	h.lose = nil
	h.advance(h.now + 3000)
	h.converge()
	h.holds()
}

// A reader writes its result back to an owner that lacks it, which does not answer. Another owner can confirm it
// instead.
func TestAWriteBackIsHedged(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.n, c.r, c.w, c.members, c.hedge = 5, 3, 3, 5, 50 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgWrite)
	written, begun := h.do(a, opSet), h.now
	if read := h.do(b, opGet); string(read.result.Value) != written.value || h.now-begun > 200 {
		t.Fatalf("%q is read after %d ms where %q was written", read.result.Value, h.now-begun, written.value)
	}
}

// The first owner is slow to confirm the reader's row. Another owner, which was asked instead, lacks the row and does
// not store it. The slow answer suffices.
func TestASlowAnswerConfirms(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.hedge = 50 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgWrite)
	written := h.do(a, opSet)
	h.lost(a, wire.MsgWrite)
	h.slow(a, b, 60)
	if read := h.do(b, opGet); string(read.result.Value) != written.value {
		t.Fatalf("%q is read where %q was written", read.result.Value, written.value)
	}
}
