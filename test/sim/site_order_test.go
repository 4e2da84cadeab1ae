package sim

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// onCongestedLink calls run while writes cross between sites only if a home command asks for them.
func (h *history) onCongestedLink(run func()) {
	h.cfg.congested = true
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgSynced }, run)
	h.cfg.congested = false
}

// existsAtHome reads a key as a part of a transaction that runs in the home site.
func (h *history) existsAtHome(at int, key string) bool {
	read := h.command("exists")
	read.key, read.atHome = key, true
	result := h.finish(at, read).result
	if result.Status != wire.OK {
		h.t.Fatalf("EXISTS returned %+v", result)
	}
	return result.Int == 1
}

func TestAReadAtHomeFollowsALocalWrite(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand)
	h.onCongestedLink(func() {
		h.finish(away[1], h.command("rpush", "job"))
		if !h.existsAtHome(away[1], h.keys[0]) {
			t.Fatal("the read misses the push")
		}
	})
}

func TestALocalReadFollowsAReadAtHome(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand)
	h.onCongestedLink(func() {
		h.finish(home[1], h.command("rpush", "job"))
		existed := h.existsAtHome(away[1], h.keys[0])
		if length := h.finish(away[2], h.command("llen")).result.Int; !existed || length != 1 {
			t.Fatalf("the list exists at home: %v; its length in the client's site is then %d", existed, length)
		}
	})
}

// Another owner may lack the write that the read must follow.
func TestAReadAtHomeLeavesFromTheCoordinator(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand)
	missed := func(from, to int, _ wire.Kind) bool { return to == away[2] || h.cfg.siteOf(from) != h.cfg.siteOf(to) }
	h.losing(missed, func() {
		h.finish(away[1], h.command("rpush", "job"))
		h.advance(h.now + 100)
	})
	h.onCongestedLink(func() {
		if !h.existsAtHome(away[2], h.keys[0]) {
			t.Fatal("the read misses the push")
		}
	})
}

// The vectors of both rows end with the same dot, which reaches the home site with the first row that it asks for.
func TestHomeCommandsFollowEachKeyOfATransaction(t *testing.T) {
	for _, keys := range [][]string{{pairA, pairB}, {pairB, pairA}} {
		h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.keys, c.clients, c.pairs = 2, 1, true })
		h.pairs = nil // its check expects the home site to ask for pairA first
		h.onCongestedLink(func() {
			h.finish(away[1], h.both(opSet))
			for _, key := range keys {
				if !h.existsAtHome(away[1], key) {
					t.Fatalf("of %v, the read of %s misses the transaction", keys, key)
				}
			}
		})
	}
}

func TestAHomeCommandFollowsAFlush(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand)
	h.finish(away[1], h.command("rpush", "job"))
	h.advance(h.now + 500)
	h.onCongestedLink(func() {
		h.do(away[1], wire.OpFlush)
		if popped := h.finish(away[1], h.command("lpop")).result; popped.Status != wire.OK || len(popped.Value) > 0 {
			t.Fatalf("LPOP returned %+v", popped)
		}
	})
}
