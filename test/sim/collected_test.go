package sim

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Owners garbage-collect a deletion at different moments. In these histories the test decides which have done so.

// newHistoryWithTwoKeys makes a world in which {k}from is a hash, and {k}to does not exist.
func newHistoryWithTwoKeys(t *testing.T, large bool) *history {
	h := newHistoryOfSeed(t, seedBase("commands"), func(c *Config) { // only a workload has long runs
		c.contexts, c.grown, c.every = false, large, 100
		if large {
			c.heavy = 1
		}
	})
	h.keys = []string{"{k}from", "{k}to"}
	h.finish(h.owner(0), h.newCommand("hset", "{k}from", "f", "1", "g", "2"))
	return h
}

// collect waits until all owners have a deletion on disk, and then garbage-collects it on some of them.
func (h *history) collect(key string, nodes ...int) {
	h.advance(h.now + 2000)
	h.syncAll()
	for _, i := range nodes {
		d := h.nodes[i].disk
		ref := wire.Ref{Slot: ring.SlotOf([]byte(key)), Key: []byte(key)}
		d.Collect(ref, causal.Row{}, d.live[0].rows[key].Vector)
	}
}

// collectAtCoordinator has the second owner write and delete a key. The first owner, which is the coordinator, then
// garbage-collects the deletion, and the others keep it.
func (h *history) collectAtCoordinator(write, key string, args ...string) {
	a, b := h.owner(0), h.owner(1)
	h.part(a, b, 1000)
	h.advance(h.now + 600)
	h.finish(b, h.newCommand(write, append([]string{key}, args...)...))
	h.finish(b, h.newCommand("del", key))
	h.collect(key, a)
}

// A write carries the key's TTL version along, even a closed one. Owners that have collected it must still vote for
// that write, and for later ones.
func TestOwnersVoteForAWriteThatCarriesACollectedTTL(t *testing.T) {
	for _, first := range [][]string{
		{"renamenx", "{k}from", "{k}to"}, {"copy", "{k}from", "{k}to"}, {"hsetnx", "{k}to", "f", "1"},
	} {
		for _, large := range []bool{false, true} {
			t.Run(fmt.Sprint(first[0], ", large ", large), func(t *testing.T) {
				h := newHistoryWithTwoKeys(t, large)
				h.finish(h.owner(0), h.newCommand("hset", "{k}to", "f", "1"))
				h.finish(h.owner(0), h.newCommand("pexpire", "{k}to", "600000"))
				h.finish(h.owner(0), h.newCommand("del", "{k}to"))
				h.collect("{k}to", h.owner(1), h.owner(2))
				for _, call := range [][]string{first, {"hsetnx", "{k}to", "x", "1"}, {"hsetnx", "{k}to", "y", "1"}} {
					if got := h.finish(h.owner(0), h.newCommand(call[0], call[1:]...)).result.Int; got != 1 {
						t.Fatalf("%v answers %d", call, got)
					}
				}
				if lost := h.nodes[h.owner(0)].Coord.Stats.LostVotes; lost > 0 {
					t.Errorf("%d votes were lost without a rival", lost)
				}
			})
		}
	}
}

// The reverse: the coordinator has collected a deletion that the other owners still hold, so its first vote fails. The
// second must count, whatever the form of the rows.
func TestAGroupVotesAgainOnLargeCollections(t *testing.T) {
	for _, large := range []bool{false, true} {
		h := newHistoryWithTwoKeys(t, large)
		a := h.owner(0)
		h.collectAtCoordinator("set", "{k}to", "v")
		if got := h.finish(a, h.newCommand("renamenx", "{k}from", "{k}to")).result.Int; got != 1 {
			t.Errorf("RENAMENX answers %d", got)
		}
		if h.nodes[a].Coord.Stats.LostVotes == 0 {
			t.Error("the first vote has not failed")
		}
	}
}

// An owner that has collected a key sees its old TTL version in the next write of one that has not. It must not take
// that for a void version, and refuse the write.
func TestOwnersTakeARemovalThatCarriesACollectedTTL(t *testing.T) {
	h := newHistoryWithTwoKeys(t, false)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.finish(a, h.newCommand("hset", "{k}to", "old", "1"))
	h.finish(a, h.newCommand("pexpire", "{k}to", "600000"))
	h.finish(a, h.newCommand("del", "{k}to"))
	h.collect("{k}to", b, c)
	h.part(a, b, 1000)
	h.advance(h.now + 600)
	h.finish(b, h.newCommand("hset", "{k}to", "f", "1", "g", "2"))
	h.advance(h.now + 2000)
	if got := h.finish(a, h.newCommand("hdel", "{k}to", "f")).result.Int; got != 1 {
		t.Errorf("HDEL answers %d", got)
	}
}

// The owner that has forwarded a write refuses it for a tombstone that its coordinator has collected. Its next read
// must include that coordinator, however slow, because no other owner has the write.
func TestAForwardedWriteVotesAgainAfterASlowCoordinator(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.contexts, c.every, c.hedge = false, 100, 5 })
	a, b := h.owner(0), h.owner(1)
	key := h.keys[0]
	h.collectAtCoordinator("set", key, "old")

	lock := h.newCommand("setnx", key, "token")
	h.slow(a, b, 10)
	h.start(b, lock)
	h.advance(h.now + 5) // the coordinator has written
	h.slow(b, a, 100)
	h.until("the write has ended", func() bool { return lock.done })
	if lock.status != wire.OK || lock.result.Int != 1 || h.nodes[b].Coord.Stats.LostVotes != 1 {
		t.Errorf("SETNX gets %+v after %d lost votes", lock.result, h.nodes[b].Coord.Stats.LostVotes)
	}
}

// An owner may still have the deletion of an earlier value, which looks like a rival of the next GETDEL. Beside a
// counter it stays for as long as the key lives.
func TestGetDelIgnoresTheDeletionOfAnEarlierValue(t *testing.T) {
	for _, write := range []string{"incrby", "set"} {
		for owner := range 3 {
			h := newHistory(t, func(c *Config) { c.contexts, c.every = false, 100 })
			key := h.keys[0]
			h.collectAtCoordinator(write, key, "1")
			h.finish(h.owner(0), h.newCommand(write, key, "7"))
			h.advance(h.now + 2000)
			if got := h.finish(h.owner(owner), h.newCommand("getdel", key)).result.Value; string(got) != "7" {
				t.Errorf("after %s, GETDEL at owner %d answers %q", write, owner, got)
			}
		}
	}
}

// A vote fails if an owner's vector has an actor whose writes the coordinator has collected. That is no rival.
func TestHGetDelVotesAgainWithoutARival(t *testing.T) {
	for _, large := range []bool{false, true} {
		for owner := range 3 {
			h := newHistoryWithTwoKeys(t, large)
			a := h.owner(0)
			h.collectAtCoordinator("hset", "{k}to", "old", "1")
			h.finish(a, h.newCommand("hset", "{k}to", "f", "1", "g", "2", "h", "3"))
			removal := h.finish(h.owner(owner), h.newCommand("hgetdel", "{k}to", "fields", "1", "g"))
			if got := linesOf(&removal.result); !slices.Equal(got, []string{"2"}) {
				t.Errorf("large %v: HGETDEL at owner %d answers %q", large, owner, got)
			}
			if h.nodes[a].Coord.Stats.LostVotes == 0 {
				t.Errorf("large %v: the first vote has not failed", large)
			}
		}
	}
}

// The other owners refuse the first vote, because the coordinator has collected a deletion that they still hold. That
// attempt is stored nowhere, so it is not a write of the watched key.
func TestARefusedAttemptDoesNotAbortItsOwnTransaction(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.contexts, c.every = false, 100 })
	a, b := h.owner(0), h.owner(1)
	key := h.keys[0]
	h.collectAtCoordinator("set", key, "old")

	watch := h.newOp(types.Watch, key)
	watch.any = true
	race := watchRace{history: h, mark: slices.Clone(h.finish(a, watch).result.Value)}
	exec := race.exec(opSet)
	h.finish(a, exec)
	if lost := h.nodes[a].Coord.Stats.LostVotes; lost != 1 {
		t.Errorf("%d votes were lost", lost)
	}
	if got := h.finish(b, h.newCommand("get", key)).result.Value; string(got) != exec.value {
		t.Errorf("after the transaction the key holds %q", got)
	}
}
