package sim

import (
	"testing"

	"shoal/internal/wire"
)

// ledgerHistory is a history with the accounts of the ledger workload, and sync answers of one transfer each.
type ledgerHistory struct {
	*history
	*ledger
	a, b, c int // the owners, in order
}

func newLedgerHistory(t testing.TB, changes ...func(*Config)) ledgerHistory {
	h := newHistory(t, func(c *Config) {
		c.keys, c.entries, c.strict = 4, 2, false
		for _, change := range changes {
			change(c)
		}
	})
	l := newLedger(h.World)
	return ledgerHistory{h, l, h.owner(0), h.owner(1), h.owner(2)}
}

// balances requires an audit to end with the sum zero.
func (h ledgerHistory) balances(audit *operation) {
	h.t.Helper()
	for limit := h.now + 1000; !audit.done && h.now < limit; {
		h.advance(h.now + 1)
	}
	h.holds()
	if !audit.done || audit.status != wire.OK {
		h.t.Fatalf("the audit has not succeeded: done %t, status %d %s", audit.done, audit.status, audit.result.Err)
	}
	if sum := sumOfReplies(audit.result.Value); sum != 0 {
		h.t.Fatalf("part of a transfer: the accounts sum to %d", sum)
	}
}

// loseTransfer makes a transfer that no other owner gets, neither as a copy nor by a sync.
func (h ledgerHistory) loseTransfer(from, to int) {
	h.lose = func(sender, _ int, frame []byte) bool { return sender == h.a && h.carries(frame, wire.MsgSynced) }
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgWriteAll }, func() {
		h.start(h.a, h.transfer(from, to, 100, false))
		h.advance(h.now + 1100)
	})
}

// B catches up with C's clock by a sync answer that is cut off after the first transfer. One of its rows has the second
// transfer too, which C stored after it had reported its clock.
func TestAnIncompleteSyncShowsNoPartOfATransaction(t *testing.T) {
	h := newLedgerHistory(t)
	h.part(h.a, h.b, 10_000)
	h.advance(h.now + 1000)
	h.finish(h.a, h.transfer(0, 1, 100, false))
	h.slow(h.c, h.b, 50)
	audit := h.audit()
	h.start(h.b, audit)
	h.advance(h.now + 10)
	h.finish(h.a, h.transfer(1, 2, 7, false))
	h.balances(audit)
}

// B reconnects and gets the copy of a new transfer before it has synced the one that it missed.
func TestReadOnlyShowsNoPartOfATransaction(t *testing.T) {
	h := newLedgerHistory(t)
	h.lost(h.b, wire.MsgSynced)
	h.part(h.a, h.b, 100)
	h.finish(h.a, h.transfer(0, 1, 100, false))
	h.advance(h.now + 1000)
	h.finish(h.a, h.transfer(1, 2, 7, false))
	h.advance(h.now + 50)
	audit := h.audit()
	audit.readOne = true
	h.start(h.b, audit)
	h.balances(audit)
}

// B and C have a transfer without the one before it. Only C reaches the coordinator, which has both.
func TestAReadMovesToTheOwnerThatCanFillAGap(t *testing.T) {
	h := newLedgerHistory(t)
	h.loseTransfer(0, 1)
	h.finish(h.a, h.transfer(1, 2, 7, false))
	h.advance(h.now + 50)
	h.part(h.a, h.b, 10_000)
	h.advance(h.now + 1000)
	audit := h.audit()
	h.start(h.b, audit)
	h.balances(audit)
}

// As above, but C has the read, and hands it over to B because the rows are large and A is slow to answer.
func TestAReadReturnsToTheOwnerThatCanFillAGap(t *testing.T) {
	h := newLedgerHistory(t, func(c *Config) { c.hedge, c.grown = 5, true })
	h.hashes = true
	h.loseTransfer(0, 1)
	code, args := h.ledger.call("get")
	repair := h.newOp(code, h.accounts[1]) // copies one of the transfer's rows
	repair.any, repair.args = true, args
	h.finish(h.a, repair)
	h.advance(h.now + 50)
	h.part(h.a, h.b, 10_000)
	h.advance(h.now + 1000)
	h.finish(h.a, h.transfer(2, 3, 1, false)) // B's rows now differ from C's
	h.slow(h.a, h.c, 300)
	audit := h.audit()
	h.start(h.c, audit)
	h.balances(audit)
}

// A coordinator dies with a write that no other node has. The keys that it wrote later must not wait for that write.
func TestAnUnfillableGapStopsNoTransaction(t *testing.T) {
	h := newLedgerHistory(t)
	h.loseTransfer(0, 1)
	h.finish(h.a, h.transfer(2, 3, 7, false))
	h.crash(h.a, false)
	h.heap.drop(evBoot)
	h.advance(h.now + 2000)
	for _, at := range []int{h.b, h.c} {
		h.finish(at, h.transfer(2, 3, 1, false))
		audit := h.audit()
		h.start(at, audit)
		h.balances(audit)
	}
}
