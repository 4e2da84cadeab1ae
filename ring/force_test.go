package ring

import (
	"bytes"
	"errors"
	"slices"
	"testing"
)

// Two of five members survive. They keep their positions and share the orphaned partitions, and replication is
// restored.
func TestForcedMap(t *testing.T) {
	m := grown(t, 3, 64, 5)
	lost := []NodeID{m.Members[0].ID, m.Members[2].ID, m.Members[4].ID}
	next, err := m.Forced(lost)
	if err != nil {
		t.Fatal(err)
	}
	if err := next.validate(); err != nil {
		t.Fatal(err)
	}
	if !next.Succeeds(m) || m.Succeeds(next) || next.Succeeds(next) || len(next.Members) != 2 {
		t.Errorf("%d members; the new cluster is not known for that of the old", len(next.Members))
	}
	none, few := m.Losses(lost, 2)
	for p, list := range m.Owners {
		left := slices.DeleteFunc(slices.Clone(list), func(id NodeID) bool { return slices.Contains(lost, id) })
		now := next.Owners[p]
		switch {
		case len(left) == 0:
			none--
		case len(left) < 2:
			few--
			fallthrough
		default:
			if !same(left, now) || len(left) != len(now) {
				t.Errorf("partition %d of %v is owned by %v", p, list, now)
			}
		}
	}
	if none != 0 || few != 0 {
		t.Errorf("partitions without an owner, and with too few, are counted wrong by %d and %d", none, few)
	}
	slices.Reverse(lost)
	if same, err := m.Forced(lost); err != nil || !bytes.Equal(same.Append(nil), next.Append(nil)) {
		t.Errorf("who says the same at another node makes another cluster (%v)", err)
	}
	if other, err := m.Forced(lost[1:]); err != nil || other.Cluster == next.Cluster {
		t.Errorf("who gives up others makes the same cluster (%v)", err)
	}
	for p, list := range proceed(t, next).Owners {
		if len(list) != 2 {
			t.Errorf("partition %d ends with %v", p, list)
		}
	}
	again, err := next.Forced([]NodeID{next.Members[0].ID})
	if err != nil || !again.Succeeds(next) || !again.Succeeds(m) {
		t.Errorf("forced again: %v", err)
	}
	if _, err := m.Forced([]NodeID{
		m.Members[0].ID, m.Members[1].ID, m.Members[2].ID, m.Members[3].ID, m.Members[4].ID,
	}); !errors.Is(err, ErrNoSurvivors) {
		t.Errorf("without anybody: %v", err)
	}
}

// The only survivor of two members was leaving and owns nothing. It stays, and becomes an owner of every partition.
func TestOnlyLeavingMembersSurvive(t *testing.T) {
	m := grown(t, 3, 16, 2)
	stays, leaves := m.Members[0].ID, m.Members[1].ID
	m, err := m.PlanState(leaves, nil, Leaving)
	if err != nil {
		t.Fatal(err)
	}
	m = m.WithPositionsReleased(leaves, func(Partition) bool { return true })
	next, err := m.Forced([]NodeID{stays})
	if err != nil {
		t.Fatal(err)
	}
	if err := next.validate(); err != nil {
		t.Fatal(err)
	}
	for p, list := range next.Owners {
		if !slices.Equal(list, []NodeID{leaves}) || next.LeftBy(Partition(p), leaves) {
			t.Errorf("partition %d has owners %v, left by %v", p, list, next.Left[p])
		}
	}
	if next.Members[0].State != Staying {
		t.Error("there is nobody to leave to")
	}
}
