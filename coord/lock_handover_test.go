package coord

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// newElectingCluster returns a cluster in which a has been elected.
func newElectingCluster(t *testing.T) *cluster {
	x := newLockCluster(t)
	for i, m := range x.machines {
		for j, peer := range x.ids {
			if i != j {
				m.Levels.Set(peer, ring.LatestLevel)
				m.Election.connected(peer, true)
			}
		}
	}
	x.wait(reviewEvery)
	if !x.machines[a].Election.seats[0].elected {
		t.Fatal("the first owner is not elected")
	}
	return x
}

// lockPart returns the request for an exclusive lock on k, as a part of a transaction.
func lockPart(token uint64, waits bool) wire.Op {
	return keyLocks(wire.LockExclusive, "k").OpOfPart(types.Local, wire.LockPart{Token: token, Spans: 1, Waits: waits})
}

func (x *cluster) resign(at int) {
	x.machines[at].Election.Resign(x.now)
	x.settle()
}

// The transaction may hold a later part, which the holders that delay the handover are waiting for.
func TestAPartThatMustNotWaitIsRefusedDuringAHandover(t *testing.T) {
	for _, at := range []int{a, b} {
		x := newElectingCluster(t)
		x.lock(c, keyLocks(wire.LockShared, "other"))
		x.resign(a)
		if r := x.do(at, lockPart(1, false)); r.Status != wire.OK || r.Form != types.Int || r.Int != 0 {
			t.Errorf("the result is %+v", r)
		}
		x.waiting(x.begin(at, lockPart(1, true)))
	}
}

func TestACoordinatorThatDrainsServesTheReadsOfTransactions(t *testing.T) {
	x := newElectingCluster(t)
	token := x.lock(c, keyLocks(wire.LockExclusive, "other"))
	x.resign(a)
	x.expect(x.do(c, withToken(token, op("get"))), wire.OK)
	x.expect(x.do(c, wire.Op{Code: wire.OpCount}), wire.OK)
	x.waiting(x.begin(c, plainSet("v")), x.begin(c, withToken(token, plainSet("v"))))
	x.inSync[a] = false
	x.waiting(x.begin(c, wire.Op{Code: wire.OpCount}))
}

func TestACoordinatorThatDrainsServesAFlushOnlyWhileItHasLocks(t *testing.T) {
	flushes := []wire.Op{{Code: wire.OpFlush}, {Code: types.Drop, Key: []byte("k")}}
	for _, flush := range flushes {
		x := newElectingCluster(t)
		x.lock(c, keyLocks(wire.LockExclusive, "other"))
		x.resign(a)
		x.expect(x.do(c, flush), wire.OK)

		x = newElectingCluster(t)
		x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
		write := x.begin(a, plainSet("v"))
		x.resign(a)
		x.waiting(write, x.begin(a, flush))
		if p := x.machines[a].ops.first().newer; p.phase != phaseParked {
			t.Errorf("a flush has begun that no lock waits for: its phase is %d", p.phase)
		}
	}
}

func TestAFlushWaitsForTheSuccessorOfACoordinatorWithAFullDisk(t *testing.T) {
	x := newElectingCluster(t)
	token := x.lock(c, keyLocks(wire.LockExclusive, "other"))
	x.fillUp(a, true, true)
	flush := x.begin(a, wire.Op{Code: wire.OpFlush})
	if p := x.machines[a].ops.first(); p == nil || p.phase != phaseParked || x.machines[a].Stats.Forwarded > 0 {
		t.Fatal("the flush has not waited for the handover")
	}
	x.do(c, wire.Op{Code: wire.OpUnlock, Lock: token})
	for range 3 {
		x.wait(reviewEvery)
	}
	x.ends(flush, wire.OK)
}

func TestASuccessorDoesNotHoldUpTheTransactionsThatItWaitsFor(t *testing.T) {
	x := newElectingCluster(t)
	x.inSync[a] = false
	x.wait(reviewEvery)
	token := x.lock(a, keyLocks(wire.LockExclusive, "other"))
	x.inSync[a] = true
	x.wait(reviewEvery)
	if !x.machines[b].Election.drains(0) {
		t.Fatal("the second owner is not handing over")
	}
	write := x.begin(a, plainSet("v"))
	for _, request := range []wire.Op{withToken(token, op("get")), {Code: wire.OpCount}, {Code: wire.OpFlush}} {
		x.expect(x.do(a, request), wire.OK)
	}
	x.waiting(write)
	x.do(a, wire.Op{Code: wire.OpUnlock, Lock: token})
	x.wait(reviewEvery)
	x.wait(reviewEvery)
	x.ends(write, wire.OK)
}

// The ring has one partition, so the test adds the second coordinator to the session itself.
func TestATransactionStartsAgainIfACoordinatorStopsBeforeItIsAsked(t *testing.T) {
	x := newElectingCluster(t)
	holder := x.lock(c, keyLocks(wire.LockExclusive, "k"))
	waiter := x.begin(b, keyLocks(wire.LockExclusive, "k").Op())
	x.machines[b].acquirer.each(func(s *lockSession) {
		s.targets = append(s.targets, lockTarget{path: path{node: x.ids[d]}, elected: true})
	})
	x.down(d)
	x.do(c, wire.Op{Code: wire.OpUnlock, Lock: holder})
	x.wait(100)
	x.ends(waiter, wire.OK)
	x.do(b, wire.Op{Code: wire.OpUnlock, Lock: uint64(x.done[waiter].Int)})
	if x.machines[b].Stats.UnlockedTransactions != 0 {
		t.Error("the transaction ran without the locks of the stopped node")
	}
}

func TestALockEndsWhenItsCoordinatorHasASuccessor(t *testing.T) {
	x := newElectingCluster(t)
	token := x.lock(c, keyLocks(wire.LockExclusive, "k"))
	x.resign(a)
	x.holdFor(c, token, drainPatience*1000-100)
	if !x.machines[a].locks.active() {
		t.Fatal("the lock has ended before the handover")
	}
	for range 4 {
		x.wait(100)
	}
	x.do(c, wire.Op{Code: wire.OpUnlock, Lock: token})
	if x.machines[c].Stats.UnlockedTransactions != 1 {
		t.Error("the transaction has not learned that it lost its lock")
	}
}

func TestAskingAgainForAPartTakesItOnlyIfItWasLost(t *testing.T) {
	x := newElectingCluster(t)
	x.expect(x.do(c, lockPart(1, false)), wire.OK)
	write := x.begin(b, plainSet("v"))
	if r := x.do(c, lockPart(1, false)); r.Int != 1 {
		t.Fatalf("the part is held, but the result is %+v", r)
	}
	x.waiting(write)
	x.down(a)
	x.wait(reviewEvery)
	x.expect(x.do(b, lockPart(2, true)), wire.OK)
	if r := x.do(c, lockPart(1, false)); r.Status != wire.OK || r.Int != 0 {
		t.Fatalf("another transaction has the lock, but the result is %+v", r)
	}
	if n := x.machines[c].Stats.UnlockedTransactions; n != 0 {
		t.Errorf("%d transactions count as having run without locks", n)
	}
}

func TestAWaitForLocksEndsWhenTheNumberOfSpansChanges(t *testing.T) {
	for name, handover := range map[string]bool{"queued": false, "stalled": true} {
		t.Run(name, func(t *testing.T) {
			x, spans := newElectingCluster(t), 1
			x.machines[b].cfg.LockSpans = func() int { return spans }
			x.lock(b, keyLocks(wire.LockShared, "k"))
			if handover {
				x.resign(a)
			}
			id := x.begin(b, keyLocks(wire.LockExclusive, "k").Op())
			x.wait(100)
			x.waiting(id)
			spans = 4
			x.wait(100)
			x.wait(100)
			x.ends(id, wire.OK)
			if form, left := x.done[id].Form, len(x.machines[b].acquirer.sessions); form != types.Null || left != 1 {
				t.Errorf("the result has the form %d, and %d sessions remain, want only the holder's", form, left)
			}
		})
	}
}
