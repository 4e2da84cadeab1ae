package sim

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// This file holds directed histories of full syncs. TestAReadReplyMayArriveAfterGarbageCollection covers late read
// replies. The frames of two answers to one sync request cannot be mixed, because an answer is one message.

func everyActor(causal.Actor) bool { return true }

// losesDisk destroys a node's disk, and lets a new node boot and replace it.
func (h *history) losesDisk(at int) {
	n := h.nodes[at]
	left := newState(h.cfg.q)
	h.oracle.loses(n, left)
	h.stop(n, left)
	h.renewIdentity(n)
	h.heap.drop(evBoot)
	h.advance(h.now + 20) // the others see it gone
	h.bootAgain(n)
}

// Both sides of a network partition trim log entries that the other lacks. Each is then behind the other, and all
// replicas must get in sync and converge.
func TestBothSidesOfANetworkPartitionTrimTheirLogs(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges, c.strict = 300, 1, false })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 500)
	h.part(a, b, 1000)
	h.part(a, c, 1000)
	alone := h.begin(a, opSet) // refused: a cannot reach another owner
	h.do(b, opSet)
	h.advance(h.now + 100)
	if !alone.done {
		t.Fatal("no answer")
	}
	for _, n := range []int{a, b, c} {
		h.trimAt(h.nodes[n], 0, everyActor)
	}
	h.advance(h.now + 1000)
	h.converge()
	h.holds()
	if h.stats.fullSyncs == 0 {
		t.Fatal("no replica took a full sync")
	}
	h.finalReads()
	h.holds()
}

// A write that its coordinator could not replicate, and then trimmed from its log, is on no other node. That does not
// block a full sync.
func TestACapTrimOfAnUnconfirmedWrite(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges = 300, 1 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 500)
	h.lost(b, wire.MsgWrite, wire.MsgSynced)
	h.lost(c, wire.MsgWrite, wire.MsgSynced)
	h.begin(a, opSet)
	h.advance(h.now + 1100)
	h.trimAt(h.nodes[a], 0, everyActor)
	h.lose = nil
	h.advance(h.now + 1000)
	h.converge()
	h.finalReads()
	h.holds()
}

// The log may be trimmed in the middle of a sync: after an incomplete answer, and before the next request.
func TestACapTrimDuringAnIncrementalSync(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges, c.entries, c.keys = 400, 1, 1, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.part(b, c, 4000)
	h.part(a, c, 500)
	for _, key := range h.keys {
		h.doKey(a, opSet, key)
	}
	trimmed := false
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, err := wire.DecodeFrame(frame)
		if err != nil {
			t.Fatal(err)
		}
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgSynced && from == a && to == c && len(msg.Entries) > 0 && !trimmed {
				trimmed = true
				h.trimAt(h.nodes[a], 0, everyActor)
			}
		}
		return false
	}
	h.advance(h.now + 3000)
	if !trimmed {
		t.Fatal("there was no second piece")
	}
	for _, key := range h.keys {
		if r := h.doKey(c, opGet, key); !r.result.Found() {
			t.Fatalf("%s is gone", key)
		}
	}
	h.advance(h.now + 2000)
	h.converge()
	h.finalReads()
	h.holds()
}

func (h *history) doKey(at int, code types.Code, key string) *operation {
	was := h.keys[0]
	h.keys[0] = key
	defer func() { h.keys[0] = was }()
	return h.do(at, code)
}

// Between two ranges, the source changes a row that it has already sent. The adopted clock must not cover that change.
func TestTheSourceWritesBetweenTwoRanges(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges, c.keys = 400, 1, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	for _, key := range h.keys {
		h.doKey(a, opSet, key)
	}
	h.advance(h.now + 500)
	first := h.inOrder(0)[0]
	var late *operation
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, _ := wire.DecodeFrame(frame)
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgFullSync && msg.Digest == 1 && late == nil {
				late = h.newOp(opSet, first)
				late.node, late.begun = a, h.now
				h.nodes[a].take(input{kind: evClient, ops: []*operation{late}})
			}
		}
		return false
	}
	h.losesDisk(c)
	h.advance(h.now + 3000)
	if late == nil || !late.done || late.status != wire.OK {
		t.Fatal("not written between two ranges")
	}
	h.converge()
	h.part(a, c, 2000) // c's reads now use only its own row and b's
	h.part(a, b, 2000)
	if r := h.doKey(c, opGet, first); string(r.result.Value) != late.value {
		t.Fatalf("%q instead of %q", r.result.Value, late.value)
	}
	h.advance(h.now + 3000)
	h.converge()
	h.holds()
}

// The source restarts between two ranges and has lost its tail, so its rows lack dots that its first clock covered.
func TestTheSourceLosesItsTailBetweenTwoRanges(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges, c.keys = 400, 1, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	for _, key := range h.keys {
		h.doKey(a, opSet, key)
	}
	h.advance(h.now + 500)
	for _, n := range h.nodes {
		n.disk.sync()
	}
	last := h.inOrder(0)[2]
	h.lost(c, wire.MsgWrite)
	write := h.doKey(a, opSet, last) // on a, not synced, and on b
	h.nodes[b].disk.sync()
	h.lose = nil
	crashed := false
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, _ := wire.DecodeFrame(frame)
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgFullSynced && msg.Digest == 0 && from == a && !crashed {
				crashed = true
				h.push(event{at: h.now + 3, kind: evClient, node: -1})
			}
		}
		return false
	}
	h.losesDisk(c)
	h.part(b, c, 1500) // so that a becomes the source
	for limit := h.now + 3000; !crashed && h.now < limit; {
		h.advanceTo(a, &crashed)
	}
	if !crashed {
		t.Fatal("no range was read")
	}
	h.advance(h.now + 4000)
	h.converge()
	if r := h.doKey(c, opGet, last); string(r.result.Value) != write.value {
		t.Fatalf("%q instead of %q", r.result.Value, write.value)
	}
	h.holds()
}

// advanceTo lets a ms pass, and crashes the node with the loss of its tail once it is time.
func (h *history) advanceTo(at int, due *bool) {
	h.heap.drop(evClient)
	h.advance(h.now + 1)
	h.heap.drop(evClient)
	if *due {
		h.crash(at, true)
	}
}

// A new node with the name of a node that lost its disk takes over its replica positions, and no acknowledged write is
// missing.
func TestALostDiskIsReplaced(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges, c.keys = 400, 2, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgWrite, wire.MsgSynced)
	for _, key := range h.keys {
		h.doKey(a, opSet, key) // on a and b
	}
	h.advance(h.now + 300)
	before := h.newest()
	h.losesDisk(b)
	h.lose = nil
	h.advance(h.now + 3000)
	h.converge()
	m := h.newest()
	if m.Epoch != before.Epoch+1 || m.Position(0, h.nodes[b].id) != before.Position(0, before.OwnersOf(0)[1]) {
		t.Fatalf("epoch %d, owners %v", m.Epoch, m.OwnersOf(0))
	}
	for _, key := range h.keys {
		if r := h.doKey(b, opGet, key); !r.result.Found() {
			t.Fatalf("%s is gone", key)
		}
	}
	h.holds()
}

// A restored disk holds a value whose tombstone was collected everywhere. Neither a read nor a write through its node
// resurrects the value.
func TestARestoredBackupShowsNoDeletedValue(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges = 1<<30, 1 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(b, opSet)
	h.advance(h.now + 50)
	h.nodes[a].disk.sync()
	old := h.nodes[a].disk.synced.clone()
	h.do(b, opDel)
	h.advance(h.now + 50)
	for _, n := range h.nodes {
		n.disk.sync()
	}
	h.collectAll()
	h.lost(a, wire.MsgSynced) // it does not learn yet how far it went back
	h.oracle.loses(h.nodes[a], old)
	h.stop(h.nodes[a], old)
	h.nodes[a].lostTail = true
	h.heap.drop(evBoot)
	h.bootAgain(h.nodes[a])
	h.advance(h.now + 300)
	for _, at := range []int{a, b, c} {
		if r := h.do(at, opGet); r.result.Found() {
			t.Fatalf("node %d shows %q", at, r.result.Value)
		}
	}
	if r := h.do(a, opExpire); r.result.Int != 0 {
		t.Fatal("a deleted value got an expiry")
	}
	h.lose = nil
	h.part(a, b, 10)
	h.advance(h.now + 4000)
	h.converge()
	h.holds()
	if h.stats.fullSyncs == 0 {
		t.Fatal("it took no full sync")
	}
}

// readDuringFullSync runs a strict read while one owner has a value and is down, one has missed it, and one is in a
// full sync. It returns the client's result, and the check that failed.
func readDuringFullSync(t *testing.T) (*operation, *Failure) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges = 400, 1 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgWrite, wire.MsgSynced)
	h.do(a, opSet) // on a and b
	h.advance(h.now + 50)
	for _, n := range h.nodes {
		n.disk.sync()
	}
	h.lost(b, wire.MsgFullSynced)
	h.losesDisk(b)
	h.advance(h.now + 2500)
	if r := h.nodes[b].disk.live[0]; r == nil || !r.Syncing {
		t.Fatal("b is not in a full sync")
	}
	h.crash(a, false)
	h.heap.drop(evBoot)
	h.advance(h.now + 1500)
	read := h.begin(c, opVGet)
	h.advance(h.now + 1500)
	return read, h.broken
}

func TestASyncingReplicaAnswersNoRead(t *testing.T) {
	read, broken := readDuringFullSync(t)
	if broken != nil || !read.done || read.status != wire.ClusterDown {
		t.Fatalf("%v, status %d", broken, read.status)
	}
}

// An in-sync source completes a full sync, but may lack writes that were acknowledged without it. The replica must
// therefore sync from enough other owners before it counts.
func TestAReplicaCatchesUpAfterAFullSyncBeforeItCounts(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.every, c.ranges = 400, 1 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgWrite, wire.MsgSynced)
	h.do(a, opSet) // on a and b
	h.advance(h.now + 50)
	h.losesDisk(b)
	h.part(a, b, 4000) // c is the source
	h.advance(h.now + 2500)
	if r := h.nodes[b].disk.live[0]; r == nil || r.Syncing {
		t.Fatal("b took no full sync")
	}
	if h.nodes[b].Syncer.InSync(0) {
		t.Fatal("b counts")
	}
	h.part(a, c, 1500)
	read := h.begin(c, opVGet)
	h.advance(h.now + 1100)
	h.holds()
	if read.status != wire.ClusterDown {
		t.Fatalf("status %d", read.status)
	}
	h.lose = nil
	h.advance(h.now + 2000)
	h.converge()
	h.finalReads()
	h.holds()
}
