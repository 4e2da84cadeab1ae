package sim

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/wire"
)

// evict evicts the key at an owner.
func (s *split) evict(at int) {
	if op := s.evictionAt(s.nodes[at], s.keys[0]); op == nil || s.finish(at, op).result.Int != 1 {
		s.t.Fatalf("node %d does not evict the key", at)
	}
}

// wantOnly checks that the owners hold the values that the operations from one on have written, and nothing else.
func (s *split) wantOnly(first, last int) {
	for _, n := range s.ownersOf(s.keys[0]) {
		row, values := n.disk.live[0].rows[s.keys[0]], 0
		for _, v := range row.Versions {
			if f := s.oracle.byDot[v.Dot]; v.IsEviction() || !f.gone() && (f.op.id < first || f.op.id > last) {
				s.t.Fatalf("node %d keeps %s in %s", n.index, s.oracle.name(v.Dot), s.oracle.names(row))
			} else if !f.gone() {
				values++
			}
		}
		if values == 0 {
			s.t.Fatalf("node %d has lost the new key: %s", n.index, s.oracle.names(row))
		}
	}
}

// forEachSide runs a history for each type and form, with the eviction on either side of the network partition.
func forEachSide(t *testing.T, history func(s *split, write func(at int), evictor, writer int)) {
	for _, left := range []bool{true, false} {
		t.Run(fmt.Sprint("evicted on the left ", left), func(t *testing.T) {
			forEachTTLWrite(t, func(s *split, write func(at int)) {
				write(s.left)
				write(s.left)
				s.wait(400)
				s.cut(2000)
				if left {
					history(s, write, s.left, s.right)
				} else {
					history(s, write, s.right, s.left)
				}
			})
		})
	}
}

func TestAnEvictionLeavesNoPartOfAValue(t *testing.T) {
	forEachSide(t, func(s *split, write func(at int), evictor, writer int) {
		s.evict(evictor)
		write(writer)
		s.wait(9000)
		s.gone()
	})
}

func TestAKeyThatWasCreatedAgainSurvivesItsEviction(t *testing.T) {
	for _, both := range []bool{false, true} {
		forEachSide(t, func(s *split, write func(at int), evictor, writer int) {
			s.evict(evictor)
			first := len(s.ops)
			write(evictor)
			write(evictor)
			last := len(s.ops) - 1
			write(writer)
			if both {
				s.evict(writer)
			}
			s.wait(9000)
			s.wantOnly(first, last)
		})
	}
}

func TestAnIncrementDoesNotOutliveTheNumberThatWasEvicted(t *testing.T) {
	s := newSplit(t, false)
	s.run(s.left, "set", "100")
	s.wait(400)
	s.cut(2000)
	s.evict(s.right)
	s.run(s.left, "incr")
	s.wait(9000)
	s.gone()
}

func TestAnEvictedStreamTakesItsGroupsAlong(t *testing.T) {
	for _, large := range []bool{false, true} {
		s := newSplit(t, large)
		key := s.keys[0]
		s.run(s.left, "xadd", "*", "f", "v")
		s.finish(s.left, s.newCommand("xgroup|create", key, "g", "0"))
		s.wait(400)
		s.cut(2000)
		s.evict(s.right)
		s.finish(s.left, s.newCommand("xreadgroup", "group", "g", "c", "streams", key, ">"))
		s.wait(9000)
		s.gone()
	}
}

// A node announces a retired replica, and loses its disk before the coordinator has synced from it.
func TestAnEvictionDoesNotWaitForALostNode(t *testing.T) { report(t, 20*workloadSeeds+518244, 60) }

func TestAnEvictionWaitsForHints(t *testing.T) { hintBesideEviction(t) }

// A field exists only in a hint, and its actor in no owner's clock. The hint arrives long after the eviction.
func hintBesideEviction(t testing.TB) {
	s := newSplit(t, false)
	a, b, c := s.owner(0), s.owner(1), s.owner(2)
	s.run(b, "hset", "old", "1")
	s.wait(3000)
	s.part(a, b, 2500)
	s.part(a, c, 2500)
	apart := func(from ...int) {
		for i, n := range s.nodes {
			for _, owner := range from {
				if !slices.Contains(s.ownersOf(s.keys[0]), n) {
					s.part(i, owner, 12_000)
				}
			}
		}
	}
	apart(b, c)
	s.crash(a, false)
	s.heap.drop(evBoot)
	s.bootAgain(s.nodes[a])
	s.advance(s.now + 1000)
	s.run(a, "hset", "new", "1")
	apart(a)
	s.crash(a, true)
	s.heap.drop(evBoot)
	s.advance(s.now + 1500)
	s.bootAgain(s.nodes[a])
	s.wait(1000)
	s.evict(b)
	s.wait(25_000)
	s.gone()
}

func TestAKeyIsCreatedAgainWhileItsEvictionIsCollected(t *testing.T) { recreatedAfterOneCollection(t) }

// An owner creates the key again as soon as it has collected the row, which another owner still has.
func recreatedAfterOneCollection(t testing.TB) {
	s := newSplit(t, false)
	s.run(s.left, "hset", "old", "1")
	s.wait(3000)
	s.evict(s.left)
	s.nodes[s.left].disk.live[0].shown[s.keys[0]] = deadWait{} // its collector lags until the next write
	s.wait(3000)
	s.cut(1000)
	first := len(s.ops)
	s.run(s.right, "hset", "new", "1")
	s.wait(9000)
	s.wantOnly(first, first)
}

// A flush removes an eviction from the owners that get it. The third owner still holds the eviction when the next value
// of the key arrives, and gets the flush only later.
func TestAFlushedEvictionSparesLaterWrites(t *testing.T) {
	s := &split{history: newHistory(t, func(c *Config) {
		c.strict, c.w, c.r, c.contexts, c.flushes, c.every = false, 2, 2, false, true, 5000
	})}
	evictor, writer, other := s.owner(0), s.owner(1), s.owner(2)
	s.run(evictor, "hset", "old", "1")
	s.evict(evictor)
	s.advance(s.now + 50)
	s.part(evictor, writer, 2000)
	s.part(evictor, other, 2000)
	s.advance(s.now + 1000)
	s.do(writer, wire.OpFlush)
	s.advance(s.now + 100)
	s.nodes[writer].disk.sweepFlushed()
	s.nodes[other].disk.sweepFlushed()
	written := s.finish(writer, s.newCommand("hset", s.keys[0], "new", "1"))
	late := s.nodes[evictor].disk.live[0]
	merged := late.Admit(late.rows[s.keys[0]], s.nodes[writer].disk.live[0].rows[s.keys[0]])
	if !late.rows[s.keys[0]].HasEviction() || merged.Row.Visible(0) == nil {
		t.Errorf("%s becomes %s", s.oracle.names(late.rows[s.keys[0]]), s.oracle.names(merged.Row))
	}
	s.wait(30_000)
	s.wantOnly(written.id, written.id)
}

func TestOwnersAgreeAfterAFlushedEviction(t *testing.T) { flushedEviction(t) }

// One owner drops a write because of an eviction. The others get a flush of that eviction first.
func flushedEviction(t testing.TB) {
	s := &split{history: newHistory(t, func(c *Config) {
		c.strict, c.w, c.r, c.contexts, c.flushes, c.every, c.gcEvery = false, 1, 1, false, true, 100, 50
	})}
	writer, evictor, third := s.owner(0), s.owner(1), s.owner(2)
	s.run(writer, "hset", "old", "1")
	s.wait(400)
	s.part(writer, evictor, 4000)
	s.slow(third, writer, 4000)
	s.evict(evictor)
	s.advance(s.now + 50)
	s.part(evictor, third, 6000)
	s.run(writer, "hset", "new", "1")
	s.advance(s.now + 50)
	s.part(writer, third, 6000)
	s.do(evictor, wire.OpFlush)
	s.part(writer, evictor, 300)
	s.wait(12_000)
	if !s.oracle.equal() {
		s.fail("not equal: the owners differ after the network partition")
	}
	s.holds()
}

// In this history, one sync brings a flush and a row whose vector covers a TTL version that the flush drops.
func TestASyncAppliesAFlushBeforeItsRows(t *testing.T) {
	if failure, _, _ := Run(seedBase("evictions")+1436, nil); failure != nil {
		t.Error(failure)
	}
}
