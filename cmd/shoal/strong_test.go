package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"shoal/internal/admin"
)

func TestStrongRefusesBadArguments(t *testing.T) {
	for _, args := range []string{
		"", "up 1", "on", "on 1 2", "off x", "on 1 --json", "status 1", "status --all", "recover", "recover 1 --all",
	} {
		if _, err := runAgainst(strongCommand(), scriptedNode(t, nil), args); !errors.As(err, new(usageError)) {
			t.Errorf("strong %s: %v", args, err)
		}
	}
}

func TestStrongRecoverRemovesNodesOnlyWithYes(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"STRONG RECOVER ALL JSON": bulkReply(`{"databases":[1],"forget":["n2"],"text":"the plan\n"}`),
		"RING FORGET N2":          "-ERR n2 is alive\r\n",
	})
	for args, want := range map[string]string{"": "nothing was changed", "--yes": "n2 is alive"} {
		out, err := runAgainst(strongCommand(), addr, "recover --all "+args)
		if out != "the plan\n" || !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("with %q it prints %q, and fails with %v", args, out, err)
		}
	}
}

// A database that was recovered during shoal strong off ends as a merging one, whose keys STRONG STATUS does not count.
func TestStrongRecoverCountsOnlyTheKeysOfAStrongDatabase(t *testing.T) {
	for databases, want := range map[string]string{
		`{"db":1,"mode":"strong","available":true,"keys":7}`: "database 1 serves clients again, with 7 keys\n",
		``: "database 1 serves clients again, and is merging\n",
	} {
		addr := scriptedNode(t, map[string]string{
			"STRONG RECOVER 1 JSON": bulkReply(`{"databases":[1]}`),
			"STRONG STATUS JSON":    bulkReply(`{"databases":[` + databases + `]}`),
		})
		if out, err := runAgainst(strongCommand(), addr, "recover 1 --yes"); err != nil || out != want {
			t.Errorf("it prints %q, and fails with %v; want %q", out, err, want)
		}
	}
}

func TestStrongOnWaitsUntilTheDatabaseServes(t *testing.T) {
	for _, x := range []struct {
		mode          string
		available     bool
		step          admin.SwitchStep
		problem, want string
	}{
		{"becoming-strong", false, admin.StepWaiting, "n2 is down", "waits"},
		{"strong", false, admin.StepDone, "", "waits"},
		{"strong", true, admin.StepDeleting, "", "waits"},
		{"strong", true, admin.StepDeleting, "n2 is down", "ends"},
		{"strong", true, admin.StepDone, "", "ends"},
		{"merging", true, admin.StepFailed, "cause", "the switch has failed, and database 1 remains merging: cause"},
		{"becoming-merging", false, admin.StepWaiting, "", "another command has cancelled"},
	} {
		w := switchWatch{out: io.Discard, to: "strong"}
		waitsFor, err := w.observe(admin.DatabaseStatus{
			DB: 1, Mode: x.mode, Available: x.available,
			Switch: &admin.SwitchProgress{Step: x.step, Problem: x.problem},
		})
		got := map[bool]string{true: "ends", false: "waits"}[waitsFor == ""]
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, x.want) {
			t.Errorf("%+v: %s", x, got)
		}
	}
}
