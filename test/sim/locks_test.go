package sim

import (
	"testing"

	"shoal/internal/wire"
)

// A lock is on two owners. One loses its last second and restarts, and the other is down. The restarted owner and the
// third, which never had the lock, must not grant it again.
func TestALockOnALostTailIsNotGrantedAgain(t *testing.T) { forgottenLock(t) }

func forgottenLock(t testing.TB) {
	h := newHistory(t, func(c *Config) { c.strict = false })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgWrite)
	if op := h.finish(a, h.lock()); !op.won() {
		t.Fatal("nobody has it, and it is refused")
	}
	h.crash(b, false)
	h.crash(a, true)
	h.bootAgain(h.nodes[a])
	h.heap.drop(evBoot)
	h.advance(h.now + 2000)
	op := h.lock()
	h.start(c, op)
	h.advance(h.now + 3000)
	h.holds()
	if !op.done || op.won() {
		t.Fatalf("the lock is given to a second client (status %d)", op.status)
	}
}

// Two clients request a lock, through two owners that cannot reach each other. The third owner votes for the first. The
// second coordinator learns of that after it has evaluated its write and before it sends it. The row that it sends must
// not look as if it had seen the first.
func TestAConditionalWriteIsVotedOnAsItWasEvaluated(t *testing.T) { rivalConditionalWrites(t) }

func rivalConditionalWrites(t testing.TB) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.part(a, b, 3000)
	h.slow(c, b, 50) // c's answers arrive together, in one tick
	second := h.lock()
	h.start(b, second)
	h.advance(h.now + 10)
	if !h.finish(a, h.lock()).won() {
		t.Fatal("nobody has it, and it is refused")
	}
	h.begin(b, opGet)
	h.advance(h.now + 3000)
	h.holds()
	if !second.done || second.won() {
		t.Fatalf("the lock is given to a second client (status %d)", second.status)
	}
}

// The same race, for a value that two clients take. The second coordinator loses its vote, and then reads the first's
// tombstone. It must not take that for the trace of an earlier value, and vote again.
func TestAValueIsTakenOnceThroughTwoCoordinators(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.contexts = false })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	key := h.keys[0]
	h.finish(a, h.newCommand("set", key, "token"))
	h.advance(h.now + 100)
	h.part(a, b, 3000)
	h.slow(c, b, 50)
	second := h.newCommand("getdel", key)
	h.start(b, second)
	h.advance(h.now + 10)
	if got := h.finish(a, h.newCommand("getdel", key)).result.Value; string(got) != "token" {
		t.Fatalf("the first GETDEL answers %q", got)
	}
	h.until("the second GETDEL has ended", func() bool { return second.done })
	if second.status == wire.OK && second.result.Found() {
		t.Errorf("the second GETDEL answers %q too", second.result.Value)
	}
	if h.nodes[b].Coord.Stats.LostVotes == 0 {
		t.Error("the second GETDEL has not lost a vote")
	}
}

func (h *history) lock() *operation {
	op := h.newOp(opSet, h.keys[0])
	op.nx = true
	return op
}

// A renewal by SET reaches one owner, and the client gets no certain answer. The other two owners then vote for a
// renewal by PEXPIRE. The lock must last until that deadline, also after the owners have met.
func TestAnUncertainRenewalDoesNotUndoALaterOne(t *testing.T) {
	for _, bySet := range []func(*history) *operation{
		func(h *history) *operation { return h.renewal(renewalScripts[1], "4000") },
		func(h *history) *operation {
			return h.newCommand("set", h.keys[0], "token", "ifeq", "token", "px", "4000")
		},
	} {
		h := newHistoryOfSeed(t, seedBase("commands"), func(c *Config) { c.expiry, c.latest = true, true })
		a, b, c := h.owner(0), h.owner(1), h.owner(2)
		h.finish(a, h.command("set", "token", "nx", "px", "4000"))
		h.advance(h.now + 100)
		reachesOnlyB := func(from, to int, k wire.Kind) bool { return to == c || from == b && k == wire.MsgAck }
		h.losing(reachesOnlyB, func() {
			first := bySet(h)
			h.start(a, first)
			h.until("the renewal is answered", func() bool { return first.done })
			if first.status != wire.Uncertain {
				t.Fatalf("the renewal by SET has status %d", first.status)
			}
		})
		h.separate(1000, b)
		if second := h.finish(a, h.renewal(renewalScripts[0], "60000")); second.result.Int != 1 {
			t.Fatalf("the renewal by PEXPIRE returns %+v", second.result)
		}
		h.advance(h.now + 2000)
		h.syncAll()
		h.advance(h.now + 5000)
		if got := h.finish(c, h.command("get")).result.Value; string(got) != "token" {
			t.Fatalf("the lock holds %q before its deadline", got)
		}
	}
}

func (h *history) renewal(script, ttl string) *operation {
	return h.newCommand("eval", script, "1", h.keys[0], "token", ttl)
}
