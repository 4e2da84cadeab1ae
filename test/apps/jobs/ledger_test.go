//go:build unix

package jobs

import (
	"fmt"
	"strings"
	"testing"
)

func TestLedgerReportsEveryKindOfFailure(t *testing.T) {
	const good = "added 0\nadded 1\ndone 0\nfailed 1\ndone 1\n"
	for _, c := range []struct{ lines, want string }{
		{good, "<nil>"},
		{strings.Replace(good, "added 0\n", "", 1), "1 jobs were not added, such as [0]"},
		{strings.Replace(good, "done 1\n", "", 1), "1 jobs were added but never finished, such as [1]"},
		{strings.Replace(good, "failed 1\n", "", 1), "1 jobs skipped their first attempt, such as [1]"},
		{good + "done 0\n", "1 jobs ran twice, such as [0]"},
		{good + "failed 1\n", "1 jobs ran twice, such as [1]"},
		{good + "error TRYAGAIN\nerror TRYAGAIN\n", "2 times: error TRYAGAIN"},
		{good + "done 2\n", "1 times: done 2"},
	} {
		l := newLedger([]Job{{}, {Fails: true}})
		for i := range len(c.lines) { // lines may arrive in pieces
			_, _ = l.Write([]byte(c.lines[i : i+1]))
		}
		if got := fmt.Sprint(l.verdict()); got != c.want {
			t.Errorf("%q: got %q, want %q", c.lines, got, c.want)
		}
	}
}
