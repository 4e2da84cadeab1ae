package main

import "testing"

func TestAnEvictionExcusesOneAbort(t *testing.T) {
	tr := &trial{scenario: &scenario{}, counts: map[string]int{}}
	tr.noteEvictions([]string{"a", "b", "kept"}, []string{"kept"})
	for i, x := range []struct {
		watched []string
		want    bool
	}{
		{[]string{"kept", "new"}, false},
		{[]string{"a", "b"}, true}, // the cause may be either
		{[]string{"a", "kept"}, true},
		{[]string{"a"}, false},
		{[]string{"a", "b"}, true},
		{[]string{"b"}, false},
	} {
		if got := tr.blameEviction(x.watched); got != x.want {
			t.Errorf("abort %d, with %v watched: excused is %t", i, x.watched, got)
		}
	}
}

func TestAnEvictionExcusesNoAbortInAStrongDatabase(t *testing.T) {
	tr := &trial{scenario: &scenario{strong: true}}
	tr.noteEvictions([]string{"a"}, nil)
	if tr.blameEviction([]string{"a"}) {
		t.Error("the abort is excused")
	}
}
