package sites

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/resp"
	"shoal/ring"
	. "shoal/test/cluster"
)

const oceanTrip = 80 * time.Millisecond

func inSiteNamed(name string) Change { return func(o *node.Options) { o.Site = name } }

// join starts some nodes in a site, and waits until they are members.
func join(x *WAN, site string, nodes int, changes ...Change) []*Machine {
	x.T.Helper()
	for range nodes {
		x.Add(site, append(changes, Joining("n1"))...).Ready(time.Minute)
	}
	time.Sleep(2 * time.Second)
	return x.Sites[site]
}

// problemsOf returns the sentences of RING OVERVIEW.
func problemsOf(t *testing.T, c *redis.Client) (list []string) {
	t.Helper()
	var v struct{ Problems []struct{ Text string } }
	if err := json.Unmarshal([]byte(Do(t, c, "RING", "OVERVIEW").(string)), &v); err != nil {
		t.Fatal(err)
	}
	for _, p := range v.Problems {
		list = append(list, p.Text)
	}
	return list
}

func wantOneProblem(t *testing.T, c *redis.Client, prefix string) {
	t.Helper()
	if list := problemsOf(t, c); len(list) != 1 || !strings.HasPrefix(list[0], prefix) {
		t.Errorf("want the one problem %q, got %q", prefix, list)
	}
}

func TestANodeJoinsOnlyASiteThatItCanBeIn(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n2.Stop()
		n2.Opts.Site = "eu"
		n2.Up()
		n3.Stop()
		again := w.Machine("n4", Joining("n1"), inSiteNamed("eu"))
		again.Opts.Name = "n3"
		again.Refused("shoal site rename default eu")
		n3.Up()
		w.AwaitSettled(n1)
		c := n1.Client()
		WantText(t, c, "run shoal site rename default eu", "RING", "STATUS")
		Want(t, c, "OK", "SITE", "RENAME", "default", "eu")
		time.Sleep(time.Second)
		if list := problemsOf(t, c); list != nil {
			t.Errorf("after the renaming: %q", list)
		}
		WantText(t, n3.Client(), "eu", "CONFIG", "GET", "site")
		w.Machine("n8", Joining("n1")).Refused("the cluster has the sites eu: start this node with --site")

		w.Machine("n5", Joining("n1"), inSiteNamed("u s")).Refused(`site "u s": want`)
		n6 := w.Machine("n6", Joining("n1"), inSiteNamed("us")).Up()
		w.WantLogged("shoal site add us")
		w.Machine("n7", Joining("n1")).Refused("the cluster has the sites eu, us: start this node with --site")
		w.AwaitSettled(n1)
		Want(t, n6.Client(), "OK", "SET", "k", "v")
		Want(t, c, "v", "GET", "k")
		Want(t, c, "OK", "RING", "COMMIT")
		if list := problemsOf(t, c); list != nil {
			t.Errorf("with a site without replicas: %q", list)
		}
	})
}

func TestSitesAreRefusedBelowFeatureLevel4(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		level3 := func(o *node.Options) { o.FeatureLevel = ring.Level3 }
		n1, _, _ := w.Three(level3)
		WantError(t, n1.Client(), "ERR sites need feature level 4", "SITE", "ADD", "us")
		WantError(t, n1.Client(), "ERR sites need feature level 4", "SITE", "RULE", "a", "local")
		w.Machine("n4", Joining("n1"), inSiteNamed("us")).Refused("sites need feature level 4")
		w.Machine("n5", level3, inSiteNamed("us")).Refused("sites need feature level 4", "remove --site")
	})
}

func TestSiteCommandsRefuseWithTheRemedy(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		join(x, "sa", 1)
		c := x.All[0].Client()
		for command, refusal := range map[string]string{
			"SITE ADD asia":               `no site is named "asia"; the cluster has eu, us, sa`,
			"SITE ADD sa":                 "3 replicas need 3 nodes, and the site sa has 1",
			"SITE ADD sa REPLICAS 11":     "all sites together may have at most 16",
			"SITE ADD sa REPLICAS -1":     `the number of replicas "-1" is not from 0 to 16`,
			"SITE ADD us REPLICAS 2":      "the site us has 3 replicas already",
			"SITE REMOVE eu":              "eu is the home site",
			"SITE REMOVE us SWITCHED-OFF": "n4 is alive, so the site us is not switched off",
			"SITE RENAME us eu":           "another site is named eu",
			"SITE RENAME us a,b":          `site "a,b": want`,
			"SITE RULE a there":           `the place "there" is not`,
			"SITE RULE a local DB 16":     `the database "16" is not`,
			"SITE RULE a none":            `there is no rule for the prefix "a" in all databases`,
			"SITE HOME sa":                "the site sa has no replicas: run SITE ADD sa",
			"RING REPLICAS 5":             "each of the sites eu, us, sa has its own number",
			"RING REPLICAS 0 SITE eu":     "eu is the home site",
			"RING REPLACE n1 n7":          "n1 is in the site eu, and n7 in sa",
			"CONFIG SET site-takeover eu": "CONFIG SET failed",
			"CONFIG SET w 4":              "CONFIG SET failed",
		} {
			var args []any
			for _, word := range strings.Fields(command) {
				args = append(args, word)
			}
			WantError(t, c, "ERR "+refusal, args...)
		}
		WantText(t, c, "site sa: 0 replicas, after: 1 with R=1, W=1\nwarning: site sa will have 1 replica",
			"RING", "PLAN", "SITE", "ADD", "sa", "REPLICAS", 1)
		Want(t, c, "OK", "SITE", "ADD", "sa", "REPLICAS", 1)
		Want(t, c, "OK", "RING", "REPLICAS", 2, "SITE", "us")
		w.AwaitSettled(x.All[0])
		WantError(t, c, "ERR n7 is the last node of the site sa", "RING", "LEAVE", "n7")
		Want(t, c, "OK", "RING", "PREFER", "n7")
		WantText(t, c, "the first owner of 16 of 16 partitions in site sa", "RING", "STATUS")
		if list := problemsOf(t, c); list != nil {
			t.Errorf("with 3, 2 and 1 replicas: %q", list)
		}
		Do(t, c, "RING", "CONFIG", "SET", "r", 1)
		WantText(t, c, "warning: with R=1, W=2 and 3 replicas in site eu", "RING", "STATUS")
		WantError(t, c, "ERR on n1, R=1 and W=2 let a single replica answer", "RING", "REPLICAS", 2, "SITE", "eu")
	})
}

func TestACutIsOneProblemAndRulesDecideWhatStillRuns(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		eu, us := x.All[0].Client(), x.All[3].Client()
		Want(t, us, "OK", "SITE", "RULE", "rl:", "local")
		Want(t, us, "OK", "SITE", "RULE", "old:", "local")
		Want(t, us, "OK", "SITE", "RULE", "old:", "none")
		Want(t, us, "OK", "SITE", "RULE", "", "home", "DB", 2)
		time.Sleep(time.Second)
		WantText(t, eu, "rule: \"rl:\" in all databases: local\nrule: \"\" in database 2: home\n", "SITE", "STATUS")
		WantText(t, eu, "ms behind eu", "SITE", "STATUS")
		WantText(t, eu, "  site\n", "RING", "STATUS")

		x.CutOff("us")
		time.Sleep(10 * time.Second)
		wantOneProblem(t, eu, "No node of the site us answers")
		wantOneProblem(t, us, "No node of the home site eu answers")
		Want(t, us, "OK", "SET", "rl:a", 1, "NX")
		WantError(t, us, "NOREPLICAS", "SET", "old:a", 1, "NX")
		var st struct {
			Sites []struct{ Lags []struct{ Ms int64 } }
		}
		if err := json.Unmarshal([]byte(Do(t, us, "SITE", "STATUS", "JSON").(string)), &st); err != nil {
			t.Fatal(err)
		}
		if ms := st.Sites[1].Lags[0].Ms; ms < 9000 || ms > 12_000 {
			t.Errorf("the lag after ten seconds is %d ms", ms)
		}

		restarted := x.All[4]
		restarted.Stop()
		restarted.Up()
		w.Eventually(20*time.Second, "a node of the site that is cut off is ready", restarted.Life.Node.NotReady)
		w.Net.HealAll()
		x.All[4].Stop()
		x.All[5].Stop()
		time.Sleep(5 * time.Second)
		if why := x.All[3].Life.Node.NotServing(); !strings.Contains(why, "only 1 of 3 members of site us") {
			t.Errorf("the last node of a site says %q", why)
		}
	})
}

func TestTheStatusReportsAHomeSiteWithoutAMajority(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		x.All[1].Kill()
		x.All[2].Kill()
		time.Sleep(5 * time.Second)
		WantText(t, x.All[3].Client(), "error: only 1 of 3 nodes of the home site eu answer", "SITE", "STATUS")
		WantError(t, x.All[3].Client(), "NOREPLICAS this command runs in the site eu, where too few owners of its key "+
			"can serve it: see SITE STATUS", "SET", "lock", 1, "NX")
	})
}

func TestATieBreakerLetsOneOfTwoSitesReplaceANodeDuringACut(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		join(x, "tie", 1)
		c := x.All[0].Client(Patient)
		Want(t, c, "OK", "SITE", "ADD", "tie", "REPLICAS", 0)
		join(x, "eu", 1, Staged)
		load := StartWriters(t, 2, x.All[:2]...)
		load.Tries(100)
		x.CutOff("us")
		time.Sleep(6 * time.Second)
		Want(t, c, "OK", "RING", "REPLACE", "n3", "n8")
		w.Eventually(time.Minute, "n8 has the partitions of n3", func() string {
			if st := x.All[7].Status(); st.ReplicasInSync < st.Partitions {
				time.Sleep(time.Second)
				return fmt.Sprint(Do(t, c, "RING", "STATUS"))
			}
			return ""
		})
		w.Net.HealAll()
		w.AwaitSettled(x.All[0])
		load.End(x.All[0], x.All[1], x.All[7])
	})
}

func TestATakeoverLastsUntilTheHomeSiteReturns(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites, func(o *node.Options) {
			o.Rewrite = func(changed []resp.InfoField) error {
				if len(changed) > 0 {
					t.Errorf("CONFIG REWRITE stores %v", changed)
				}
				return nil
			}
		})
		us := x.ClientsIn("us")
		takeOver := []any{"RING", "CONFIG", "SET", "site-takeover", "yes"}
		if err := us[0].Do(Background, takeOver...).Err(); !strings.Contains(fmt.Sprint(err), "eu can be reached") {
			t.Errorf("while the home site is up: %v", err)
		}
		x.CutOff("eu")
		time.Sleep(6 * time.Second)
		WantError(t, us[1], "NOREPLICAS", "SET", "lock", 1, "NX")
		Want(t, us[0], "OK", takeOver...)
		w.WantLogged("a takeover begins")
		Want(t, us[0], "OK", "CONFIG", "REWRITE")
		Want(t, us[1], "OK", "SET", "lock", 1, "NX")
		WantText(t, us[2], "us", "CONFIG", "GET", "site-takeover")
		WantText(t, us[2], "us has taken over from the home site eu on n4, n5, n6\n", "SITE", "STATUS")
		w.Net.HealAll()
		w.AwaitSettled(x.All[3])
		w.WantLogged("the takeover has ended")
		for _, c := range us {
			WantText(t, c, "no", "CONFIG", "GET", "site-takeover")
		}
	})
}

// One node of the home site does not end a takeover, and must not be told to join it.
func TestATakeoverAdvisesToStartTheRestOfTheHomeSite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		for _, m := range x.Sites["eu"] {
			m.Stop()
		}
		time.Sleep(6 * time.Second)
		us := x.ClientsIn("us")[0]
		Want(t, us, "OK", "RING", "CONFIG", "SET", "site-takeover", "yes")
		if err := x.Sites["eu"][0].Start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		WantText(t, us, "eu answer: start the others, which ends the takeover\n", "SITE", "STATUS")
		WantText(t, us, "us has taken over from the home site eu on n4, n5, n6\n", "SITE", "STATUS")
	})
}

func TestNoTakeoverWhileATieBreakerReachesTheHomeSite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		join(x, "tie", 1)
		for _, a := range x.Sites["eu"] {
			for _, b := range x.Sites["us"] {
				w.Net.CutBoth(a.IP, b.IP)
			}
		}
		time.Sleep(10 * time.Second)
		us := x.All[3].Client()
		WantError(t, us, "ERR CONFIG SET failed", "CONFIG", "SET", "site-takeover", "yes")
		wantOneProblem(t, us, "The sites eu and us have 9 broken links")
	})
}

func TestForceGoesOnAfterTheLossOfTheHomeSite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, TwoSites)
		Want(t, x.All[0].Client(), "OK", "SET", "held", 1, "NX")
		time.Sleep(time.Second)
		x.CutOff("eu")
		time.Sleep(6 * time.Second)
		c := x.All[3].Client(Patient)
		WantError(t, c, "ERR only 3 of 6 members can be reached", "SITE", "REMOVE", "eu", "SWITCHED-OFF")
		WantText(t, c, "the site us becomes home", "RING", "FORCE", "n1", "n2", "n3")
		for _, m := range x.Sites["us"] {
			<-m.Life.Node.Failed()
			m.Stop()
			m.Up()
		}
		w.AwaitSettled(x.All[3])
		Want(t, x.All[4].Client(), "OK", "SET", "free", 1, "NX")
		Want(t, x.All[4].Client(), 0, "SETNX", "held", 2)
	})
}

func TestASwitchedOffSiteIsRemoved(t *testing.T) {
	for lost, home := range map[string]string{"eu": "sa", "sa": "eu"} {
		InBubble(t, func(t *testing.T, w *World) {
			x := w.ThreePerSite(oceanTrip, ThreeSites)
			at := x.Sites["us"][0]
			load := StartWriters(t, 2, x.Sites["us"]...)
			x.CutOff(lost)
			time.Sleep(6 * time.Second)
			c := at.Client(Patient)
			WantError(t, c, "ERR no node of the site "+lost+" answers", "SITE", "REMOVE", lost)
			Want(t, c, "OK", "SITE", "REMOVE", lost, "SWITCHED-OFF")
			w.AwaitSettled(at)
			WantText(t, c, fmt.Sprintf(`"home": %q`, home), "SITE", "STATUS", "JSON")
			Want(t, c, 1, "SETNX", "lock", 1)
			Want(t, c, 1, "DEL", "lock")
			if st := at.Status(); st.Members != 6 {
				t.Errorf("%d members remain", st.Members)
			}
			load.End(x.Sites["us"]...)
		})
	}
}
