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
