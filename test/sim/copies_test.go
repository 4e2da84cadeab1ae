package sim

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// session writes the only key with a TTL, and lets all owners store it.
func (h *history) session(ttl int64) *operation {
	op := h.newOp(opSet, h.keys[0])
	op.ttl = ttl
	h.finish(h.owner(0), op)
	h.advance(h.now + 100)
	h.syncAll()
	return op
}

func (h *history) expireIn(ttl int64) *operation {
	op := h.newOp(opExpire, h.keys[0])
	op.ttl = ttl
	return op
}

// diesWith lets the first owner store an operation that it never sends or answers, and keeps it away for a time.
func (h *history) diesWith(op *operation, away int64) {
	a := h.owner(0)
	h.lose = func(from, _ int, frame []byte) bool { return from == a && h.carries(frame, wire.MsgWrite) }
	h.start(a, op)
	h.until("the write is stored", func() bool { return len(op.facts) > 0 })
	h.crash(a, false)
	h.separate(away, a)
	h.lose = nil
	h.advance(h.now + 1200)
}

// revivesAfter returns whether the key exists when a node returns that died with an unanswered TTL change, and has
// missed a removal.
func revivesAfter(t testing.TB, level levelPlan, change func(*history) *operation, remove types.Code, away int64) bool {
	h := newHistory(t, func(c *Config) { c.level, c.every, c.gcEvery, c.syncs = level, 300, 100, 100 })
	h.session(10_000)
	h.advance(h.now + 5000)
	h.diesWith(change(h), away)
	h.do(h.owner(1), remove)
	h.advance(h.now + away + 1000)
	h.converge()
	return h.do(h.owner(0), opGet).result.Found()
}

func slide(h *history) *operation   { return h.expireIn(10_000) }
func persist(h *history) *operation { return h.newOp(opPersist, h.keys[0]) }

func TestAnUnansweredTTLChangeRevivesNothing(t *testing.T) {
	for name, x := range map[string]struct {
		change func(*history) *operation
		remove types.Code
		away   int64
	}{
		"EXPIRE and DEL":                 {slide, opDel, 2000},
		"PERSIST and DEL":                {persist, opDel, 2000},
		"PERSIST and FLUSHALL":           {persist, wire.OpFlush, 2000},
		"back after the original expiry": {slide, opDel, 7000},
	} {
		if !revivesAfter(t, levelOff, x.change, x.remove, x.away) {
			t.Errorf("%s: the history does not revive the key at feature level 2", name)
		}
		if revivesAfter(t, levelOn, x.change, x.remove, x.away) {
			t.Errorf("%s: the key is back", name)
		}
	}
}

// The tombstone of a key with a TTL does not wait for an absent owner forever. The owners must still agree.
func TestAPersistThatOutlastsTheTombstoneRevivesTheKey(t *testing.T) {
	if !revivesAfter(t, levelOn, persist, opDel, 15_000) {
		t.Error("the key is gone, so docs/merging.md names an exception that does not exist")
	}
}

func TestRemovalAndSetWinOverATTLChangeOnTheOtherSide(t *testing.T) {
	for _, code := range []types.Code{opDel, opSet} {
		h, fallback := fiveNodes(t)
		a, b := h.owner(0), h.owner(1)
		h.session(100_000)
		h.separate(4000, a, fallback)
		h.advance(h.now + 1200)
		write := h.do(b, code)
		h.finish(a, h.expireIn(200_000))
		h.finish(a, h.expireIn(300_000))
		h.advance(h.now + 5000)
		h.pullAll()
		if code == opDel {
			write.value = ""
		}
		h.shows(write.value)
		if got := h.do(a, opVGet); len(got.siblings) > 1 {
			t.Errorf("the old value is a sibling: %v", got.siblings)
		}
	}
}

// One owner still has the tombstone when the copy arrives, and another has collected it.
func copyAfterOneCollection(t testing.TB) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.session(3000)
	h.diesWith(persist(h), 8000)
	h.do(b, opDel)
	h.advance(h.now + 5000)
	h.nodes[c].Collector.Install(h.nodes[c].now(), h.newest())
	h.until("one owner has collected the tombstone", func() bool { return len(h.nodes[c].disk.live[0].rows) == 0 })
	h.part(a, b, 3000)
	h.until("it has the copy", func() bool { return len(h.nodes[c].disk.live[0].rows) == 1 })
	h.advance(h.now + 3000)
	h.pullAll()
	h.pullAll()
	if !h.oracle.equal() {
		t.Fatal("the owners differ")
	}
	h.shows("")
}

func TestOwnersAgreeOnACopyThatOnlySomeCanJudge(t *testing.T) { copyAfterOneCollection(t) }

// One side misses an extension, sees the value expire and writes another. That write has removed nothing.
func writeAfterAMissedExtension(t testing.TB) {
	h, fallback := fiveNodes(t)
	a, b := h.owner(0), h.owner(1)
	h.session(3000)
	h.separate(5000, a, fallback)
	h.advance(h.now + 1200)
	h.finish(a, h.expireIn(100_000))
	h.advance(h.now + 2500)
	write := h.do(b, opSet)
	h.healed()
	h.shows(write.value)
	if got := h.do(a, opVGet); len(got.siblings) != 2 {
		t.Fatalf("the siblings are %v", got.siblings)
	}
}

func TestAWriteOverAnExpiredValueKeepsItsExtension(t *testing.T) { writeAfterAMissedExtension(t) }

func TestAnUnansweredTTLChangeRevivesNoCounter(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.level, c.counts = levelOn, true })
	op := h.newOp(opIncrement, h.keys[0])
	op.by, op.value = 5, ""
	h.finish(h.owner(0), op)
	h.advance(h.now + 100)
	h.syncAll()
	h.diesWith(h.expireIn(1_000_000), 2000)
	h.do(h.owner(1), opDel)
	h.advance(h.now + 3000)
	h.converge()
	h.oracle.checkCounts()
	if h.do(h.owner(0), opGet).result.Found() {
		t.Error("the counter is back")
	}
}
