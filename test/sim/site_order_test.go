package sim

import (
	"strings"
	"testing"

	"shoal/internal/types"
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

// Another owner may lack the write that the read must follow. With R = 1, it would not read a quorum of its site first.
func TestAReadAtHomeLeavesFromTheCoordinator(t *testing.T) {
	for _, r := range []int{1, 2} {
		h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.r = r })
		missed := func(from, to int, _ wire.Kind) bool {
			return to == away[2] || h.cfg.siteOf(from) != h.cfg.siteOf(to)
		}
		h.losing(missed, func() {
			h.finish(away[1], h.command("rpush", "job"))
			h.advance(h.now + 100)
		})
		h.onCongestedLink(func() {
			if !h.existsAtHome(away[2], h.keys[0]) {
				t.Fatalf("with R = %d, the read misses the push", r)
			}
		})
	}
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

// The row's vector ends with the dot of the transaction's other key, which this site has not fetched.
func TestOneKeyOfATransactionIsConfirmedByAQuorum(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.keys, c.clients, c.pairs = 2, 1, true })
	h.onCongestedLink(func() {
		h.finish(home[0], h.both(opSet))
		h.slow(away[0], away[1], 300)
		h.slow(away[0], away[2], 300)
		if !h.existsAtHome(away[0], pairA) || h.bytesAt(away[1])+h.bytesAt(away[2]) == 0 {
			t.Fatal("the read has returned before a quorum of its site has the key")
		}
	})
}

// The same holds for a large collection, whose row does not list the dots of its elements.
func TestALargeCollectionOfATransactionIsConfirmedByAQuorum(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.keys, c.elements, c.grown = 2, true, true })
	h.onCongestedLink(func() {
		h.finish(home[0], h.pushBoth())
		h.slow(away[0], away[1], 300)
		h.slow(away[0], away[2], 300)
		if !h.existsAtHome(away[0], pairA) || h.bytesAt(away[1])+h.bytesAt(away[2]) == 0 {
			t.Fatal("the read has returned before a quorum of its site has the key")
		}
	})
}

// pushBoth returns a transaction that pushes to two lists.
func (h *history) pushBoth() *operation {
	h.keys = []string{pairA, pairB}
	op, g := h.newOp(0, pairA), types.Group{}
	for _, key := range h.keys {
		g.Add(types.Named("rpush"), []byte(key), [][]byte{[]byte(op.value)})
	}
	op.any, op.code, op.args = true, g.Code, g.Args
	return op
}

// All reads of such a key go home, so the client's site need not have it.
func TestAReadDoesNotFetchAKeyWithAHomeRule(t *testing.T) {
	h, home, away := twoSites(t, ring.AlwaysHome)
	h.onCongestedLink(func() {
		h.finish(home[0], h.command("rpush", "job"))
		if !h.existsAtHome(away[0], h.keys[0]) || h.bytesAt(away[0]) > 0 {
			t.Fatal("the read has missed the key, or has fetched it")
		}
	})
}

// The request for a missing row and its answer wait in the network for longer than the deadline.
func TestAHomeCommandAwaitsItsSitesWriteOnASlowLink(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits = true })
	h.onCongestedLink(func() {
		h.finish(away[1], h.command("rpush", "job"))
		h.slow(home[0], away[0], 2*h.cfg.timeout)
		pop := h.command("lpop")
		h.start(away[1], pop)
		h.until("the pop is answered", func() bool { return pop.done })
		if string(pop.result.Value) != "job" {
			t.Fatalf("LPOP returned %+v", pop.result)
		}
	})
}

// The link is silent when the first deadline of the wait passes, but it is not broken.
func TestAReplyAwaitsItsWritesThroughAShortSilence(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits, c.unheard = true, true })
	h.finish(away[1], h.command("rpush", "first", "second"))
	h.advance(h.now + 500)
	h.onCongestedLink(func() {
		pop := h.command("lpop")
		h.start(away[1], pop)
		h.until("the home site has popped", func() bool { return h.bytesAt(home[0]) != h.bytesAt(away[0]) })
		h.slow(away[0], home[0], 2*h.cfg.timeout)
		h.until("the pop is answered", func() bool { return pop.done })
		length := h.finish(away[2], h.command("llen")).result.Int
		if string(pop.result.Value) != "first" || length != 1 {
			t.Fatalf("LPOP returned %+v, and LLEN then %d", pop.result, length)
		}
	})
}

// No row can be fetched, as if a round trip took longer than a node waits for one.
func TestSmallRowsGoWithAHomeCommandAndItsResult(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits, c.offerBytes = true, 1000 })
	h.cfg.congested = true
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgSynced || k == wire.MsgLacks }, func() {
		h.finish(away[1], h.command("rpush", "first", "second"))
		if popped := h.finish(away[1], h.command("lpop")).result; string(popped.Value) != "first" {
			t.Fatalf("LPOP returned %+v", popped)
		}
		if length := h.finish(away[2], h.command("llen")).result.Int; length != 1 {
			t.Fatalf("LLEN returned %d", length)
		}
	})
}

func TestALargerRowIsNotSentUnasked(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.offerBytes = 1000 })
	h.cfg.congested = true
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgSynced || k == wire.MsgLacks }, func() {
		h.finish(away[1], h.command("rpush", "first", strings.Repeat("j", 1000)))
		h.start(away[1], h.command("lpop"))
		h.advance(h.now + 500)
		if h.bytesAt(home[0]) > 0 {
			t.Fatal("the home site has the row")
		}
	})
}

func TestARowWithAHomeRuleIsNotSentUnasked(t *testing.T) {
	h, _, away := twoSites(t, ring.AlwaysHome, func(c *Config) { c.offerBytes = 1000 })
	h.cfg.congested = true
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgSynced || k == wire.MsgLacks }, func() {
		h.start(away[1], h.command("rpush", "job"))
		h.advance(h.now + 500)
		if h.bytesAt(away[0]) > 0 {
			t.Fatal("the client's site has the row")
		}
	})
}

func TestNoRowIsSentToANodeWithoutAReplica(t *testing.T) {
	const witness = 6
	h, home, _ := twoSites(t, ring.ByCommand, func(c *Config) {
		c.members, c.start, c.tieBreaker, c.offerBytes = witness+1, witness+1, true, 1000
	})
	h.finish(home[0], h.command("rpush", "first", "second"))
	h.cfg.congested = true
	sent := false
	h.losing(func(_, to int, k wire.Kind) bool {
		sent = sent || to == witness && k == wire.MsgWrite
		return false
	}, func() {
		if popped := h.finish(witness, h.command("lpop")).result; string(popped.Value) != "first" || sent {
			t.Fatalf("LPOP returned %+v; the row was sent: %v", popped, sent)
		}
	})
}

// The fetched rows are ahead of the clock, and no other owner may take the read over from the coordinator.
func TestSeveralKeysAreReadAtHomeWhileAnOwnerThereIsDown(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.keys, c.clients, c.pairs = 2, 1, true })
	h.separate(20_000, home[2])
	h.advance(h.now + 3000)
	h.onCongestedLink(func() {
		h.finish(away[1], h.both(opSet))
		h.finish(away[1], h.both(opSet))
		read := h.both(opGet)
		read.atHome = true
		h.start(away[1], read)
		h.until("the read is answered", func() bool { return read.done })
		if read.result.Status != wire.OK {
			t.Fatalf("the read returned %+v", read.result)
		}
	})
}

func TestAHomeCommandIsRefusedUntilItsSitesWriteHasCrossed(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits = true })
	h.cfg.congested = true
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgSynced || k == wire.MsgLacks }, func() {
		h.finish(away[1], h.command("rpush", "job"))
		pop := h.command("lpop")
		h.start(away[1], pop)
		h.until("the pop is answered", func() bool { return pop.done })
		if pop.result.Status != wire.TryAgain {
			t.Fatalf("LPOP returned %+v", pop.result)
		}
	})
	if again := h.finish(away[1], h.command("lpop")).result; string(again.Value) != "job" {
		t.Fatalf("the second LPOP returned %+v", again)
	}
}

// relayedSites returns sites whose home commands pass through the last owner in the home site, as they may just after
// a cut. The list has one job in both.
func relayedSites(t *testing.T) (h *history, relay int, away []int) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits, c.noElection = true, false })
	h.finish(away[1], h.command("rpush", "first"))
	h.part(away[0], home[0], 20_000)
	h.part(away[0], home[1], 20_000)
	h.advance(h.now + 2000)
	h.cfg.congested = true
	return h, home[2], away
}

// The relay fetches the row, but the other owners do not get it from there, as with a row that a sync has brought.
func TestARelayedHomeCommandFollowsItsSitesWrite(t *testing.T) {
	h, relay, away := relayedSites(t)
	asked := false
	lost := func(from, to int, k wire.Kind) bool {
		asked = asked || to == relay && k == wire.MsgLacks
		return k == wire.MsgSynced || from == relay && k == wire.MsgWrite && !asked
	}
	h.losing(lost, func() {
		h.finish(away[1], h.command("rpush", "second"))
		if popped := h.finish(away[1], h.command("rpop")).result; string(popped.Value) != "second" {
			t.Fatalf("RPOP returned %q", popped.Value)
		}
	})
}

// The relay is not among the owners that acknowledge the pop.
func TestALocalReadFollowsARelayedHomeCommand(t *testing.T) {
	h, relay, away := relayedSites(t)
	asked := false
	lost := func(from, to int, k wire.Kind) bool {
		asked = asked || from == relay && k == wire.MsgLacks
		return k == wire.MsgSynced || to == relay && k == wire.MsgWrite && !asked
	}
	h.losing(lost, func() {
		popped := h.finish(away[1], h.command("lpop")).result
		if length := h.finish(away[2], h.command("llen")).result.Int; string(popped.Value) != "first" || length != 0 {
			t.Fatalf("LPOP returned %q, and LLEN then %d", popped.Value, length)
		}
	})
}

// The coordinator has missed a write that the other two owners acknowledged, as it does while it is down.
func TestAHomeCommandFollowsAWriteThatItsCoordinatorMissed(t *testing.T) {
	commands := map[string]func(h *history, at int) bool{
		"pop":  func(h *history, at int) bool { return len(h.finish(at, h.command("lpop")).result.Value) > 0 },
		"read": func(h *history, at int) bool { return h.existsAtHome(at, h.keys[0]) },
	}
	for name, seesPush := range commands {
		for _, large := range []bool{false, true} {
			for client := range 3 {
				h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.elements, c.grown = large, large })
				h.onCongestedLink(func() {
					h.separate(3000, away[0])
					h.advance(h.now + 2000)
					h.finish(away[1], h.command("rpush", "job"))
					h.advance(h.now + 1500)
					if h.bytesAt(away[0]) > 0 {
						t.Fatal("the first owner has not missed the push")
					}
					if !seesPush(h, away[client]) {
						t.Errorf("the %s at owner %d misses the push; large: %v", name, client, large)
					}
				})
			}
		}
	}
}

// The first owner has no reason to take itself for stale: it has stayed connected to the third, which has not passed
// on the write of the second.
func TestAHomeCommandFollowsAWriteThatOnlyTheOtherOwnersHave(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.keys, c.clients, c.pairs = 2, 1, true })
	h.pairs = nil // its check expects both keys to be written together
	h.part(away[0], away[1], 20_000)
	h.advance(h.now + 5000)
	h.onCongestedLink(func() {
		written := h.doKey(away[1], opSet, pairB)
		read := h.both(opGet)
		read.atHome = true
		if result := h.finish(away[0], read).result; !strings.Contains(string(result.Value), written.value) {
			t.Fatalf("the read returned %+v, without %q", result, written.value)
		}
	})
}

// The client's node does not know how far the command has come, and must not blame the replicas of its own site.
func TestTheErrorOfALateHomeCommandNamesTheHomeSite(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand)
	h.losing(func(from, _ int, k wire.Kind) bool { return from == away[0] && k == wire.MsgResult }, func() {
		pop := h.command("lpop")
		h.start(away[1], pop)
		h.until("the pop is answered", func() bool { return pop.done })
		if pop.result.Status != wire.Uncertain || !strings.Contains(pop.result.Err, "home site") {
			t.Fatalf("LPOP returned %+v", pop.result)
		}
	})
}

// The manual permits this abort: the push reaches the home site after the deletion that has overwritten it.
func TestAWriteThatWasLeftOutChangesTheMarkOfAMissingKey(t *testing.T) {
	for _, congested := range []bool{false, true} {
		h, _, away := twoSites(t, ring.ByCommand)
		mark := func() []byte {
			watch := h.newOp(types.Watch, h.keys[0])
			watch.any, watch.atHome = true, true
			return h.finish(away[1], watch).result.Value
		}
		var before []byte
		pushDeleteAndWatch := func() {
			h.finish(away[1], h.command("rpush", "a", "b"))
			h.finish(away[1], h.command("del"))
			before = mark()
		}
		if congested {
			h.onCongestedLink(pushDeleteAndWatch)
		} else {
			pushDeleteAndWatch()
		}
		h.advance(h.now + 1000)
		after := mark()
		if changed := !types.StillAbsent(before, after, after); changed != congested {
			t.Errorf("the link was congested: %v; the mark has changed: %v", congested, changed)
		}
	}
}

// After a pause, the node finds the result in its socket, and then its connections closed.
func TestAReplyAwaitsTheOwnersThatAreReconnecting(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits = true })
	h.finish(away[1], h.command("rpush", "first", "second"))
	h.advance(h.now + 500)
	syncBetweenSites := func(from, to int, k wire.Kind) bool {
		return k == wire.MsgSynced && h.cfg.siteOf(from) != h.cfg.siteOf(to)
	}
	h.losing(syncBetweenSites, func() {
		pop := h.command("lpop")
		h.start(away[0], pop)
		h.until("the home site has popped", func() bool { return h.bytesAt(home[0]) != h.bytesAt(away[0]) })
		h.part(away[0], away[1], h.cfg.timeout/4)
		h.part(away[0], away[2], h.cfg.timeout/4)
		h.until("the pop is answered", func() bool { return pop.done })
		length := h.finish(away[2], h.command("llen")).result.Int
		if string(pop.result.Value) != "first" || length != 1 {
			t.Fatalf("LPOP returned %+v, and LLEN then %d", pop.result, length)
		}
	})
}

// The two other owners could return and form a read quorum, so a strict node must not acknowledge the pop.
func TestAReplyDoesNotAwaitOwnersThatStayAway(t *testing.T) {
	for strict, want := range map[bool]wire.Status{false: wire.OK, true: wire.Uncertain} {
		h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits, c.strict = true, strict })
		h.finish(away[1], h.command("rpush", "first", "second"))
		pop := h.command("lpop")
		h.start(away[0], pop)
		h.advance(h.now + int64(h.cfg.distance))
		h.part(away[0], away[1], 20_000)
		h.part(away[0], away[2], 20_000)
		h.advance(h.now + h.cfg.timeout)
		if !pop.done || pop.result.Status != want {
			t.Errorf("strict: %v; LPOP is done: %v, with %+v", strict, pop.done, pop.result)
		}
	}
}

// Under a home rule, the site reads nothing by itself, so it needs no copy.
func TestAHomeWriteNeedsAWriteQuorumInItsOwnSite(t *testing.T) {
	for place, want := range map[ring.Place]wire.Status{ring.ByCommand: wire.NoReplicas, ring.AlwaysHome: wire.OK} {
		h, home, away := twoSites(t, place, func(c *Config) { c.waits, c.strict = true, false })
		h.finish(away[1], h.command("rpush", "job"))
		h.separate(20_000, away[1], away[2])
		h.advance(h.now + 3000)
		pop := h.command("lpop")
		h.start(away[0], pop)
		h.until("the pop is answered", func() bool { return pop.done })
		left := h.finish(home[0], h.command("llen")).result.Int
		if pop.result.Status != want || (left == 0) != (want == wire.OK) {
			t.Errorf("with the rule %v, LPOP returned %+v, and left %d elements", place, pop.result, left)
		}
	}
}

// The copy was passed on to closed connections, and the next sync is far off.
func TestAnOwnerThatLacksTheRowOfAReplyIsSentIt(t *testing.T) {
	h, _, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits, c.offerBytes = true, 1000 })
	h.finish(away[1], h.command("rpush", "first", "second"))
	h.advance(h.now + 500)
	asked := false
	lost := func(from, _ int, k wire.Kind) bool {
		asked = asked || from != away[0] && h.cfg.siteOf(from) == 1 && k == wire.MsgClock
		return k == wire.MsgSynced || from == away[0] && k == wire.MsgWrite && !asked
	}
	h.losing(lost, func() {
		h.finish(away[0], h.command("lpop"))
		if want := h.bytesAt(away[0]); h.bytesAt(away[1]) != want && h.bytesAt(away[2]) != want {
			t.Fatal("the pop has returned before a quorum of its site has it")
		}
	})
}
