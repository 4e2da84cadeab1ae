package sentinel

import (
	"slices"
	"testing"

	"shoal/ring"
)

func TestChoiceInAMergingCluster(t *testing.T) {
	old, middle, young := Candidate{ID: 9, Boot: 10}, Candidate{ID: 5, Boot: 20}, Candidate{ID: 1, Boot: 30}
	preferred, stopping := Candidate{ID: 2, Boot: 40, Preferred: true}, Candidate{ID: 3, Boot: 1, Unfit: true}
	for name, c := range map[string]struct {
		candidates        []Candidate
		master, successor ring.NodeID
	}{
		"the oldest":            {[]Candidate{young, old, middle}, 9, 5},
		"the preferred":         {[]Candidate{old, middle, preferred}, 2, 9},
		"not one that stops":    {[]Candidate{stopping, young, middle}, 5, 1},
		"not an unknown boot":   {[]Candidate{{ID: 4}, young}, 1, 4},
		"no fit successor":      {[]Candidate{stopping, young}, 1, 0},
		"an unfit one if alone": {[]Candidate{stopping}, 3, 0},
	} {
		for range 2 {
			slices.Reverse(c.candidates)
			o := Outlook{Candidates: c.candidates}
			next, ok := o.Successor()
			if o.Master() != c.master || ok != (c.successor != 0) || ok && next.ID != c.successor {
				t.Errorf("%s: master %v, successor %v (%v)", name, o.Master(), next.ID, ok)
			}
		}
	}
}

func TestANodeThatCannotWriteNamesNoMaster(t *testing.T) {
	o := Outlook{Unserved: ring.AllDatabases, Candidates: []Candidate{{ID: 1, Boot: 1}, {ID: 2, Boot: 2}}}
	if _, ok := o.Successor(); o.Master() != 0 || ok {
		t.Errorf("master %v, successor %v", o.Master(), ok)
	}
}

func TestWatch(t *testing.T) {
	led := func(by ring.NodeID) Outlook { return Outlook{Standalone: true, Leader: by} }
	cutOff := Outlook{Standalone: true, Unserved: ring.OneDatabase(0) | ring.OneDatabase(3)}
	oneDatabase := Outlook{Standalone: true, Leader: 2, Unserved: ring.OneDatabase(3)}
	var w Watch
	for _, step := range []struct {
		now  int64
		sees Outlook
		want Verdict
	}{
		{10_000, led(1), Verdict{Master: 1}},
		{10_100, cutOff, Verdict{Master: 1, Down: true, Electing: true}},
		{10_200, led(1), Verdict{Master: 1}},
		{10_300, cutOff, Verdict{Master: 1, Down: true, Electing: true}},
		{11_300, cutOff, Verdict{Master: 1, Down: true}},
		{12_300, cutOff, Verdict{Master: 1, Down: true}},
		{13_299, cutOff, Verdict{Master: 1, Down: true}},
		{13_300, cutOff, Verdict{Master: 1, Down: true, Stranded: cutOff.Unserved}},
		{13_400, oneDatabase, Verdict{Master: 2, Replaced: 1, Stranded: ring.OneDatabase(3)}},
		{20_000, cutOff, Verdict{Master: 2, Down: true, Electing: true}}, // after a pause
		{20_100, led(2), Verdict{Master: 2}},
	} {
		if got := w.Observe(step.now, &step.sees); got != step.want {
			t.Errorf("at %d: %+v, want %+v", step.now, got, step.want)
		}
	}
}
