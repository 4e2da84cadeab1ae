package sim

import (
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// twoSites is a history with three owners in the home site, and three in another.
func twoSites(t testing.TB, place ring.Place, changes ...func(*Config)) (h *history, home, away []int) {
	h = newHistory(t, func(c *Config) {
		c.members, c.start, c.contexts, c.latest, c.every = 6, 6, false, true, 100
		c.sites, c.distance, c.place, c.syncs, c.ranges = 2, 40, place, 300, 10
		for _, change := range changes {
			change(c)
		}
	})
	h.advance(h.now + 1000)
	for i := range 3 {
		home, away = append(home, h.owner(i)), append(away, h.owner(3+i))
	}
	return h, home, away
}

// Each site has a first owner, and the two must not generate the same stream IDs.
func TestSitesGenerateDifferentStreamIDs(t *testing.T) { twinStreamIDsInSites(t) }

func twinStreamIDsInSites(t testing.TB) {
	h, home, away := twoSites(t, ring.AlwaysHere)
	h.onStream(home[0], "xadd KEY "+futureMs+"-0 job old")
	h.advance(h.now + 500)
	left, right := h.onStream(home[0], "xadd KEY * job left"), h.onStream(away[0], "xadd KEY * job right")
	if slices.Equal(left, right) {
		t.Fatalf("both sites generated the ID %q", left)
	}
}

// A write was acknowledged by two owners in one site, and has not crossed. One loses it, and the other is down.
func TestAnotherSiteDoesNotPutAReplicaInSync(t *testing.T) { lostTailBesideAnotherSite(t) }

func lostTailBesideAnotherSite(t testing.TB) {
	h, home, _ := twoSites(t, ring.ByCommand)
	a, b, c := home[0], home[1], home[2]
	h.separate(500, a, b)
	h.do(a, opSet)
	h.crash(b, false)
	h.crash(a, true)
	h.heap.drop(evBoot)
	h.bootAgain(h.nodes[a])
	h.advance(h.now + 3000)
	read := h.begin(c, opGet)
	h.until("the read ends", func() bool { return read.done })
	if read.status == wire.OK {
		t.Fatal("a read is answered without the only copy that has the value")
	}
}

// After a long cut, all owners in a site are behind the other site's logs. Two of them keep serving at all times.
func TestFullSyncsInASiteTakeTurns(t *testing.T) { siteBehindTrimmedLogs(t) }

func siteBehindTrimmedLogs(t testing.TB) {
	h, home, away := twoSites(t, ring.ByCommand)
	h.separate(2000, home...)
	h.do(home[0], opSet)
	h.advance(h.now + 500)
	for _, n := range home {
		h.trimAt(h.nodes[n], 0, func(causal.Actor) bool { return true })
	}
	lacksValue := func(n int) bool { return len(h.nodes[n].disk.live[0].rows) == 0 || !h.nodes[n].CaughtUp() }
	syncing := func(n int) bool { return h.nodes[n].FullSyncer.Syncing(0) }
	await := func(what string, is func() bool) {
		h.until(what, func() bool {
			serving := slices.DeleteFunc(slices.Clone(away), syncing)
			if len(serving) < 2 {
				t.Fatalf("only %d owners in the site serve", len(serving))
			}
			return is()
		})
	}
	await("one owner has the value", func() bool {
		return slices.ContainsFunc(away, func(n int) bool { return !lacksValue(n) })
	})
	// A full sync of one row would end before the next one begins, so the others are held up.
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgFullSynced }, func() {
		end := h.now + 15_000
		await("the time has passed", func() bool { return h.now >= end })
	})
	await("the other site has the value", func() bool { return !slices.ContainsFunc(away, lacksValue) })
}

// Only ring maps cross, so the new home site would not know of the lock.
func TestTheHomeSiteMovesOnlyWithItsWrites(t *testing.T) { homeMovedBeforeItsLock(t) }

func homeMovedBeforeItsLock(t testing.TB) {
	h, home, away := twoSites(t, ring.ByCommand)
	crossesWithData := func(from, to int, k wire.Kind) bool {
		return h.cfg.siteOf(from) != h.cfg.siteOf(to) && (k == wire.MsgWrite || k == wire.MsgEntries ||
			k == wire.MsgSynced)
	}
	h.losing(crossesWithData, func() {
		if !h.finish(home[0], h.lock()).won() {
			t.Fatal("the first client does not get the lock")
		}
		h.commands(home[0], "SITE HOME", func(m *ring.Map) (*ring.Map, error) { return m.WithHome(siteNames[1]) })
		h.advance(h.now + 10_000)
		second := h.lock()
		h.start(away[0], second)
		h.until("the second client is answered", func() bool { return second.done })
		if second.won() {
			t.Fatal("the lock has two holders")
		}
	})
	h.until("the home site has moved", func() bool { return !h.homeMoving() })
	if op := h.finish(away[0], h.lock()); op.status != wire.OK || op.won() {
		t.Fatalf("in the new home site: status %d, won %v", op.status, op.won())
	}
}

// command returns an operation on the history's key.
func (h *history) command(name string, args ...string) *operation {
	op := h.newOp(types.Named(name), h.keys[0])
	op.any = true
	for _, a := range args {
		op.args = append(op.args, []byte(a))
	}
	return op
}

// The disk of the owner that has sent a command home fills before the command's copy returns.
func TestAHomeCommandIsSeenAlthoughItsRelayRunsOutOfDisk(t *testing.T) {
	popThroughFailingRelay(t, func(h *history, relay int) { h.setFull(h.nodes[relay], true) })
}

func TestAHomeCommandIsSeenAlthoughItsRelayHasACorruptRow(t *testing.T) {
	popThroughFailingRelay(t, func(h *history, relay int) { h.corruptAt(relay, h.keys[0]) })
}

func popThroughFailingRelay(t *testing.T, fail func(h *history, relay int)) {
	h, _, away := twoSites(t, ring.ByCommand)
	h.finish(away[1], h.command("rpush", "job"))
	h.advance(h.now + 500)
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgSynced }, func() {
		pop := h.command("lpop")
		h.start(away[1], pop)
		h.advance(h.now + 35)
		fail(h, away[0])
		h.until("the pop is answered", func() bool { return pop.done })
		if left := h.finish(away[1], h.command("llen")); string(pop.result.Value) != "job" || left.result.Int != 0 {
			t.Fatalf("LPOP returned %q, and the list then has %d elements", pop.result.Value, left.result.Int)
		}
	})
}

// The owner in the home site refuses a large command, because its disk has filled during the command's trip.
func TestALargeHomeCommandHasTimeForASecondTrip(t *testing.T) {
	for skipped := range 10 { // the trips take a random time
		h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.bulk, c.timeout = true, 300 })
		for range skipped {
			h.rand.between(0, 1000)
		}
		op := h.command("hsetnx", "field", strings.Repeat("v", bulkValue))
		h.start(away[0], op)
		h.setFull(h.nodes[home[0]], true)
		h.until("the command is answered", func() bool { return op.done })
		if op.result.Status != wire.OK || op.result.Int != 1 {
			t.Fatalf("HSETNX returned %+v", op.result)
		}
	}
}

// A request or its result waits in the network for longer than the deadline, as it does behind a large write.
func TestAPopReturnsItsElementOverASlowLink(t *testing.T) {
	for _, towardHome := range []bool{true, false} {
		h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits = true })
		h.finish(away[1], h.command("rpush", "job"))
		h.advance(h.now + 500)
		from, to := home[0], away[0]
		if towardHome {
			from, to = to, from
		}
		h.slow(from, to, 2*h.cfg.timeout)
		pop := h.command("lpop")
		h.start(away[1], pop)
		h.until("the pop is answered", func() bool { return pop.done })
		if string(pop.result.Value) != "job" {
			t.Errorf("toward home %v: LPOP returned %+v", towardHome, pop.result)
		}
	}
}

// A request arrives just before its deadline, and the other owners in the home site need longer than the rest of it.
func TestTheWayHomeDoesNotUseUpTheDeadline(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.waits = true })
	h.finish(away[1], h.command("rpush", "job"))
	h.advance(h.now + 500)
	pop := h.command("lpop")
	h.slow(away[0], home[0], h.cfg.timeout*3/4)
	h.start(away[1], pop)
	h.advance(h.now + h.cfg.timeout*3/4)
	h.slow(home[0], home[1], h.cfg.timeout/2)
	h.slow(home[0], home[2], h.cfg.timeout/2)
	h.until("the pop is answered", func() bool { return pop.done })
	if string(pop.result.Value) != "job" {
		t.Errorf("LPOP returned %+v", pop.result)
	}
}

// One site deletes a collection with a TTL while the other adds to it. The deletion must outlast those elements' trip,
// because it decides their deadline.
func TestAClosedTTLWaitsForTheElementsOfAnotherSite(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.gcEvery = 50 })
	h.finish(home[0], h.command("hset", "old", "v"))
	h.finish(home[0], h.command("expire", "1000"))
	h.advance(h.now + 500)
	hasRows := func(msg wire.Message) bool { return msg.Kind == wire.MsgWrite || len(msg.Rows) > 0 }
	h.lose = func(from, to int, frame []byte) bool {
		_, msgs, _ := wire.DecodeFrame(frame)
		return slices.Contains(away, from) && slices.Contains(home, to) &&
			slices.ContainsFunc(withoutBlocks(msgs), hasRows)
	}
	h.start(away[0], h.command("hset", "new", "v"))
	h.finish(home[0], h.command("del"))
	for range 50 {
		h.syncAll()
		h.advance(h.now + 200)
	}
	if h.rows() != 6 {
		t.Fatalf("%d owners have collected the deletion", 6-h.rows())
	}
}

// With R=1, an owner that lacks a write in flight would answer with less than WATCH has seen.
func TestAWatchingClientReadsAtTheCoordinator(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.r, c.w = 1, 3 })
	a, b := h.owner(0), h.owner(1)
	h.do(a, opSet)
	h.advance(h.now + 100)
	h.lost(b, wire.MsgWrite, wire.MsgSynced)
	set := h.begin(a, opSet)
	h.advance(h.now + 5)
	read := h.command("get")
	read.watching = true
	if got := h.finish(b, read).result.Value; string(got) != set.value {
		t.Fatalf("the read returns %q, and not %q", got, set.value)
	}
}

// The same holds if the coordinator answers late, and the read is hedged.
func TestAHedgedReadOfAWatchingClientGoesToTheCoordinator(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.r, c.w, c.hedge = 1, 3, 20 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.advance(h.now + 100)
	h.slow(a, b, 200)
	h.slow(a, c, 200)
	set := h.begin(a, opSet)
	h.advance(h.now + 5)
	read := h.command("get")
	read.watching = true
	if got := h.finish(b, read).result.Value; string(got) != set.value {
		t.Fatalf("the read returns %q, and not %q", got, set.value)
	}
}

// A site that keeps one copy of a write after the loss of a majority must show it at once.
func TestASiteShowsTheWritesThatItKeepsAfterAForcedMap(t *testing.T) { forcedWithOneCopyInTheSite(t) }

func forcedWithOneCopyInTheSite(t testing.TB) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.moves = 1 << 40 })
	a, b, c := home[0], home[1], home[2]
	h.do(a, opSet)
	h.advance(h.now + 500)
	h.losing(func(_, to int, k wire.Kind) bool {
		return to == c && (k == wire.MsgWrite || k == wire.MsgEntries || k == wire.MsgSynced)
	}, func() {
		h.do(a, opSet)
		h.takeDisks([]*node{h.nodes[a], h.nodes[away[0]], h.nodes[away[1]], h.nodes[away[2]]})
		h.force()
	})
	h.losing(func(_, to int, k wire.Kind) bool { return to == c && k == wire.MsgSynced }, func() {
		for h.restartSurvivor() {
		}
		h.nodes[b].lostTail, h.nodes[c].lostTail = false, false // so that they answer without a sync
		h.until("the survivors are connected", func() bool { return h.nodes[b].up && h.nodes[c].session[b] != 0 })
		h.advance(h.now + 100)
		h.do(c, opVGet)
	})
}

// A site whose owners all have wrong clocks expires keys by them. With one right clock, a coordinator that ignores its
// skew, which is planted here, is a violation.
func TestOnlyASiteWithoutARightClockMayAnswerDifferently(t *testing.T) {
	for _, wrong := range []int{2, 3} {
		h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.keys, c.expiry = 1, true })
		set := h.newOp(opSet, h.keys[0])
		set.ttl = hour / 2
		h.finish(home[0], set)
		h.advance(h.now + 1000)
		for _, i := range away[:wrong] {
			h.nodes[i].drift = hour
			h.nodes[i].drifted()
		}
		h.ending = true
		h.checkSameAnswers(h.keys[0])
		if found := h.broken != nil && strings.HasPrefix(h.broken.Check, "different answers"); found != (wrong < 3) {
			t.Errorf("%d of 3 clocks are wrong: %v", wrong, h.broken)
		}
	}
}

// A SET misses a value that its own site has acknowledged, and is replaced by a write that misses it too. That value
// may survive, so the SET must not be acknowledged.
func TestAReplacedSetIsUncertainBesideAValueOfItsOwnSite(t *testing.T) {
	h, home, _ := twoSites(t, ring.ByCommand)
	a, b := home[0], home[1]
	repairsA := func(_, to int, k wire.Kind) bool {
		return to == a && (k == wire.MsgWrite || k == wire.MsgEntries || k == wire.MsgSynced)
	}
	h.losing(repairsA, func() {
		h.part(a, b, 3000)
		h.do(b, opSet)
		first := h.begin(a, opSet)
		h.advance(h.now + 1)
		h.begin(a, opSet)
		h.until("the first SET is answered", func() bool { return first.done })
		if first.status != wire.Uncertain {
			t.Fatalf("the first SET has status %d", first.status)
		}
	})
}
