package coord

import (
	"encoding/binary"
	"slices"

	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// checker lets the reads of a tick share one request to each preferred coordinator, which names their partitions. The
// answer has a digest of its replica clock for each, and follows all copies that it has sent. Two replicas
// with the same clock have the same rows. So if the local digest is the same, two owners held the local row at a moment
// after the read began, which is all that a quorum read would show. Any other outcome starts that quorum read.
//
// A check relies on no lease, and on no order of messages: whatever is late or lost makes the clocks differ.
type checker struct {
	*local
	view *View
	out  *sender
	eval *Evaluator
	ops  *opTable

	checks     []*check // in the order in which they began
	free       []*check
	partitions []checkedPartition
	waiting    int    // reads in all checks
	confirmed  []bool // scratch space of compare
}

// check is one request, and the reads that wait for its answer.
type check struct {
	id         uint64
	peer       ring.NodeID
	place      int    // 1 + the index of its message in the outbox; 0: that has left, so no read may join
	partitions []byte // the body of that message
	reads      []checkedRead
	begun      int64
	hedgeAt    int64
}

// checkedRead is a local client's read in a check.
type checkedRead struct {
	op    *wire.Op
	token uint64
	index int32
	at    int32 // of its partition in the check
}

// checkedPartition is the state of a partition.
type checkedPartition struct {
	check     *check // the last one that named it, if that still has this id
	id        uint64
	at        int32
	skipUntil int64 // a check has failed, and until then reads would only be delayed by another
}

const (
	skipPeriod    = 100  // ms
	maxFreeChecks = 16   // kept for reuse
	maxKeptReads  = 4096 // capacity of such a check
)

// add makes a read wait for a check if it can, and reports whether it did.
func (c *checker) add(op *wire.Op, token uint64, index int) bool {
	if c.cfg.NoChecks || needsCoordinator(op) || op.Code.Spans() || op.ReadOne ||
		c.cfg.Travel.Time(c.cfg.Travel.Weight(op)) > 0 {
		return false
	}
	x := &c.partitions[op.Partition]
	if (x.check == nil || x.check.id != x.id || x.check.place == 0) && !c.name(op.Partition) {
		return false
	}
	x.check.reads = append(x.check.reads, checkedRead{op, token, int32(index), x.at})
	c.waiting++
	if c.eval.runner.Uses != nil && !runner.IsNoUse(op) {
		c.out.sendUse(x.check.peer, op.Ref())
	}
	return true
}

// name adds a partition to this tick's check, unless that would probably be in vain, and reports whether it did.
func (c *checker) name(p ring.Partition) bool {
	x := &c.partitions[p]
	if c.ring.OwnersOf(p)[0] == c.cfg.Self || c.now < x.skipUntil {
		return false
	}
	peer, ok := c.partner(p)
	if !ok {
		return false
	}
	k := c.open(peer)
	if k == nil {
		return false
	}
	x.check, x.id, x.at = k, k.id, int32(len(k.partitions)/2)
	k.partitions = binary.BigEndian.AppendUint16(k.partitions, uint16(p))
	c.out.box(peer).Items[k.place-1].Blob = k.partitions
	return true
}

// partner returns the peer that makes a read quorum of a partition together with this node, if there is one.
func (c *checker) partner(p ring.Partition) (_ ring.NodeID, ok bool) {
	owners := c.ring.OwnersOf(p)
	if !c.inSync(p) || c.replicaOf(p) == nil || quorum(c.cfg.R, owners) != 2 || c.view.skewed[c.cfg.Self] ||
		len(c.view.full) > 0 || c.store.Full() {
		return 0, false
	}
	peer, ok := c.view.preferred(p, owners)
	return peer, ok && peer != c.cfg.Self
}

// open returns this tick's check for a peer, or nil if the peer is late with an answer or cannot give one.
func (c *checker) open(peer ring.NodeID) *check {
	for _, k := range c.checks {
		switch {
		case k.peer != peer:
		case k.place != 0:
			return k
		case len(k.reads) == 0:
			return nil
		}
	}
	if !c.Levels.Supports(peer, ring.Level4) || c.Spans.Divided(peer) {
		return nil
	}
	k := c.newCheck()
	k.id, k.peer, k.begun, k.hedgeAt = c.ops.reserve(), peer, c.now, c.now+c.hedger.delay(c.cfg.Hedge)
	c.out.send(peer, wire.MsgCheck, k.id)
	k.place = len(c.out.box(peer).Items)
	c.checks = append(c.checks, k)
	return k
}

func (c *checker) newCheck() *check {
	n := len(c.free)
	if n == 0 {
		return new(check)
	}
	k := c.free[n-1]
	c.free = c.free[:n-1]
	return k
}

// sent ends the tick: a read must not use a request that left before it began.
func (c *checker) sent() {
	for _, k := range c.checks {
		k.place = 0
	}
}

// take removes the first check that matches, and returns it, or nil if there is none.
func (c *checker) take(match func(*check) bool) *check {
	i := slices.IndexFunc(c.checks, match)
	if i < 0 {
		return nil
	}
	k := c.checks[i]
	c.checks = slices.Delete(c.checks, i, i+1)
	c.waiting -= len(k.reads)
	k.id = 0
	return k
}

// recycle keeps the memory of a check that take has returned, unless its message is still in the outbox.
func (c *checker) recycle(k *check) {
	if k.place == 0 && len(c.free) < maxFreeChecks && cap(k.reads) <= maxKeptReads {
		clear(k.reads)
		k.reads, k.partitions = k.reads[:0], k.partitions[:0]
		c.free = append(c.free, k)
	}
}

// paused is Machine.Paused.
func (c *checker) paused(ms int64) {
	for _, k := range c.checks {
		k.begun += ms
		k.hedgeAt += ms
	}
}

// compare returns, for each partition of a check, whether the peer's answer confirms the local rows. The list is valid
// until the next call.
func (c *checker) compare(k *check, digests []byte) []bool {
	c.confirmed = c.confirmed[:0]
	for i := range len(k.partitions) / 2 {
		p := ring.Partition(binary.BigEndian.Uint16(k.partitions[2*i:]))
		peer, ok := c.partner(p)
		ok = ok && peer == k.peer && len(digests) >= 8*i+8 &&
			binary.BigEndian.Uint64(digests[8*i:]) == c.store.Replica(p).Clock.Digest()
		if !ok {
			c.partitions[p].skipUntil = c.now + skipPeriod
		}
		c.confirmed = append(c.confirmed, ok)
	}
	return c.confirmed
}

// onCheck answers a check. The digest is 0 for a partition in which a request for a row might have to wait.
func (r *responder) onCheck(from ring.NodeID, it *wire.Message) {
	answer := r.out.send(from, wire.MsgChecked, it.ID)
	blob := &r.out.box(from).digests
	blob.close()
	locked := r.lockedPartitions()
	for list := it.Blob[:min(len(it.Blob), 2*ring.Slots)]; len(list) >= 2; list = list[2:] {
		p, digest := ring.Partition(binary.BigEndian.Uint16(list)), uint64(0)
		if rep := r.replicaOf(p); rep != nil && r.inSync(p) && !r.grants.Quiet(p, false) &&
			len(r.proposals.byPartition[p]) == 0 && !locked[p] {
			digest = rep.Clock.Digest()
		}
		blob.bytes = binary.BigEndian.AppendUint64(blob.bytes, digest)
	}
	answer.Blob = blob.open()
}

// lockedPartitions returns the partitions in which this node has locks.
func (r *responder) lockedPartitions() (locked map[ring.Partition]bool) {
	if r.locks.active() {
		locked = map[ring.Partition]bool{}
	}
	for slot := range r.locks.slots { // order-free: a set
		locked[r.ring.PartitionOfSlot(slot)] = true
	}
	return locked
}
