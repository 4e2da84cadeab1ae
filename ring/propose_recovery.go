package ring

import "slices"

// A recovery is a map that replaces a Raft group, and so discards whatever that group has done since the operator gave
// it up. Paxos keeps an accepted value for the next proposer, however much later that comes. So a recovery that is not
// decided in time is settled as soon as a majority is connected, and completed only if it may have been decided.

// Times in milliseconds.
const (
	agreeRecovery = 3000 // after which a recovery is withdrawn, or settled if it is too late for that
	agreeDoubt    = 2000 // for which a proposer waits for promises that could rule out a recovery
)

func (m *Map) replacesGeneration(next *Map) bool {
	after := next.Modes()
	for db, x := range m.Modes() {
		if x.Generation != 0 && after[db].Generation != 0 && after[db].Generation != x.Generation {
			return true
		}
	}
	return false
}

// isRecovery reports whether an accepted value, which may be empty, is a recovery.
func (a *Agreement) isRecovery(value []byte) bool {
	if len(value) == 0 || a.current.RaftDatabases() == 0 {
		return false
	}
	next, err := DecodeMap(value)
	return err == nil && a.current.replacesGeneration(next)
}

// watchAccepted settles a recovery that this node has accepted, because its proposer may have stopped.
func (a *Agreement) watchAccepted(now int64) {
	if a.state.Value == nil || a.decided != nil || !a.isAcceptor() || now < a.checkAt {
		return
	}
	due := a.checkAt != 0
	a.checkAt = now + agreeRecovery
	if due && a.isRecovery(a.state.Value) {
		a.settle(now)
	}
}

// settle ends the instance, by proposing a map that changes nothing.
func (a *Agreement) settle(now int64) {
	a.attempt = &attempt{proposal: a.current.successor().tidy().Append(nil), overdue: true}
	a.begin(now)
}

// chooseMajority returns the highest promise of the majority on which phase 2 builds. Any majority is safe, so it
// prefers one that leads to no recovery. ok is false while further promises may yet make one.
func (a *Agreement) chooseMajority(now int64) (highest promise, ok bool) {
	t, majority := a.attempt, a.current.majority()
	for _, p := range slices.Backward(t.promises[majority-1:]) {
		if !p.recovery {
			return p, true
		}
	}
	possible := len(a.current.Members)
	for _, p := range t.promises {
		if p.recovery {
			possible--
		}
	}
	if t.chooseAt == 0 {
		t.chooseAt = now + agreeDoubt
	}
	return t.promises[len(t.promises)-1], possible < majority || now >= t.chooseAt
}
