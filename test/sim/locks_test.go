package sim

import (
	"testing"

	"shoal/internal/wire"
)

// A lock stands on two owners. One loses its last second and boots, the other is gone: the third, which never had the
// lock, and the one that has forgotten it must not give it away.
func TestAForgottenLockIsNotGivenAway(t *testing.T) { forgottenLock(t) }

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

// Two clients ask for a lock, each through an owner that cannot reach the other's; the third owner votes for the first.
// The second hears of that after its claim was evaluated and before it is sent: what is sent must not look as if it had
// known.
func TestAConditionalWriteIsVotedOnAsItWasEvaluated(t *testing.T) { claimBesideAnother(t) }

func claimBesideAnother(t testing.TB) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.part(a, b, 3000)
	h.slow(c, b, 50) // what c answers comes at once, and so within one tick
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

func (h *history) lock() *operation {
	op := h.newOp(opSet, h.keys[0])
	op.nx = true
	return op
}
