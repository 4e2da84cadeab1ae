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

// A node goes back to a time when it held an eviction. It gets a copy of the next write before an answer to its syncs.
func TestARestoredEvictionSparesLaterWrites(t *testing.T) {
	s := &split{history: newHistory(t, func(c *Config) {
		c.strict, c.contexts, c.every, c.gcEvery, c.ranges = false, false, 100, 50, 1
	})}
	key, restored, writer := s.keys[0], s.nodes[s.owner(0)], s.owner(1)
	s.run(writer, "hset", "old", "1")
	s.evict(writer)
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
	s.bootAgain(restored)
	s.advance(s.now + 300)
	written := s.finish(writer, s.newCommand("hset", key, "new", "1"))
	s.advance(s.now + 300)

	s.lose = nil
	s.part(restored.index, writer, 10) // a new connection repeats the lost requests
	s.wait(9000)
	s.wantOnly(written.id, written.id)
}
