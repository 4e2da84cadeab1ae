package ring

import "testing"

func TestOnlyAProposalThatReplacesARaftGroupIsWithdrawn(t *testing.T) {
	var members []Member
	for i, name := range []string{"a", "b", "c"} {
		x := Member{ID: NodeID(i + 1), Name: name, Client: name + ":1", Peer: name + ":2", Weight: 1}
		members = append(members, x)
	}
	m := NewMap(ClusterID{1}, [32]byte{}, 3, 4, members...).AtLevel(Level3).WithModes(
		Modes{1: {Mode: Strong, Generation: 7}, 2: {Mode: Strong}})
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
