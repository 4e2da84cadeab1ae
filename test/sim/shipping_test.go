package sim

import (
	"testing"

	"shoal/internal/wire"
)

// newSteadyHistory makes a world whose owners fsync, sync and report by themselves, and waits until they are in step.
func newSteadyHistory(t testing.TB) *history {
	h := newHistory(t, func(c *Config) { c.polls, c.every, c.gcEvery, c.syncs, c.hedge = false, 200, 100, 100, 50 })
	h.advance(h.now + 3000)
	return h
}

func (h *history) syncsSoFar() (n uint64) {
	for _, x := range h.nodes {
		n += x.Syncer.Stats.Syncs
	}
	return n
}

func TestOwnersThatAreInStepCollectGarbageWithoutSyncs(t *testing.T) {
	h := newSteadyHistory(t)
	before := h.syncsSoFar()
	for i := range 30 {
		h.do(h.owner(i%3), opSet)
		h.advance(h.now + 100)
	}
	h.do(h.owner(0), opDel)
	h.until("the tombstone is collected", func() bool { return h.rows() == 0 })
	if n := h.syncsSoFar() - before; n != 0 {
		t.Errorf("%d syncs", n)
	}
}

func TestAReportRevealsAMissedWrite(t *testing.T) {
	h := newSteadyHistory(t)
	h.lost(h.owner(2), wire.MsgWrite)
	h.do(h.owner(0), opSet)
	if h.rows() != 2 {
		t.Fatalf("%d owners have the write", h.rows())
	}
	h.advance(h.now + 3*h.cfg.every)
	if h.rows() != 3 {
		t.Errorf("%d owners have the write", h.rows())
	}
}

func TestAnOwnerAppendsAndReadsAloneOnlyWhileItHasMissedNothing(t *testing.T) {
	h := newHistory(t, nil)
	a, c := h.owner(0), h.owner(2)
	stats := &h.nodes[c].Coord.Stats
	expect := func(appended, checked uint64) {
		t.Helper()
		h.advance(h.now + 200)
		h.do(c, opGet) // the oracle judges its result
		if stats.Appended != appended || stats.CheckedReads != checked {
			t.Fatalf("%d copies were appended and %d reads checked", stats.Appended, stats.CheckedReads)
		}
	}
	h.do(a, opSet)
	expect(1, 1)
	h.lost(c, wire.MsgWrite)
	h.do(a, opSet)
	h.advance(h.now + 50)
	h.lose = nil
	h.do(a, opSet) // its entry follows one that c lacks
	expect(1, 1)
	h.pullAll()
	h.do(c, opSet) // its entry comes with the result
	expect(2, 2)
}

func TestAReadDoesNotWaitForAnUnansweredCheck(t *testing.T) {
	h := newSteadyHistory(t)
	a, c := h.owner(0), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 50)
	h.slow(a, c, 900)
	for i, most := range []int64{2 * h.cfg.hedge, 10} { // the second read begins no check
		began := h.now
		h.do(c, opGet)
		if h.now-began > most {
			t.Errorf("read %d took %d ms", i, h.now-began)
		}
	}
}

func TestAnEntryMayArriveAfterGarbageCollection(t *testing.T) { entryAfterCollection(t) }

// entryAfterCollection delays the entry that created a key until the key is deleted and absent again.
func entryAfterCollection(t testing.TB) {
	h := newHistory(t, func(c *Config) { c.wild = true }) // later frames overtake it
	a, c := h.owner(0), h.owner(2)
	h.slow(a, c, 3*tombstoneAge+700)
	h.do(a, opSet)
	h.advance(h.now + 20)
	h.slow(a, c, 0)
	h.do(a, opDel)
	h.collectAll()
	h.collectAll() // c has synced the tombstone and fsynced it by now
	if n := h.rows(); n != 0 {
		t.Errorf("%d rows were not collected", n)
	}
	h.advance(h.now + 3*tombstoneAge)
	h.holds()
	if n := h.rows(); n != 0 {
		t.Fatalf("%d owners have taken the deleted value back", n)
	}
}
