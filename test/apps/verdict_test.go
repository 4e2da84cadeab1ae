//go:build unix

package apps

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"shoal/test/apps/drivers"
)

var failures = map[string]error{
	"uncertain": replyError("UNCERTAIN too few nodes confirmed the write"),
	"refused":   replyError("NOREPLICAS too few nodes are reachable"),
	"broken":    io.EOF,
}

// parseCalls reads calls such as "add 1 #7, claim 0 uncertain @30": the op, the job, and optionally the number, a key
// of failures and the time in seconds.
func parseCalls(t *testing.T, text string) (calls []call) {
	for item := range strings.SplitSeq(text, ",") {
		var c call
		if _, err := fmt.Sscan(item, &c.op, &c.job); err != nil {
			t.Fatalf("%q: %v", item, err)
		}
		for _, word := range strings.Fields(item)[2:] {
			if after, err := time.ParseDuration(word[1:] + "s"); word[0] == '@' && err == nil {
				c.from, c.to = c.from.Add(after), c.to.Add(after)
			} else if word[0] == '#' {
				c.number = word[1:]
			} else if c.err = failures[word]; c.err == nil {
				t.Fatalf("%q: unknown word %q", item, word)
			}
		}
		calls = append(calls, c)
	}
	return calls
}

func TestErrorsExcuseOnlyTheirOwnJob(t *testing.T) {
	type counts struct{ lost, twice, sameNumber, refused, held, dropped, repeated int }
	for _, c := range []struct {
		name, calls  string
		left         []int
		bullMQ, pops bool
		want         counts
	}{
		{name: "runs once", calls: "add 1, claim 1"},
		{name: "delivered before its acknowledgement", calls: "claim 1, add 1"},
		{name: "vanishes", calls: "add 1", want: counts{lost: 1}},
		{name: "vanishes beside an uncertain claim", calls: "add 1, claim 0 uncertain", want: counts{lost: 1}},
		{name: "uncertain additions may or may not run", calls: "add 1 uncertain, add 2 broken, claim 2"},
		{name: "refused additions must not run", calls: "add 1 refused, claim 1", want: counts{refused: 1}},
		{name: "nor be stored", calls: "add 1 refused, claim 0 uncertain", left: []int{1}, want: counts{refused: 1}},
		{name: "one uncertain pop drops one job", calls: "add 1, add 2, claim 0 broken", pops: true,
			want: counts{dropped: 1, lost: 1}},
		{name: "a refused pop drops none", calls: "add 1, claim 0 refused", pops: true, want: counts{lost: 1}},
		{name: "abandoned but stored", calls: "add 1, abandon 1", left: []int{1}, want: counts{held: 1}},
		{name: "abandoned and gone", calls: "add 1, abandon 1", want: counts{lost: 1}},
		{name: "runs twice", calls: "add 1, claim 1, claim 1", want: counts{twice: 1}},
		{name: "an uncertain addition runs twice", calls: "add 1 uncertain, claim 1, claim 1", want: counts{twice: 1}},
		{name: "runs twice beside errors of others", bullMQ: true, want: counts{twice: 1},
			calls: "add 1, add 2 broken, claim 0 uncertain, finish 2 uncertain, claim 1, claim 1"},
		{name: "resent once, runs twice", calls: "add 1 broken, add 1, claim 1, claim 1", want: counts{repeated: 1}},
		{name: "resent once, runs three times", calls: "add 1 broken, add 1, claim 1, claim 1, claim 1",
			want: counts{twice: 1}},
		{name: "BullMQ reruns an unfinished job", calls: "add 1, claim 1, finish 1 refused, claim 1", bullMQ: true,
			want: counts{repeated: 1}},
		{name: "a list does not", calls: "add 1, claim 1, finish 1 uncertain, claim 1", want: counts{twice: 1}},
		{name: "held by an uncertain claim", calls: "add 1, claim 0 uncertain", left: []int{1}, want: counts{held: 1}},
		{name: "one claim holds one job", calls: "add 1, add 2, claim 0 broken", left: []int{1, 2},
			want: counts{held: 1, lost: 1}},
		{name: "a refused claim holds none", calls: "add 1, claim 0 refused", left: []int{1}, want: counts{lost: 1}},
		{name: "nor do claims at other times", left: []int{1}, want: counts{lost: 1},
			calls: "claim 0 uncertain, add 1 @30, add 2 @30, claim 2 @31, claim 0 uncertain @60"},
		{name: "held after waiting in a backlog", left: []int{1}, want: counts{held: 1},
			calls: "add 1, add 2, claim 0 uncertain @30, claim 2 @31"},
		{name: "BullMQ claims when it finishes", calls: "add 1, add 2, claim 1, finish 1 broken", left: []int{2},
			bullMQ: true, want: counts{held: 1}},
		{name: "LREM does not", calls: "add 1, add 2, claim 1, finish 1 broken", left: []int{2}, want: counts{lost: 1}},
		{name: "finished but still stored", calls: "add 1, claim 1", left: []int{1}, want: counts{twice: 1}},
		{name: "copied by an uncertain move", calls: "add 1, claim 0 uncertain, claim 1", left: []int{1},
			want: counts{held: 1}},
		{name: "one number for two jobs", calls: "add 1 #7, add 2 #7, claim 2 #7, claim 0 #7",
			want: counts{sameNumber: 1, lost: 1, twice: 1}},
	} {
		v := queueOutcome{calls: parseCalls(t, c.calls), left: c.left, likeBullMQ: c.bullMQ, pops: c.pops}.judge()
		got := counts{v.count(lost), v.count(duplicated), v.count(sameNumber), v.count(refusedApplied),
			v.held, v.dropped, v.repeated}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestWrongTotals(t *testing.T) {
	for _, c := range []struct {
		totals []int
		want   int
	}{
		{[]int{10, 10, 10}, 0},
		{[]int{10, 9, 10}, 1},
		{[]int{9, 10, 9, 10}, 2},
		{[]int{10, 10, 9}, 1},
		{[]int{10, 9, 9, 9, 9}, 2}, // when it first appears, and as the final total
	} {
		calls := []call{{op: opAudit, err: io.EOF}}
		for _, total := range c.totals {
			calls = append(calls, call{op: opAudit, balances: []int{total - 1, 1}})
		}
		if v := judgeTransfers(calls, 10); v.count(wrongTotal) != c.want {
			t.Errorf("%v: got %+v, want %d wrong totals", c.totals, v.findings, c.want)
		}
	}
}

func TestCounterAnomalies(t *testing.T) {
	type counts struct{ lost, sameNumber, stale, applied int }
	for _, c := range []struct {
		calls string // the number after the op is the reply
		want  counts
	}{
		{"incr 1 @1, get 1 @2, incr 2 @3, get 2 @4", counts{}},
		{"incr 2 @1, get 0 @1, incr 1 @1, get 2 @2", counts{}},
		{"incr 0 uncertain @1, incr 0 broken @1, incr 2 @2, get 2 @3", counts{}},
		{"incr 1 @1, incr 1 @1, get 2 @2", counts{sameNumber: 1}},
		{"incr 1 @1, incr 1 @2, get 1 @3", counts{sameNumber: 1, lost: 1}},
		{"incr 1 @1, get 0 @2, get 1 @3", counts{stale: 1}},
		{"incr 2 @1, incr 1 @2, get 2 @3", counts{stale: 1}},
		{"get 1 @1, incr 1 @2, get 1 @3", counts{stale: 1}},
		{"incr 0 refused @1, incr 2 @2, get 2 @3", counts{applied: 1}},
	} {
		calls := parseCalls(t, c.calls)
		for i := range calls {
			calls[i].value = int64(calls[i].job)
		}
		v := judgeCounter(calls)
		if got := (counts{v.count(lost), v.count(sameNumber), v.count(stale), v.count(refusedApplied)}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.calls, got, c.want)
		}
	}
}

func TestLongestGapLeavesOutStoppedNodes(t *testing.T) {
	calls := parseCalls(t, "add 1 @0, add 2 @9, add 3 @10, add 4 uncertain @12, add 5 @15, add 6 @17")
	fault := Fault{From: calls[2].to, Recovered: calls[4].to}
	if got := longestGap(calls, []Fault{fault}); got != 5*time.Second {
		t.Errorf("at a running node: got %v, want 5s", got)
	}
	fault.Out = []int{0}
	if got := longestGap(calls, []Fault{fault}); got != 2*time.Second {
		t.Errorf("at a stopped node: got %v, want 2s", got)
	}
}

func TestADriversTimesAreRoundedOutwards(t *testing.T) {
	reported := callOf(drivers.Call{Op: drivers.Incr, From: 1000, To: 1000, Number: "2"})
	for began, want := range map[int64]int{1000_500: 0, 1001_500: 1} {
		from := time.UnixMicro(began)
		v := judgeCounter([]call{
			reported,
			{op: opIncr, from: from, to: from.Add(time.Millisecond), value: 1},
			{op: opGet, from: time.Unix(2, 0), to: time.Unix(3, 0), value: 2},
		})
		if len(v.findings) != want {
			t.Errorf("a smaller number for a call from %d µs gives %v, want %d findings", began, v.findings, want)
		}
	}
}
