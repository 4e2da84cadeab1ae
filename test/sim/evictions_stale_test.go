package sim

import (
	"testing"

	"shoal/internal/wire"
)

// These histories have a replica that still holds an eviction which the owners have cleared and collected.

// A former owner takes a later write from a comparison, becomes a learner, and passes its row on.
func TestTheEvictionOfARetiredReplicaSparesLaterWrites(t *testing.T) {
	report(t, sealingSeeds+20*workloadSeeds+70177, 60)
}

// The restored node gets a copy of the next write before an answer to its syncs.
func TestARestoredEvictionSparesLaterWrites(t *testing.T) {
	x := newRestoredEviction(t)
	x.bootAgain(x.restored)
	x.advance(x.now + 300)
	x.writeAgain()
	x.advance(x.now + 300)
	x.wantLaterWrite()
}

// The restored node coordinates a read, because no other owner is connected yet when the read arrives.
func TestARestoredEvictionSparesWhatAReadBrings(t *testing.T) {
	x := newRestoredEviction(t)
	x.advance(x.now + 2000)
	x.writeAgain()
	x.bootAgain(x.restored)
	read := x.newCommand("hlen", x.keys[0])
	x.start(x.restored.index, read)
	x.advance(x.now + 1500)
	if read.status != wire.OK || read.result.Int != 1 {
		t.Errorf("the read has the status %d, and finds %d fields", read.status, read.result.Int)
	}
	x.wantLaterWrite()
}

// restoredEviction is a history in which a node goes back to a time when it held an eviction.
type restoredEviction struct {
	*split
	restored *node
	written  *operation
}

// newRestoredEviction copies a disk with an eviction, waits until the owners have collected that, and puts the copy
// back. The node is then stopped, and will get no answer to its syncs.
func newRestoredEviction(t *testing.T) *restoredEviction {
	s := &split{history: newHistory(t, func(c *Config) {
		c.strict, c.contexts, c.every, c.gcEvery, c.ranges = false, false, 100, 50, 1
	})}
	key, restored := s.keys[0], s.nodes[s.owner(0)]
	s.run(s.owner(1), "hset", "old", "1")
	s.evict(s.owner(1))
	s.advance(s.now + 20)
	restored.disk.sync()
	old := restored.disk.synced.clone()
	s.wait(9000)
	if !old[0].rows[key].HasEviction() || !restored.disk.live[0].rows[key].Empty() {
		t.Fatal("the copy lacks the eviction, or its row is not collected")
	}
	s.lost(restored.index, wire.MsgSynced)
	s.oracle.loses(restored, old)
	s.stop(restored, old)
	restored.lostTail = true
	s.heap.drop(evBoot)
	return &restoredEviction{split: s, restored: restored}
}

func (x *restoredEviction) writeAgain() {
	x.written = x.finish(x.owner(1), x.newCommand("hset", x.keys[0], "new", "1"))
}

// wantLaterWrite lets the node sync, and checks that all owners hold the later write.
func (x *restoredEviction) wantLaterWrite() {
	x.lose = nil
	x.part(x.restored.index, x.owner(1), 10) // a new connection repeats the lost requests
	x.wait(9000)
	x.wantOnly(x.written.id, x.written.id)
}
