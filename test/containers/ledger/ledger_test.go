package main

import (
	"strings"
	"testing"
	"time"
)

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %q", err, text)
	}
}

func TestCompareFindsEachContradiction(t *testing.T) {
	kept := entry{Number: 1, Outcome: stored}
	gone := entry{Number: 2, Outcome: deleted}
	open := entry{Number: 3, Outcome: unknown}
	for _, c := range []struct {
		values map[string]string
		want   string
	}{
		{map[string]string{kept.key(): kept.value()}, ""},
		{map[string]string{kept.key(): kept.value(), open.key(): open.value()}, ""},
		{map[string]string{}, "ledger:1 is lost"},
		{map[string]string{kept.key(): kept.value(), gone.key(): gone.value()}, "ledger:2 has come back"},
		{map[string]string{kept.key(): gone.value()}, "ledger:1 has another value"},
	} {
		_, err := compare([]entry{kept, gone, open}, c.values)
		wantError(t, err, c.want)
	}
	_, err := compare([]entry{open}, nil)
	wantError(t, err, "no write was acknowledged")
}

func TestJudgePauses(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	ack := func(n int64) entry { return entry{Outcome: stored, At: second(n)} }
	failure := func(n int64, text string) entry { return entry{Outcome: unknown, At: second(n), Error: text} }
	for _, c := range []struct {
		entries []entry
		want    string
	}{
		{[]entry{failure(9, "WRONGPASS"), ack(12), failure(13, "EOF"), ack(16)}, ""},
		{[]entry{ack(11), failure(14, "EOF"), ack(18)}, "longest pause 7.0 s"},
		{[]entry{ack(12)}, "longest pause 8.0 s"},
		{[]entry{ack(12), failure(13, "WRONGPASS"), ack(16)}, "the password was refused"},
	} {
		_, err := judgePauses(c.entries, second(10), second(20), 5*time.Second)
		wantError(t, err, c.want)
	}
}
