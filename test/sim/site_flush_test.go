package sim

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// sitesWithAJob returns two sites that both have a list of one element.
func sitesWithAJob(t *testing.T) (h *history, home, away []int) {
	h, home, away = twoSites(t, ring.ByCommand, func(c *Config) { c.waits = true })
	h.finish(away[1], h.command("rpush", "job"))
	h.advance(h.now + 500)
	return h, home, away
}

// withoutCrossing calls run while neither a flush nor a sync reaches another site.
func (h *history) withoutCrossing(run func()) {
	h.losing(func(from, to int, k wire.Kind) bool {
		return (k == wire.MsgFlush || k == wire.MsgSynced) && h.cfg.siteOf(from) != h.cfg.siteOf(to)
	}, run)
}

// pop returns the result of an LPOP, even if it is an error.
func (h *history) pop(at int) wire.Result {
	pop := h.command("lpop")
	h.start(at, pop)
	h.until("the pop is answered", func() bool { return pop.done })
	return pop.result
}

func TestAHomeCommandFollowsAFlush(t *testing.T) {
	h, _, away := sitesWithAJob(t)
	h.onCongestedLink(func() {
		h.do(away[1], wire.OpFlush)
		if popped := h.pop(away[1]); popped.Status != wire.OK || len(popped.Value) > 0 {
			t.Fatalf("LPOP returned %+v", popped)
		}
	})
}

func TestAHomeCommandIsRefusedUntilItsSitesFlushHasCrossed(t *testing.T) {
	for _, swept := range []bool{false, true} {
		h, _, away := sitesWithAJob(t)
		h.withoutCrossing(func() {
			h.do(away[1], wire.OpFlush)
			if swept { // no row is left to announce
				h.nodes[away[0]].disk.sweepFlushed()
			}
			if popped := h.pop(away[1]); popped.Status != wire.TryAgain {
				t.Fatalf("LPOP returned %+v; the row was swept: %v", popped, swept)
			}
		})
		if popped := h.pop(away[1]); popped.Status != wire.OK || len(popped.Value) > 0 {
			t.Fatalf("the second LPOP returned %+v", popped)
		}
	}
}

// The next regular sync between the sites may be seconds away.
func TestAHomeCommandFetchesAFlushThatWasLost(t *testing.T) {
	h, _, away := sitesWithAJob(t)
	h.withoutCrossing(func() {
		h.do(away[1], wire.OpFlush)
		h.advance(h.now + 2*int64(h.cfg.distance))
	})
	began := h.now
	popped := h.pop(away[1])
	if took := h.now - began; popped.Status != wire.OK || len(popped.Value) > 0 || took > 8*int64(h.cfg.distance) {
		t.Fatalf("LPOP returned %+v after %d ms", popped, took)
	}
}

func TestALocalReadFollowsAFlushThatAHomeCommandHasSeen(t *testing.T) {
	h, home, away := sitesWithAJob(t)
	h.withoutCrossing(func() {
		h.do(home[1], wire.OpFlush)
		h.advance(h.now + 2*int64(h.cfg.distance))
	})
	popped := h.pop(away[1])
	if length := h.finish(away[2], h.command("llen")).result.Int; len(popped.Value) > 0 || length != 0 {
		t.Fatalf("LPOP returned %+v, and LLEN then %d", popped, length)
	}
}

func TestAHomeCommandFollowsAFlushThatItsCoordinatorMissed(t *testing.T) {
	h, _, away := sitesWithAJob(t)
	lost := func(from, to int, k wire.Kind) bool {
		return k == wire.MsgSynced || k == wire.MsgFlush && h.cfg.siteOf(from) != h.cfg.siteOf(to)
	}
	h.losing(lost, func() {
		h.separate(3000, away[0])
		h.advance(h.now + 2000)
		h.do(away[1], wire.OpFlush)
		h.advance(h.now + 1500)
		if !h.nodes[away[0]].disk.live[0].Flushed.IsZero() {
			t.Fatal("the first owner has not missed the flush")
		}
		if popped := h.pop(away[0]); len(popped.Value) > 0 {
			t.Fatalf("LPOP returned %+v", popped)
		}
	})
}

// The other nodes are connected to the home site, and send their reads there themselves.
func TestAFlushAwaitsTheFirstConnectionToTheHomeSite(t *testing.T) {
	for _, unconnected := range []int64{1500, 60_000} {
		h, home, away := twoSites(t, ring.AlwaysHome, func(c *Config) { c.waits = true })
		h.finish(away[1], h.command("rpush", "job"))
		for _, owner := range home {
			h.part(away[0], owner, unconnected)
		}
		h.crash(away[0], false)
		h.advance(h.now + 1000)
		flush := h.begin(away[0], wire.OpFlush)
		h.until("the flush is answered", func() bool { return flush.done })
		length := h.finish(away[1], h.command("llen")).result.Int
		if isCut := unconnected > 10*h.cfg.timeout; flush.result.Status != wire.OK || length != 0 && !isCut {
			t.Errorf("cut of %d ms: the flush returned %+v, and LLEN then %d", unconnected, flush.result, length)
		}
	}
}
