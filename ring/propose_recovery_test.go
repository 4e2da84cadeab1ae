package ring

import (
	"slices"
	"testing"
)

// withRaftGroups returns a map of the members 1, 2 and 3, in which database 1 has the generation 7, and 2 has none.
func withRaftGroups() *Map {
	var members []Member
	for i, name := range []string{"a", "b", "c"} {
		x := Member{ID: NodeID(i + 1), Name: name, Client: name + ":1", Peer: name + ":2", Weight: 1}
		members = append(members, x)
	}
	return NewMap(ClusterID{1}, [32]byte{}, 3, 4, members...).AtLevel(Level3).WithModes(
		Modes{1: {Mode: Strong, Generation: 7}, 2: {Mode: Strong}})
}

func TestOnlyAProposalThatReplacesARaftGroupIsWithdrawn(t *testing.T) {
	m := withRaftGroups()
	for db, continues := range map[int]bool{1: false, 2: true} {
		modes := m.Modes()
		modes[db].Generation = 9
		a := NewAgreement(1, m, AcceptorState{}, 1)
		if _, err := a.Propose(1, m.WithModes(modes)); err != nil {
			t.Fatal(err)
		}
		a.Tick(1 + agreeRecovery)
		if a.Proposing() != continues {
			t.Errorf("database %d: proposing is %v", db, a.Proposing())
		}
	}
}

// trio runs one instance among the members of withRaftGroups.
type trio struct {
	nodes   [4]*Agreement // by ID
	now     int64
	passes  func(from, to NodeID, kind AgreeKind) bool
	decided *Map
}

func (w *trio) perform(from NodeID, e AgreeEffects) {
	if e.Decided != nil {
		w.decided = e.Decided
	}
	for _, s := range e.Sends {
		if w.passes(from, s.To, s.Msg.Kind) {
			w.perform(s.To, w.nodes[s.To].Step(w.now, from, s.Msg))
		}
	}
}

// run lets a long time pass, in which only the given members are connected.
func (w *trio) run(connected ...NodeID) {
	w.passes = func(from, to NodeID, _ AgreeKind) bool {
		return slices.Contains(connected, from) && slices.Contains(connected, to)
	}
	for end := w.now + 10*agreeRecovery; w.now < end; w.now += 50 {
		for id := NodeID(1); id <= 3; id++ {
			w.perform(id, w.nodes[id].Tick(w.now))
		}
	}
}

// The network fails while member 1 asks the others to accept a recovery. That must not wait for the next ring change.
func TestAnInterruptedRecoveryIsSettledWhenAMajorityConnects(t *testing.T) {
	for name, x := range map[string]struct {
		accepts    NodeID // besides member 1
		restarts   bool   // member 1
		returning  []NodeID
		generation uint64
	}{
		"no other has accepted":        {0, false, []NodeID{1, 2, 3}, 7},
		"the proposer has restarted":   {0, true, []NodeID{1, 2, 3}, 7},
		"a majority has accepted":      {2, false, []NodeID{1, 2, 3}, 9},
		"the proposer is gone":         {2, false, []NodeID{2, 3}, 9},
		"a silent member may have too": {0, true, []NodeID{1, 2}, 9},
	} {
		m, w := withRaftGroups(), &trio{now: 1}
		for id := NodeID(1); id <= 3; id++ {
			w.nodes[id] = NewAgreement(id, m, AcceptorState{}, uint64(id))
		}
		w.passes = func(_, to NodeID, kind AgreeKind) bool {
			return kind == AgreePrepare || kind == AgreePromise || kind == AgreeAccept && to == x.accepts
		}
		modes := m.Modes()
		modes[1].Generation = 9
		e, err := w.nodes[1].Propose(w.now, m.WithModes(modes))
		if err != nil {
			t.Fatal(err)
		}
		w.perform(1, e)
		if x.restarts {
			w.nodes[1] = NewAgreement(1, m, w.nodes[1].state, 1)
		}
		w.run()
		w.run(x.returning...)
		if w.decided == nil {
			t.Errorf("%s: the recovery is still pending", name)
		} else if got := w.decided.Modes()[1].Generation; got != x.generation {
			t.Errorf("%s: the generation is %d, want %d", name, got, x.generation)
		}
	}
}
