//go:build unix

package jobs

import (
	"fmt"
	"strings"
	"testing"

	"shoal/test/apps/drivers"
)

// ledgerOf records calls such as "add 1, claim 0 TRYAGAIN, add 2 broken" for two jobs, of which the second fails once.
func ledgerOf(calls string, repeat bool) *ledger {
	l := newLedger([]Job{{}, {Fails: 1}}, repeat)
	for item := range strings.SplitSeq(calls, ",") {
		var c drivers.Call
		_, _ = fmt.Sscan(item, &c.Op, &c.Job, &c.Error) // the error is optional
		if c.Error == "broken" {
			c.Error, c.Broken = "", true
		}
		l.record(c)
	}
	return l
}

const good = "add 1, add 2, claim 1, fail 2, claim 2"

func TestLedgerReportsEveryKindOfFailure(t *testing.T) {
	for _, c := range []struct{ calls, want string }{
		{good, "<nil>"},
		{strings.Replace(good, "add 1,", "", 1), "1 jobs were not added, such as [1]"},
		{strings.Replace(good, ", claim 2", "", 1), "1 jobs were added but never finished, such as [2]"},
		{strings.Replace(good, "fail 2,", "", 1), "1 jobs skipped an attempt, such as [2]"},
		{good + ", claim 1", "1 jobs ran twice, such as [1]"},
		{good + ", fail 2", "1 jobs ran twice, such as [2]"},
		{good + ", complaint 0 TRYAGAIN, complaint 0 TRYAGAIN", "2 times: complaint: TRYAGAIN"},
		{good + ", add 1 UNCERTAIN", "1 times: add: UNCERTAIN"},
		{good + ", add 1 broken", "1 times: add: the connection broke"},
		{good + ", abandon 1", "1 times: abandon: "},
		{good + ", claim 0", "1 times: a job has lost its payload"},
		{good + ", claim 3", "1 times: claim: job 3 is not in the plan"},
	} {
		if got := fmt.Sprint(ledgerOf(c.calls, false).exactlyOnce()); got != c.want {
			t.Errorf("%q: got %q, want %q", c.calls, got, c.want)
		}
	}
}

func TestAResilientLoadMayRepeatJobsButLosesNone(t *testing.T) {
	for _, c := range []struct{ calls, want string }{
		{good + ", claim 1, add 3 UNCERTAIN, add 3, claim 3", "<nil>"},
		{good + ", add 3", "1 jobs were added but never finished, such as [3]"},
		{good + ", add 3 UNCERTAIN, add 4, claim 4", "1 jobs were not added, such as [3]"},
	} {
		if got := fmt.Sprint(ledgerOf(c.calls, true).atLeastOnce()); got != c.want {
			t.Errorf("%q: got %q, want %q", c.calls, got, c.want)
		}
	}
}
