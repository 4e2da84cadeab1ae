//go:build unix

package apps

import (
	"slices"
	"testing"
	"time"
)

func TestPauses(t *testing.T) {
	second := func(s int) time.Time { return time.Unix(int64(1000+s), 0) }
	incr := func(library string, seconds ...int) (calls []call) {
		for _, s := range seconds {
			calls = append(calls, call{op: opIncr, library: library, to: second(s)})
		}
		return calls
	}
	fault := Fault{Name: "kill", From: second(10), To: second(13)}
	failed := call{op: opIncr, library: "waits", to: second(13), err: errBroken}
	r := Report{faults: []Fault{fault}, rows: []row{{app: "incr", calls: slices.Concat(
		incr("follows", 1, 9, 10, 12, 13, 14), incr("waits", 9, 10), []call{failed}, incr("waits", 15))}}}
	want := []Pause{
		{Client: "follows", Fault: fault, Length: 2 * time.Second},
		{Client: "waits", Fault: fault, Length: 5 * time.Second, Errors: 1, Stuck: true},
	}
	if got := r.Pauses(); !slices.EqualFunc(got, want, func(a, b Pause) bool {
		return a.Client == b.Client && a.Length == b.Length && a.Errors == b.Errors && a.Stuck == b.Stuck
	}) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAnAnomalyBelongsToTheFaultsOfAllItsCalls(t *testing.T) {
	second := func(s int) time.Time { return time.Unix(int64(1000+s), 0) }
	twice := func(first, again int) finding {
		return finding{calls: []call{{to: second(first)}, {to: second(again)}}}
	}
	r := Report{
		faults: []Fault{
			{Name: "cut", From: second(0)}, {Name: "move", From: second(10)}, {Name: "stop", From: second(20)},
		},
		rows: []row{{verdict: verdict{findings: []finding{twice(1, 11), twice(11, 12), twice(12, 21)}}}},
	}
	if got := r.AnomaliesAt("move", "stop"); got != 2 {
		t.Errorf("%d anomalies are counted, want 2", got)
	}
}
