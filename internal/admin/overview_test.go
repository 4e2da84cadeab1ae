package admin

import (
	"reflect"
	"testing"

	"shoal/handoff"
	"shoal/ring"
	"shoal/test/golden"
)

func TestOverviewWithAnOlderAndASilentNode(t *testing.T) {
	const now = 1_700_000_000_000
	v := newSurvey(threeMembers(), map[ring.NodeID]*Report{
		1: {Keys: []int64{5, -1}, Vitals: &Vitals{
			Reaches: []string{"n2"}, Clients: 10, MaxClients: 10, Conflicts: 2, DiskFull: true,
			LastBackup: now - 31*3_600_000,
		}},
		2: {Keys: []int64{4, 6}},
	}).overview("n1", 1, 2, now)
	if v.Keys != 11 || !reflect.DeepEqual(v.Owners, [][]int{{0, 1, 2}, {1, 2, 0}}) {
		t.Errorf("%d keys, owners %v", v.Keys, v.Owners)
	}
	want := []problem{
		{severityError, "n1", "n1 refuses writes because its disk is full."},
		{severityError, "n3", "n3 does not answer: it is down, overloaded or behind a network partition."},
		{severityWarning, "", "2 keys have conflicting values."},
		{severityWarning, "", "The last backup is 31 hours old."},
		{severityWarning, "n1", "n1 has 10 clients, and maxclients is 10."},
		{severityWarning, "", "With R=1, W=2 and 3 replicas, a read may miss an acknowledged write."},
		{severityWarning, "", "An earlier release, which reports no load or health, runs on n2."},
	}
	if !reflect.DeepEqual(v.Problems, want) {
		t.Errorf("got  %v\nwant %v", v.Problems, want)
	}
	sameAfterDecoding(t, golden.Open(t, "testdata/overview.golden"), "overview", *v)
}

func TestMovesReportTheirWaitReasons(t *testing.T) {
	m := threeMembers()
	m.Members = append(m.Members, ring.Member{ID: 4, Name: "n4", Weight: 1})
	m.Next = [][]ring.NodeID{nil, {2, 3, 4}}
	reports := map[ring.NodeID]*Report{
		1: {Keys: []int64{5, 6}, Bytes: 1100, Held: 11},
		4: {Waits: []handoff.Wait{{Partition: 1, Why: handoff.Copying, For: 1}}},
	}
	want := []move{{1, []string{"n1"}, []string{"n4"}, 6, "being copied from n1"}}
	s := newSurvey(m, reports)
	if got := s.moves(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	plan := s.preview(m, 2)
	if plan.ReplicasMoving != 1 || plan.KeysMoving != 6 || plan.BytesMoving != 600 {
		t.Errorf("%+v", plan)
	}
	corpus := golden.Open(t, "testdata/plan.golden")
	sameAfterDecoding(t, corpus, "plan", *plan)
	sameAfterDecoding(t, corpus, "moves", want)
	if got := s.reasons(); !reflect.DeepEqual(got, []string{"n4: 1 partition is being copied from n1"}) {
		t.Error(got)
	}

	delete(reports, 4)
	s = newSurvey(m, reports)
	if got := s.moves()[0].Waiting; got != "waiting for n4, which does not answer" {
		t.Error(got)
	}
	if got := s.reasons(); !reflect.DeepEqual(got, []string{"n4 does not answer, and 1 partition is moving to it"}) {
		t.Error(got)
	}
	if got := s.overview("n1", 2, 2, 0).Progress; got != (moveProgress{Partitions: 1, Keys: -1, Seconds: -1}) {
		t.Errorf("while the receiver does not answer, the progress is %+v", got)
	}
}
