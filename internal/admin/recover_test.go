package admin

import (
	"strings"
	"testing"

	"shoal/internal/strong"
	"shoal/ring"
)

// surveyOfReplicas returns a survey of threeMembers, in which database 1 is strong. Only the given members answer.
func surveyOfReplicas(replicas map[ring.NodeID]strong.Status) *survey {
	const generation = 7
	m := threeMembers().AtLevel(ring.Level3).WithModes(ring.Modes{1: {Mode: ring.Strong, Generation: generation}})
	reports := map[ring.NodeID]*Report{}
	for id, st := range replicas {
		st.DB = 1
		st.Generation = generation
		reports[id] = &Report{Epoch: m.Epoch, Strong: []strong.Status{st}}
	}
	return newSurvey(m, reports)
}

// The leader on n1 is lost while it replaces the voter that n3 has lost with its disk.
func TestALearnerDoesNotCountAsTheVoterThatItReplaces(t *testing.T) {
	voters := []ring.NodeID{1, 2, 3}
	for name, x := range map[string]struct {
		learners    []ring.NodeID // as n2 knows them
		role        strong.Role   // of n3
		recoverable bool
	}{
		"it is a learner":                  {[]ring.NodeID{3}, strong.Learner, true},
		"only n2 knows of its promotion":   {nil, strong.Learner, false},
		"only it knows of its promotion":   {[]ring.NodeID{3}, strong.Follower, false},
		"both know that it is a voter now": {nil, strong.Follower, false},
	} {
		s := surveyOfReplicas(map[ring.NodeID]strong.Status{
			2: {Role: strong.Follower, LastTerm: 2, LastIndex: 90, Voters: voters, Learners: x.learners},
			3: {Role: x.role, LastTerm: 2, LastIndex: 50},
		})
		if _, err := s.toRecover([]string{"1"}); (err == nil) != x.recoverable {
			t.Errorf("%s: the refusal of a recovery is %v", name, err)
		}
	}
}

// The replica on n1 could not apply an entry, so it would fail to do so in a recovery too.
func TestARecoveryPrefersAnIntactReplicaWithTheSameLog(t *testing.T) {
	for lastOfLost, want := range map[uint64]string{90: "n2", 91: "n1"} {
		s := surveyOfReplicas(map[ring.NodeID]strong.Status{
			1: {Role: strong.Joining, Lost: true, LastTerm: 2, LastIndex: lastOfLost},
			2: {Role: strong.Follower, LastTerm: 2, LastIndex: 90},
		})
		if got := s.survivor(1).node.Name; got != want {
			t.Errorf("with the last indexes %d and 90, the survivor is %s, want %s", lastOfLost, got, want)
		}
	}
}

func TestARecoveryDuringASwitchToStrongAnnouncesNoLoss(t *testing.T) {
	for mode, lost := range map[ring.Mode]bool{ring.Strong: true, ring.BecomingStrong: false} {
		m := threeMembers().AtLevel(ring.Level3).WithModes(ring.Modes{1: {Mode: mode, Generation: 7}})
		text := newSurvey(m, map[ring.NodeID]*Report{1: {Epoch: m.Epoch}}).describeLoss(1)
		if strings.Contains(text, "lost") != lost {
			t.Errorf("%s: %s", mode, text)
		}
	}
}
