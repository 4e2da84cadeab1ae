package admin

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"shoal/handoff"
	"shoal/internal/stats"
	"shoal/ring"
	"shoal/test/golden"
)

// sameAfterDecoding checks that every form in which a value was ever sent decodes, and today's to the same value.
func sameAfterDecoding[T any](t *testing.T, c *golden.Corpus, name string, value T) {
	t.Helper()
	today, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	for _, form := range c.Forms(name, today) {
		var got T
		d := json.NewDecoder(strings.NewReader(string(form)))
		d.DisallowUnknownFields()
		if err := d.Decode(&got); err != nil || string(form) == string(today) && !reflect.DeepEqual(got, value) {
			t.Errorf("%s: %s decodes to %+v, %v", name, form, got, err)
		}
	}
}

// holdingsOfRelease020 is what release 0.2.0 sends.
const holdingsOfRelease020 = `{"Keys":[5,6],"Bytes":2,"Held":11,"Taken":4,"Filling":5,"Lacking":6,"Epoch":7,"Rate":8,` +
	`"Waits":[{"Partition":1,"Why":3,"For":77}]}`

func TestRingStatusWithAnOlderAndASilentNode(t *testing.T) {
	var old Report
	if err := json.Unmarshal([]byte(holdingsOfRelease020), &old); err != nil {
		t.Fatal(err)
	}
	if want := (Report{
		Keys: []int64{5, 6}, Bytes: 2, Held: 11, Taken: 4, Syncing: 5, Lacking: 6, Epoch: 7, Rate: 8,
		Waits: []handoff.Wait{{Partition: 1, Why: handoff.Lagging, For: 77}},
	}); !reflect.DeepEqual(old, want) {
		t.Fatalf("%+v, want %+v", old, want)
	}
	disk := int64(999_900)
	s := &survey{ring: threeMembers(), keys: []int64{5, 6}, of: map[ring.NodeID]*Report{
		1: {Version: "0.3.0", DiskBytes: &disk, Settings: stats.SharedSettings{"r": "2"}}, 2: {},
	}}
	st := s.status(func(id ring.NodeID) bool { return id != 3 })
	want := `node  state        weight  partitions  to take  to give  keys  address  version  disk
n1    up           1       2           0        0        11    h:1      0.3.0    1MB
n2    up           1       2           0        0        11    h:2      0.2.0    -
n3    not reached  1       2           0        0        11    h:3      -        -
epoch 1: 1 node does not answer
`
	if got := st.text(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	s.of[1].Lost, s.of[3] = []ring.Partition{1}, &Report{Lost: []ring.Partition{0, 1}}
	st = s.status(func(ring.NodeID) bool { return true })
	if got := st.text(); !strings.Contains(got, "settled, but data was lost\nDATA LOSS: every copy of 2 of 2 ") {
		t.Errorf("after a loss:\n%s", got)
	}
	st.Differences = stats.Differences(map[string]stats.SharedSettings{"n1": {"r": "2"}, "n2": {"r": "3"}})
	st.Nodes[0].Ignored = []stats.IgnoredSetting{{Setting: "weight", Given: "2", Ring: "1"}}
	sameAfterDecoding(t, golden.Open(t, "testdata/ringstatus.golden"), "status", *st)
}

func threeMembers() *ring.Map {
	m := &ring.Map{Epoch: 1, N: 3, Q: 2, Owners: [][]ring.NodeID{{1, 2, 3}, {2, 3, 1}}}
	for i, digit := range []string{"1", "2", "3"} {
		m.Members = append(m.Members, ring.Member{
			ID: ring.NodeID(i + 1), Name: "n" + digit, Client: "h:" + digit, Peer: "p:" + digit, Weight: 1,
		})
	}
	return m
}

// n3 was being replaced by n4, which has died too. Both count as members until the ring map changes again.
func TestALostMajorityOfTheMembersIsReportedWithItsRemedy(t *testing.T) {
	m := threeMembers()
	m.Members[2].State = ring.Lost
	m.Members = append(m.Members, ring.Member{ID: 4, Name: "n4", Weight: 1})
	for lost, reports := range map[bool]map[ring.NodeID]*Report{true: {1: {}, 2: {}}, false: {1: {}, 2: {}, 4: {}}} {
		s := newSurvey(m, reports)
		v := s.overview("n1", 2, 2, 0)
		asJSON, _ := v.ringStatus.json()
		for _, got := range []string{v.text(), asJSON, fmt.Sprint(v.Problems)} {
			if strings.Contains(got, "shoal ring force n3 n4") != lost {
				t.Errorf("%d nodes answer:\n%s", len(reports), got)
			}
		}
		if got := s.progress().lines(); strings.Contains(got, "\nring_without_majority:1\n") != lost {
			t.Errorf("%d nodes answer:\n%s", len(reports), got)
		}
	}
}

func TestAPlanWarnsOfTheWritesThatOnlyForgottenNodesHave(t *testing.T) {
	m := threeMembers()
	planOf := func(i int, to ring.MemberState) string {
		next := *m
		next.Members = slices.Clone(m.Members)
		next.Members[i].State = to
		s := newSurvey(m, map[ring.NodeID]*Report{1: {}})
		m = &next
		return s.preview(m, 2).text()
	}
	if got := planOf(2, ring.Leaving); strings.Contains(got, "lost") {
		t.Errorf("when n3 leaves:\n%s", got)
	}
	if got := planOf(2, ring.Lost); !strings.Contains(got, "warning: writes that have reached only n3 are lost\n") ||
		strings.Contains(got, "acknowledged") {
		t.Errorf("when n3 is forgotten:\n%s", got)
	}
	if got := planOf(1, ring.Lost); !strings.Contains(got, "only n2, n3 are lost; partitions that may lack "+
		"acknowledged writes: 2\n") {
		t.Errorf("when n2 is forgotten too:\n%s", got)
	}
}
