package coord

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

func keyLocks(mode wire.LockMode, keys ...string) (set wire.LockSet) {
	for _, key := range keys {
		set.Key([]byte(key), mode)
	}
	return set
}

func slotLock(mode wire.LockMode) (set wire.LockSet) {
	set.Slot(ring.SlotOf([]byte("k")), mode)
	return set
}

func (l *lockTable) addFor(a access, set wire.LockSet) *ticket {
	sorted, _ := wire.DecodeLocks(set.Encode())
	t := newTicket(a, sorted)
	l.add(t)
	return t
}

func TestEachLockBlocksItsConflictingOperations(t *testing.T) {
	const shared, writes, exclusive = wire.LockShared, wire.LockWrites, wire.LockExclusive
	for _, tc := range []struct {
		held wire.LockSet
		want string // whether these wait: a read and a write of k, a write of {k}2, a shared and an exclusive lock on k
	}{
		{keyLocks(shared, "k"), "[false true false false true]"},
		{keyLocks(exclusive, "k"), "[true true false true true]"},
		{append(keyLocks(shared, "k"), keyLocks(exclusive, "k")...), "[true true false true true]"},
		{keyLocks(exclusive, "{k}2", "other"), "[false false true false false]"},
		{slotLock(shared), "[false true true false true]"},
		{slotLock(writes), "[false true true true true]"},
		{slotLock(exclusive), "[true true true true true]"},
	} {
		var waits []bool
		for i, a := range []access{plainRead, plainWrite, plainWrite, locking, locking} {
			var l lockTable
			l.addFor(locking, tc.held)
			set := keyLocks([]wire.LockMode{writes, writes, writes, shared, exclusive}[i], "k")
			if i == 2 {
				set = keyLocks(writes, "{k}2")
			}
			waits = append(waits, !l.addFor(a, set).granted)
		}
		if got := fmt.Sprint(waits); got != tc.want {
			t.Errorf("%+v: got %s, want %s", tc.held, got, tc.want)
		}
	}
}

func TestLocksAreGrantedInOrderOfArrival(t *testing.T) {
	var l lockTable
	first := l.addFor(locking, keyLocks(wire.LockShared, "k"))
	second := l.addFor(locking, keyLocks(wire.LockExclusive, "k", "other"))
	write1 := l.addFor(plainWrite, keyLocks(wire.LockWrites, "other"))
	write2 := l.addFor(plainWrite, keyLocks(wire.LockWrites, "other"))
	third := l.addFor(locking, keyLocks(wire.LockShared, "k", "other"))
	ends := func(ended *ticket, want ...*ticket) {
		t.Helper()
		l.endAll(ended)
		if !slices.Equal(l.serve(nil), want) {
			t.Fatalf("wrong grants after ticket %d", ended.number)
		}
	}
	ends(first, second)
	read := l.addFor(plainRead, keyLocks(wire.LockWrites, "other"))
	ends(second, write1, write2, read)
	ends(write1)
	ends(write2, third)
	ends(third)
	ends(read)
	if l.active() {
		t.Fatal("the table is not empty")
	}
}

// newLockCluster returns a cluster whose deadlines can be extended.
func newLockCluster(t *testing.T) *cluster {
	x := newCluster(t)
	for _, m := range x.machines {
		m.cfg.Travel = wire.UsualTravel
	}
	return x
}

func (x *cluster) lock(at int, set wire.LockSet) uint64 {
	x.t.Helper()
	r := x.do(at, set.Op())
	x.expect(r, wire.OK)
	return uint64(r.Int)
}

func withToken(token uint64, op wire.Op) wire.Op {
	op.Lock = token
	return op
}

func (x *cluster) waiting(ids ...uint64) {
	x.t.Helper()
	for _, id := range ids {
		if r, ended := x.done[id]; ended {
			x.t.Fatalf("operation %d has not waited: %+v", id, r)
		}
	}
}

// holdFor lets time pass while a transaction keeps using its locks.
func (x *cluster) holdFor(at int, token uint64, ms int64) {
	for range ms / 100 {
		x.do(at, withToken(token, op("get")))
		x.wait(100)
	}
}

func TestReadsAndWritesOfEveryNodeWaitForALockBeyondTheirDeadline(t *testing.T) {
	x := newLockCluster(t)
	token := x.lock(d, keyLocks(wire.LockExclusive, "k"))
	var reads, writes []uint64
	for _, at := range []int{a, b, d} {
		reads = append(reads, x.begin(at, op("get")))
	}
	x.holdFor(d, token, 3000)
	writes = append(writes, x.begin(b, op("append", "1")), x.begin(d, op("append", "2")))
	x.holdFor(d, token, 3000)
	x.waiting(append(reads, writes...)...)
	last := withToken(token, plainSet("v"))
	last.Unlock = true
	x.expect(x.do(d, last), wire.OK)
	for _, id := range append(reads, writes...) {
		x.ends(id, wire.OK)
	}
	if got := x.do(c, op("get")); string(got.Value) != "v12" || !x.done[reads[1]].Found() {
		t.Fatalf("got %q", got.Value)
	}
	x.do(d, wire.Op{Code: wire.OpUnlock, Lock: token})
	for _, m := range x.machines {
		if m.Pending() > 0 || m.locks.active() || m.Stats.UnlockedTransactions > 0 {
			t.Fatalf("%d pending, %+v", m.Pending(), m.Stats)
		}
	}
}

func TestAnOperationThatTimesOutOnALockMayBeRetried(t *testing.T) {
	x := newLockCluster(t)
	token := x.lock(a, keyLocks(wire.LockShared, "k"))
	write, lock := x.begin(d, plainSet("v")), x.begin(b, keyLocks(wire.LockExclusive, "k").Op())
	x.holdFor(a, token, lockPatience*1000+200)
	x.ends(write, wire.TryAgain)
	x.ends(lock, wire.TryAgain)
	if x.stores[a].replica.Seq != 0 {
		t.Fatal("the write has run")
	}
}

func TestALockThatIsGrantedDuringTheReadRoundOfAWriteStopsIt(t *testing.T) {
	x := newLockCluster(t)
	x.machines[a].Exec(x.now, 100, []wire.Op{op("append", "v")})
	token := x.lock(a, keyLocks(wire.LockShared, "k"))
	x.waiting(100)
	x.do(a, wire.Op{Code: wire.OpUnlock, Lock: token})
	x.ends(100, wire.OK)
}

// The vote is lost because only the coordinator has garbage-collected a tombstone.
func TestAWriteThatLosesAVoteDoesNotWaitForItsOwnLock(t *testing.T) {
	for _, at := range []int{a, d} {
		x := newLockCluster(t)
		x.group(a, "OK", "set {k}a 0")
		x.group(a, "1", "del {k}a")
		delete(x.stores[a].rows, "{k}a")
		_ = x.stores[a].Renew(0)
		write := x.watchingA("set {k}a 1")
		token := x.lock(at, slotLock(wire.LockExclusive))
		other := x.begin(b, withKey("{k}a", op("append", "2")))
		own := x.begin(at, withToken(token, write))
		x.ends(own, wire.OK)
		if got, lost := replies(x.done[own]), x.machines[a].Stats.LostVotes; got != "OK" || lost != 1 {
			t.Fatalf("%s after %d lost votes", got, lost)
		}
		x.waiting(other)
		x.do(at, wire.Op{Code: wire.OpUnlock, Lock: token})
		x.ends(other, wire.OK)
		x.group(c, "12", "get {k}a")
	}
}

func TestALockEndsWhenItsHolderFails(t *testing.T) {
	for name, fail := range map[string]func(*cluster){
		"it disconnects": func(x *cluster) { x.down(d) },
		"it is idle":     func(x *cluster) { x.wait(600); x.wait(600) },
		"it is silent":   func(x *cluster) { x.held[[2]int{d, a}] = true; x.wait(600); x.wait(600) },
	} {
		t.Run(name, func(t *testing.T) {
			x := newLockCluster(t)
			token := x.lock(d, keyLocks(wire.LockExclusive, "k"))
			write := x.begin(b, plainSet("v"))
			x.waiting(write)
			fail(x)
			x.ends(write, wire.OK)
			x.do(d, wire.Op{Code: wire.OpUnlock, Lock: token})
			if x.machines[d].Stats.UnlockedTransactions != 1 {
				t.Error("the transaction is not counted")
			}
		})
	}
}

func TestALockEndsWhenTheOwnersChange(t *testing.T) {
	x := newLockCluster(t)
	x.lock(d, keyLocks(wire.LockExclusive, "k"))
	was := x.machines[a].ring
	next := ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, 1, member(x.ids[a]))
	x.machines[a].Install(x.now, was)
	if !x.machines[a].locks.active() {
		t.Fatal("the lock ended although the owners are the same")
	}
	x.machines[a].Install(x.now, next)
	if x.machines[a].locks.active() {
		t.Fatal("the lock is still held")
	}
}

func TestACoordinatorOfAnEarlierReleaseIsAskedForLocksOnce(t *testing.T) {
	x := newLockCluster(t)
	m := x.machines[d]
	m.Exec(x.now, 100, []wire.Op{keyLocks(wire.LockShared, "k").Op()})
	request := m.Effects().Peers[0].Items[0]
	m.Reset()
	m.Step(x.now, x.ids[a], lasting([]wire.Message{
		{Kind: wire.MsgUnsupported, ID: request.ID, Digest: uint64(request.Kind)},
	}))
	x.settle()
	x.ends(100, wire.OK)
	for _, token := range []uint64{uint64(x.done[100].Int), x.lock(d, keyLocks(wire.LockShared, "k"))} {
		x.do(d, wire.Op{Code: wire.OpUnlock, Lock: token})
	}
	if m.Stats.UnlockedTransactions != 2 || x.sent > 0 {
		t.Fatalf("%d counted, %d messages", m.Stats.UnlockedTransactions, x.sent)
	}
}

func TestTheLockQueueIsBounded(t *testing.T) {
	x := newLockCluster(t)
	x.lock(d, keyLocks(wire.LockExclusive, "k"))
	for i := range x.machines[a].cfg.MaxPending - 1 {
		x.waiting(x.begin(b+i%2, keyLocks(wire.LockShared, "k").Op()))
	}
	x.expect(x.do(d, keyLocks(wire.LockShared, "k").Op()), wire.TryAgain)
}
