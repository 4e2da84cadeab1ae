package evict

import (
	"container/list"
	"fmt"
	"math"
	"testing"
)

const simLimit = 2000 * simKeyBytes

// inWorlds runs a test on clusters of several sizes.
func inWorlds(t *testing.T, test func(*testing.T, *world)) {
	for seed, nodes := range []int{1, 3, 5, 9} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) { test(t, newWorld(uint64(seed), nodes, simLimit)) })
	}
}

// sessions is a load that uses 20 keys in each of databases 1 to 4 all the time, and writes pages that nobody reads.
type sessions struct {
	w      *world
	pageDB int
	slow   int64 // further ms before it goes on to the next session
	pages  uint64
	misses int
}

func (s *sessions) read() {
	for db := 1; db <= 4; db++ {
		if !s.w.use(db, uint64(s.w.now/(1+s.slow)%20)) {
			s.misses++
		}
	}
}

func (s *sessions) load() {
	s.read()
	for range 3 {
		s.pages++
		s.w.use(s.pageDB, s.pages)
	}
}

func (s *sessions) check(t *testing.T) {
	t.Helper()
	if lost := s.misses - 4*20; lost > 0 {
		t.Errorf("%d sessions were evicted", lost)
	}
}

// checkFull lets eviction end, and requires that the fullest node is just below a limit.
func (s *sessions) checkFull(t *testing.T, limit int64) {
	t.Helper()
	s.w.run(500, s.read)
	if held := s.w.fullest(); held > limit || held < limit*92/100 {
		t.Errorf("the fullest node holds %d bytes of %d", held, limit)
	}
}

func TestKeysInUseOutliveUnreadKeysOfOtherDatabases(t *testing.T) {
	for _, pageDB := range []int{0, 5} {
		inWorlds(t, func(t *testing.T, w *world) {
			s := sessions{w: w, pageDB: pageDB}
			w.run(2500, s.load)
			s.checkFull(t, simLimit)
			s.check(t)
		})
	}
}

func TestALoweredLimitEvictsOnlyUnreadKeysAndNotTooMany(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		s := sessions{w: w}
		w.run(2500, s.load)
		for _, n := range w.nodes {
			n.budget.Configure(w.now, simLimit/4, true, n.data())
		}
		s.checkFull(t, simLimit/4)
		s.check(t)
	})
}

func TestADatabaseThatNobodyUsesGivesWay(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		for key := range uint64(300) {
			w.use(5, key)
		}
		s := sessions{w: w}
		w.run(3000, s.load)
		if left := len(w.partitions[partitionOf(5, 0)].keys); left > 0 {
			t.Errorf("%d of the oldest keys are left after %d evictions", left, w.evicted)
		}
	})
}

func TestAFailoverDoesNotShiftEvictionToKeysInUse(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		s, pages := sessions{w: w, pageDB: 5}, w.partitions[partitionOf(5, 0)]
		w.run(1000, s.load)
		pages.leaderless = true
		w.run(20, s.load)
		w.run(1500, s.read)
		pages.leaderless = false
		s.checkFull(t, simLimit)
		s.check(t)
	})
}

// The cache turns over in 600 ms, and each session is read every 200 ms.
func TestAHandoverEvictsNoKeysInUse(t *testing.T) {
	for name, db := range map[string]int{"of sessions": 1, "of unread pages": 5} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(1, 3, simLimit)
			s := sessions{w: w, pageDB: 5, slow: 9}
			w.run(2500, s.load)
			w.partitions[partitionOf(db, 0)].handOver()
			w.run(1500, s.load)
			s.checkFull(t, simLimit)
			s.check(t)
		})
	}
}

func TestKeysThatCannotBeDeletedDoNotStopEviction(t *testing.T) {
	for _, leaderless := range []bool{false, true} {
		inWorlds(t, func(t *testing.T, w *world) {
			for key := range uint64(1000) {
				w.use(5, key)
			}
			oldest, s := w.partitions[partitionOf(5, 0)], sessions{w: w}
			oldest.refuses, oldest.leaderless = true, leaderless
			w.run(1500, s.load)
			w.run(silentAfter+500, s.read)
			s.checkFull(t, simLimit)
		})
	}
}

func TestWithoutSurveysTheLimitStillHolds(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		for _, n := range w.nodes {
			n.budget.Compares = false
		}
		s := sessions{w: w}
		w.run(3000, s.load)
		s.checkFull(t, simLimit)
	})
}

func TestMessagesFollowEvictionAndStayAmongNeighbors(t *testing.T) {
	w := newWorld(1, 9, simLimit)
	s := sessions{w: w, pageDB: 5} // three of the nine nodes are full
	w.run(2000, s.load)
	s.checkFull(t, simLimit)
	const refreshes = 9 * 8 // in a second
	w.messages, w.evicted = 0, 0
	w.run(2000, s.read)
	if w.messages > 2*refreshes {
		t.Errorf("%d messages in two seconds without writes", w.messages)
	}
	w.messages = 0
	w.run(2000, func() {
		s.read()
		if w.now%20 == 0 {
			s.pages++
			w.use(5, s.pages)
		}
	})
	// In a round, each of three owners and each of at most four other evictors exchange two messages.
	if rounds := 1 + w.evicted/(simLimit/slackPart/simKeyBytes); w.messages > 2*refreshes+rounds*3*4*2 {
		t.Errorf("%d messages for %d evictions", w.messages, w.evicted)
	}
}

// exactLRU is the cache that eviction approximates.
type exactLRU struct {
	capacity int
	order    list.List
	elements map[[2]uint64]*list.Element
}

func (c *exactLRU) use(key [2]uint64) (hit bool) {
	if e := c.elements[key]; e != nil {
		c.order.MoveToFront(e)
		return true
	}
	c.elements[key] = c.order.PushFront(key)
	if c.order.Len() > c.capacity {
		delete(c.elements, c.order.Remove(c.order.Back()).([2]uint64))
	}
	return false
}

func TestTheHitRatioIsCloseToThatOfExactLRU(t *testing.T) {
	for seed, nodes := range []int{1, 3} {
		w := newWorld(uint64(seed), nodes, simLimit)
		exact := exactLRU{capacity: simLimit / simKeyBytes, elements: map[[2]uint64]*list.Element{}}
		const ms, perMs = 5000, 6
		behind := 0
		w.run(ms, func() {
			for range perMs {
				db := w.rng.IntN(6)
				key := uint64(math.Pow(math.Pow(8, float64(db+2)), w.rng.Float64())) // Zipf, over ever more keys
				if exact.use([2]uint64{uint64(db), key}) {
					behind++
				}
				if w.use(db, key) {
					behind--
				}
			}
		})
		if points := 100 * float64(behind) / (ms * perMs); points > 1 || w.evicted < exact.capacity {
			t.Errorf("%d nodes: %.1f points behind after %d evictions", nodes, points, w.evicted)
		}
	}
}
