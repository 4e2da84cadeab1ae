package verify

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
)

func TestLocalCommandsMayFailOnlyWithTheirOwnSite(t *testing.T) {
	var failure error
	l := &localCommands{through: func(context.Context, int, ...any) *redis.Cmd {
		return redis.NewCmdResult("OK", failure)
	}}
	l.doom(awayNodes)
	home, away := outcomeOf(l.send(t.Context(), 0, "SET").Err()), outcomeOf(l.send(t.Context(), 3, "SET").Err())
	if home != acknowledged || away != unknown {
		t.Errorf("the outcomes are %d in the site that stays, and %d in the one that is lost", home, away)
	}
	failure = errors.New("no reply")
	l.excuse(awayNodes)
	l.send(t.Context(), 0, "SET")
	l.send(t.Context(), 3, "SET")
	if r := l.result(); r.violations.count != 1 || !strings.Contains(r.violations.examples[0], "SET failed at n1") {
		t.Errorf("%+v, want one failure at n1", r)
	}
}

func TestSitesThatDifferFailTheRun(t *testing.T) {
	r := &report{sites: true, faults: faultCounts{1, 1, 1}, divergence: errors.New("the replicas differ")}
	var printed strings.Builder
	r.print(&printed)
	if r.err() == nil || !strings.Contains(printed.String(), "the replicas differ") {
		t.Errorf("the verdict is %v after:\n%s", r.err(), &printed)
	}
}
