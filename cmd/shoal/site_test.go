package main

import (
	"errors"
	"strings"
	"testing"
)

func TestSiteSendsItsFlagsAsArguments(t *testing.T) {
	t.Setenv("SHOAL_SITE", "eu") // the site of shoal serve
	t.Setenv("SHOAL_DB", "5")
	for args, sent := range map[string]string{
		"status --json":            "SITE STATUS JSON",
		"add us":                   "SITE ADD US",
		"add tie --replicas 0":     "SITE ADD TIE REPLICAS 0",
		"plan remove us":           "RING PLAN SITE REMOVE US",
		"remove us --switched-off": "SITE REMOVE US SWITCHED-OFF",
		"rule rl: local":           "SITE RULE RL: LOCAL",
		"rule rl: none --db 0":     "SITE RULE RL: NONE DB 0",
	} {
		addr := scriptedNode(t, map[string]string{sent: "+OK\r\n"})
		if out, err := runAgainst(siteCommand(), addr, args); err != nil || out != "OK\n" {
			t.Errorf("%s: %q, %v", args, out, err)
		}
	}
	addr := scriptedNode(t, map[string]string{"RING REPLICAS 2 SITE US": "+OK\r\n", "RING REPLICAS 4": "+OK\r\n"})
	for _, args := range []string{"replicas 2 --site us", "replicas 4"} {
		if _, err := runAgainst(ringCommand(), addr, args); err != nil {
			t.Errorf("%s: %v", args, err)
		}
	}
	for _, args := range []string{"add", "plan", "plan status", "move us", "home us --db 1", "add us --timeout 1s"} {
		if _, err := runAgainst(siteCommand(), addr, args); !errors.As(err, new(usageError)) {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestSiteStatusWaitsUntilWritesHaveCrossed(t *testing.T) {
	replies := func(settle string) map[string]string {
		return map[string]string{
			"SITE STATUS": "+OK\r\n", "RING STATUS JSON": bulkReply("{}"), "RING PROGRESS": bulkReply("settled:1\n"),
			"IMPORT SETTLE 3000": settle,
		}
	}
	out, err := runAgainst(siteCommand(), scriptedNode(t, replies("+OK\r\n")), "status --wait")
	if err != nil || !strings.Contains(out, "settled after") {
		t.Errorf("without a backlog: %q, %v", out, err)
	}
	behind := replies("-TIMEOUT earlier writes may still appear: n4 has not caught up with n1\r\n")
	_, err = runAgainst(siteCommand(), scriptedNode(t, behind), "status --wait --timeout 1500ms")
	if err == nil || !strings.HasSuffix(err.Error(), "writes are still crossing: n4 has not caught up with n1") {
		t.Errorf("with a backlog: %v", err)
	}
	out, err = runAgainst(siteCommand(), scriptedNode(t, replies("-NOPERM no\r\n")), "status --wait --timeout 1m")
	if err != nil || !strings.Contains(out, "Warning: without +import|settle") {
		t.Errorf("without the permission: %q, %v", out, err)
	}
}
