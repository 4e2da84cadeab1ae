package ring

import (
	"reflect"
	"testing"
)

// Data that a later release has added to a map survives every change that this release makes, and may also be the only
// change.
func TestAMapKeepsUnknownSections(t *testing.T) {
	later := grown(t, 3, 64, 4)
	later.Sections = []Section{{7, "what sites say"}, {900, ""}}
	later.Members[1].More = "another address"
	m, err := DecodeMap(later.Append(nil))
	if err != nil || !reflect.DeepEqual(m, later) {
		t.Fatalf("came back as %+v, %v", m, err)
	}
	keeps := func(step string, next *Map, err error) {
		t.Helper()
		if err == nil {
			err = m.checkNext(next)
		}
		if err != nil {
			t.Fatalf("%s: %v", step, err)
		}
		x, _ := next.Member(later.Members[1].ID)
		if !reflect.DeepEqual(next.Sections, later.Sections) || x.More != "another address" ||
			next.OriginID != later.OriginID {
			t.Errorf("%s: %+v, %+v", step, next.Sections, x)
		}
	}
	joined, err := m.PlanJoin(member(99, "", 1), nil)
	keeps("a join", joined, err)
	replaced, err := m.WithReplacement(later.Members[0].ID, member(99, "", 1))
	keeps("a replacement", replaced, err)
	heavier, err := m.PlanChange(later.Members[1].ID, nil, func(x *Member) { x.Weight = 5 })
	keeps("a weight", heavier, err)
	keeps("a cancelled move", m.Cancelled(), nil)

	alone := m.successor().tidy()
	alone.Sections = []Section{{7, "sites say something else"}}
	if next, err := m.decodeNext(alone.Append(nil)); err != nil || !reflect.DeepEqual(next.Sections, alone.Sections) {
		t.Errorf("a section alone: %v", err)
	}
	other := m.successor().tidy()
	other.OriginID[0]++
	if m.checkNext(other) == nil {
		t.Error("a map of another origin follows")
	}
}
