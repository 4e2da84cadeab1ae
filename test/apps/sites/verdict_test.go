//go:build unix

package sites

import (
	"testing"
	"time"

	"shoal/test/apps/drivers"
)

func at(second int) time.Time { return time.Unix(int64(second), 0) }

var testNodes = []Node{{Site: "eu"}, {Site: "eu"}, {Site: "us"}}

func TestOnlyAKillExcusesAnError(t *testing.T) {
	faults := Faults{Kills: []Kill{{Node: 0, Dying: Span{at(10), at(11)}, Ready: at(20)}}}
	for name, c := range map[string]struct {
		node, answered, from int
		err                  string
		violations           int
	}{
		"at the killed node":            {0, 9, 15, "", 0},
		"on an old connection":          {0, 9, 25, "", 0},
		"on a new connection":           {0, 22, 25, "", 1},
		"refused after the restart":     {0, 9, 25, "NOREPLICAS", 1},
		"broken at another node":        {1, 9, 10, "", 1},
		"uncertain at the kill":         {1, 9, 10, "UNCERTAIN", 0},
		"refused at the kill":           {1, 9, 10, "NOREPLICAS", 1},
		"uncertain after the kill":      {1, 9, 12, "UNCERTAIN", 1},
		"uncertain in a different site": {2, 9, 10, "UNCERTAIN", 1},
	} {
		made := call{
			Request: drivers.Request{Node: c.node}, answered: at(c.answered), from: at(c.from), to: at(c.from + 1),
			err: c.err, broken: c.err == "",
		}
		var report Report
		judgeLocal(&client{calls: []call{made}}, testNodes, faults, &report)
		if report.Violations() != c.violations {
			t.Errorf("%s: the violations are %q, want %d", name, report.violations, c.violations)
		}
	}
}

func TestAClientMustBeServedInEachCut(t *testing.T) {
	faults := Faults{Cuts: []Span{{at(10), at(20)}, {at(30), at(40)}}}
	calls := []call{{from: at(11), to: at(12)}, {from: at(31), to: at(41)}}
	var report Report
	judgeLocal(&client{calls: calls}, testNodes, faults, &report)
	if len(report.violations[noProgress]) != 1 {
		t.Errorf("the violations are %q, want one for the second cut", report.violations)
	}
}

func TestHoldsMustNotOverlap(t *testing.T) {
	var report Report
	judgeHolds([]hold{
		{"a", "within the first", at(4), at(5)},
		{"a", "first", at(0), at(10)},
		{"a", "also within the first", at(6), at(7)},
		{"a", "answered too late", at(9), at(8)},
		{"a", "next", at(10), at(12)},
		{"b", "of another lock", at(0), at(10)},
	}, &report)
	if len(report.violations[twoHolders]) != 2 {
		t.Errorf("the violations are %q, want two", report.violations)
	}
}

func TestAnAcknowledgedJobMustRun(t *testing.T) {
	q := queue{calls: []drivers.Call{
		{Op: drivers.Claim, Job: 1, Node: 2},
		{Op: drivers.Add, Job: 1},
		{Op: drivers.Add, Job: 2, Error: "NOREPLICAS"},
		{Op: drivers.Add, Job: 3, Node: 2},
		{Op: drivers.Claim, Job: 3, Broken: true},
	}}
	var report Report
	q.judge(testNodes, &report)
	if len(report.violations[lostJob]) != 1 {
		t.Errorf("the violations are %q, want job 3 to be lost", report.violations)
	}
}
