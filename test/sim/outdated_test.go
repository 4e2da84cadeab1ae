package sim

import (
	"fmt"
	"reflect"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// These histories have a replica with an outdated row: the owners have deleted its key and collected the tombstone.

// A former owner takes a later write from a comparison, becomes a learner, and passes its row on.
func TestTheEvictionOfARetiredReplicaSparesLaterWrites(t *testing.T) {
	report(t, sealingSeeds+20*workloadSeeds+70177, 60)
}

// The restored node gets a copy of the next write before an answer to its syncs.
func TestARestoredRowLeavesALaterWriteAlone(t *testing.T) {
	forEachOutdatedRow(t, func(x *restoredNode) {
		x.bootAgain(x.restored)
		x.advance(x.now + 300)
		x.write(x.owner(1))
		x.advance(x.now + 300)
		x.wantLaterWrite()
	})
}

// The restored node coordinates a read, because no other owner is connected yet when the read arrives.
func TestARestoredRowLeavesWhatAReadBringsAlone(t *testing.T) {
	forEachOutdatedRow(t, func(x *restoredNode) {
		x.advance(x.now + 2000)
		x.write(x.owner(1))
		if ttl := x.readAtBoot("pttl"); ttl != -1 {
			x.t.Errorf("the restored node answers PTTL with %d", ttl)
		}
		x.wantLaterWrite()
	})
}

func TestARestoredNodeReadsNoDeletedKey(t *testing.T) {
	forEachOutdatedRow(t, func(x *restoredNode) {
		x.advance(x.now + 2000)
		if x.readAtBoot("exists") != 0 {
			x.t.Error("the key exists")
		}
	})
}

// restoredNode is a history in which a node goes back to a time before a key was deleted.
type restoredNode struct {
	*split
	restored *node
	write    func(at int)
}

// forEachOutdatedRow runs a history for each type and form, and for each state in which the copy may have the key.
func forEachOutdatedRow(t *testing.T, history func(x *restoredNode)) {
	states := map[string]func(s *split){
		"live":       func(*split) {},
		"with a TTL": func(s *split) { s.run(s.owner(1), "pexpire", "60000") },
		"evicted":    func(s *split) { s.evict(s.owner(1)) },
	}
	for name, prepare := range states {
		for _, w := range ttlWrites {
			for _, large := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s, %s, large %v", name, w.command, large), func(t *testing.T) {
					s := &split{history: newHistory(t, func(c *Config) {
						c.strict, c.contexts, c.grown = false, false, large
						c.every, c.gcEvery, c.ranges = 100, 50, 1
					})}
					x := &restoredNode{split: s, restored: s.nodes[s.owner(0)]}
					x.write = func(at int) { s.run(at, w.command, w.args...) }
					x.write(s.owner(1))
					prepare(s)
					x.deleteAndRestore()
					history(x)
				})
			}
		}
	}
}

// deleteAndRestore copies the node's disk, deletes the key, waits until the owners have collected it, and puts the copy
// back. The node is then stopped, and will get no answer to its syncs.
func (x *restoredNode) deleteAndRestore() {
	key, n := x.keys[0], x.restored
	x.advance(x.now + 20)
	n.disk.sync()
	old := n.disk.synced.clone()
	x.run(x.owner(1), "del")
	x.wait(9000)
	if old[0].rows[key].Empty() || !n.disk.live[0].rows[key].Empty() {
		x.t.Fatal("the copy lacks the row, or the row is not collected")
	}
	x.lost(n.index, wire.MsgSynced)
	x.oracle.loses(n, old)
	x.stop(n, old)
	n.lostTail = true
	x.heap.drop(evBoot)
}

// readAtBoot starts the node, sends it a read of the key at once, and returns the integer reply.
func (x *restoredNode) readAtBoot(command string) int64 {
	x.bootAgain(x.restored)
	read := x.newOp(types.Named(command), x.keys[0])
	read.any = true
	x.start(x.restored.index, read)
	x.advance(x.now + 1500)
	if read.status != wire.OK {
		x.t.Fatalf("the read has the status %d", read.status)
	}
	return read.result.Int
}

// wantLaterWrite lets the node sync, and checks that all owners hold the later write as it was made.
func (x *restoredNode) wantLaterWrite() {
	key := x.keys[0]
	written := x.nodes[x.owner(1)].disk.live[0].rows[key].Flat().Versions
	x.lose = nil
	x.part(x.restored.index, x.owner(1), 10) // a new connection repeats the lost requests
	x.wait(9000)
	for _, n := range x.ownersOf(key) {
		if row := n.disk.live[0].rows[key].Flat(); !reflect.DeepEqual(row.Versions, written) {
			x.t.Errorf("node %d has %+v, but the write was %+v", n.index, row.Versions, written)
		}
	}
	if ttl := x.run(x.owner(1), "pttl"); ttl != -1 {
		x.t.Errorf("PTTL is %d", ttl)
	}
}
