package main

import (
	"strings"
	"testing"
)

func TestWaitFailsIfAnotherCommandHasUndoneTheChange(t *testing.T) {
	const status = `{"nodes":[{"name":"n1","id":"a1"}],` +
		`"sites":{"home":"eu","sites":[{"name":"eu","replicas":3},{"name":"us","replicas":2}]}}`
	replies := map[string]string{"RING STATUS JSON": bulkReply(status), "RING PROGRESS": bulkReply("settled:1\nn:5\n")}
	for _, change := range []string{
		"RING LEAVE N1", "RING LEAVE N2", "RING FORGET A1", "RING REPLACE N1 N4", "RING REPLICAS 4", "RING REPLICAS 5",
		"RING REPLICAS 3 SITE US", "RING REPLICAS 2 SITE US", "RING PLAN LEAVE N1", "SITE ADD US",
		"SITE ADD US REPLICAS 2", "SITE REMOVE US", "SITE REMOVE AP", "SITE HOME US", "SITE HOME EU",
		"RING PLAN SITE HOME US",
	} {
		replies[change] = "+OK\r\n"
	}
	addr := scriptedNode(t, replies)
	for line, unmet := range map[string]string{
		"ring leave n1":             "n1 is still a member",
		"ring forget a1":            "n1 is still a member",
		"ring replace n1 n4":        "n1 is still a member",
		"ring replicas 4":           "the cluster has 5 replicas",
		"ring replicas 3 --site us": "the site us has 2 replicas",
		"site add us":               "the site us has 2 replicas",
		"site remove us":            "the site us still has members",
		"site home us":              "the home site is eu",

		"ring leave n2": "", "ring replicas 5": "", "ring replicas 2 --site us": "", "ring plan leave n1": "",
		"site add us --replicas 2": "", "site remove ap": "", "site home eu": "", "site plan home us": "",
	} {
		name, args, _ := strings.Cut(line, " ")
		c := ringCommand()
		if name == "site" {
			c = siteCommand()
		}
		out, err := runAgainst(c, addr, args+" --wait")
		if (err == nil) != (unmet == "") || err != nil && !strings.Contains(err.Error(), unmet) ||
			strings.Contains(out, "settled after") != (unmet == "") {
			t.Errorf("%s: %q, %v; want the error %q", line, out, err, unmet)
		}
	}
}

func TestANewNodeMayTakeTheNameOfARemovedOne(t *testing.T) {
	before := ringView{Nodes: []nodeView{{Name: "n1", ID: "a1"}}}
	now := ringView{Nodes: []nodeView{{Name: "n1", ID: "b2"}}}
	if unmet := nodeIsGone("n1").unmet(before, now, 3); unmet != "" {
		t.Error(unmet)
	}
}

func TestAGoalFollowsARenamedSite(t *testing.T) {
	before := ringView{Nodes: []nodeView{{ID: "a1", Site: "eu"}, {ID: "b2", Site: "us"}}}
	now := ringView{Nodes: []nodeView{{ID: "a1", Site: "eu"}, {ID: "b2", Site: "west"}}}
	now.Sites.Home, now.Sites.List = "west", []siteView{{"west", 2}, {"eu", 3}}
	if unmet := isHome("us").unmet(before, now, 5) + hasReplicas("us", 2).unmet(before, now, 5); unmet != "" {
		t.Error(unmet)
	}
	if siteIsGone("us").unmet(before, now, 5) == "" {
		t.Error("a renamed site counts as removed")
	}
}

func TestWaitForASiteOutlastsItsCancelledMoves(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"SITE ADD US": "+OK\r\n", "SITE STATUS": "+OK\r\n", "RING STATUS": "+OK\r\n",
		"RING STATUS JSON": bulkReply("{}"), "RING PROGRESS": bulkReply("settled:1\nshort:243\n"),
	})
	for _, args := range []string{"add us", "status"} {
		_, err := runAgainst(siteCommand(), addr, args+" --wait --timeout 500ms")
		if err == nil || !strings.HasSuffix(err.Error(), "243 partitions lack replicas: run shoal ring commit") {
			t.Errorf("%s: %v", args, err)
		}
	}
	if _, err := runAgainst(ringCommand(), addr, "status --wait"); err != nil {
		t.Errorf("the ring has settled, but: %v", err)
	}
}
