package sim

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// A node on the way of a home command may stop storing writes at any moment. The command may then fail, but it must
// neither miss the push before it, nor be missed by the next read.

func TestAHomeCommandKeepsItsOrderWhenAFullSyncBegins(t *testing.T) {
	interruptPops(t, func(_ *history, n *node) { n.FullSyncer.Behind(n.now(), 0, 0) })
}

func TestAHomeCommandKeepsItsOrderWhenADiskFills(t *testing.T) {
	interruptPops(t, func(h *history, n *node) { h.setShort(n, wire.SpaceExhausted) })
}

func TestAHomeCommandKeepsItsOrderWhenARowIsCorrupted(t *testing.T) {
	interruptPops(t, func(h *history, n *node) { h.corruptAt(n.index, h.keys[0]) })
}

func TestAHomeCommandKeepsItsOrderWhenANodeCrashes(t *testing.T) {
	interruptPops(t, func(h *history, n *node) { h.crash(n.index, false) })
}

// interruptedPop is one way to interrupt a pop from outside the home site.
type interruptedPop struct {
	relayed   bool // the pop passes through the last owner in the home site
	uncrossed bool // the copy of the push before it was left out
	owner     int  // the position of the interrupted node
	delay     int64
}

// interruptPops tries each node at ever later moments, until the pop ends first.
func interruptPops(t *testing.T, interrupt func(*history, *node)) {
	for _, x := range []interruptedPop{{}, {uncrossed: true}, {relayed: true}, {relayed: true, uncrossed: true}} {
		for x.owner = range 6 {
			x.delay = 0
			for x.run(t, interrupt) {
				x.delay += 8
			}
		}
	}
}

// run reports whether the interruption came before the end of the pop. No sync repairs anything meanwhile.
func (x interruptedPop) run(t *testing.T, interrupt func(*history, *node)) (inTime bool) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) {
		c.waits, c.noElection, c.strict = true, false, false
	})
	client, reader, victim := away[0], away[1], h.nodes[h.owner(x.owner)]
	if reader == victim.index {
		reader = away[2]
	}
	h.finish(client, h.command("rpush", "first"))
	if x.relayed {
		h.part(away[0], home[0], 20_000)
		h.part(away[0], home[1], 20_000)
	}
	h.advance(h.now + 2000)
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgSynced || k == wire.MsgFullSynced }, func() {
		h.cfg.congested = x.uncrossed
		h.finish(client, h.command("rpush", "second"))
		h.cfg.congested = false
		pop := h.command("rpop")
		h.start(client, pop)
		h.advance(h.now + x.delay)
		inTime = !pop.done
		interrupt(h, victim)
		h.awaitAtSlowNode(pop)
		if inTime && (!pop.done || pop.result.Status != wire.OK) {
			return
		}
		length := h.finish(reader, h.command("llen")).result.Int
		if string(pop.result.Value) != "second" || length != 1 {
			t.Fatalf("%+v: RPOP returned %q, and LLEN then %d", x, pop.result.Value, length)
		}
	})
	return inTime
}

// awaitAtSlowNode waits until an operation ends or its node is down. That node's frames within its site are delayed, so
// the next read overtakes the copies that nothing has waited for.
func (h *history) awaitAtSlowNode(op *operation) {
	at := h.nodes[op.node]
	h.until("the operation ends", func() bool {
		for _, n := range h.nodes {
			if n != at && n.site() == at.site() {
				h.slow(at.index, n.index, 40)
			}
		}
		return op.done || !at.up
	})
}

// The pop's copy is left out, so its row reaches the client's site only by a late sync.
func TestAReplyAwaitsItsWritesWhenACoordinatorBeginsAFullSync(t *testing.T) {
	for _, owner := range []int{0, 3} {
		h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits, c.noElection = true, false })
		h.finish(away[1], h.command("rpush", "first", "second"))
		h.advance(h.now + 2000)
		pop, n := h.command("lpop"), h.nodes[h.owner(owner)]
		h.cfg.congested = true
		syncsResume := h.now + 300
		h.losing(func(_, _ int, k wire.Kind) bool {
			return k == wire.MsgFullSynced || k == wire.MsgSynced && h.now < syncsResume
		}, func() {
			h.start(away[0], pop)
			h.until("the home site has popped, and awaits acknowledgements", func() bool {
				h.slow(home[1], home[0], 40)
				h.slow(home[2], home[0], 40)
				return h.bytesAt(home[0]) != h.bytesAt(away[0])
			})
			n.FullSyncer.Behind(n.now(), 0, 0)
			h.until("the pop is answered", func() bool { return pop.done })
			length := h.finish(away[1], h.command("llen")).result.Int
			if string(pop.result.Value) != "first" || length != 1 {
				t.Errorf("owner %d: LPOP returned %+v, and LLEN then %d", owner, pop.result, length)
			}
		})
	}
}
