package cluster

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
)

const oceanTrip = 80 * time.Millisecond

func inSiteNamed(name string) change { return func(o *node.Options) { o.Site = name } }

// join starts some nodes in a site, and waits until they are members.
func (x *wan) join(site string, nodes int, changes ...change) []*machine {
	x.t.Helper()
	for range nodes {
		x.add(site, append(changes, joining("n1"))...).ready(time.Minute)
	}
	time.Sleep(2 * time.Second)
	return x.sites[site]
}

// problemsOf returns the sentences of RING OVERVIEW.
func problemsOf(t *testing.T, c *redis.Client) (list []string) {
	t.Helper()
	var v struct{ Problems []struct{ Text string } }
	if err := json.Unmarshal([]byte(do(t, c, "RING", "OVERVIEW").(string)), &v); err != nil {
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

func (w *world) wantLogged(text string) {
	w.t.Helper()
	if !strings.Contains(w.logs.String(), text) {
		w.t.Errorf("no node has logged %q", text)
	}
}

func TestANodeJoinsOnlyASiteThatItCanBeIn(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n2.stop()
		n2.opts.Site = "eu"
		n2.up()
		n3.stop()
		again := w.machine("n4", joining("n1"), inSiteNamed("eu"))
		again.opts.Name = "n3"
		again.refused("shoal site rename default eu")
		n3.up()
		w.awaitSettled(n1)
		c := n1.client()
		wantText(t, c, "run shoal site rename default eu", "RING", "STATUS")
		want(t, c, "OK", "SITE", "RENAME", "default", "eu")
		time.Sleep(time.Second)
		if list := problemsOf(t, c); list != nil {
			t.Errorf("after the renaming: %q", list)
		}
		wantText(t, n3.client(), "eu", "CONFIG", "GET", "site")
		w.machine("n8", joining("n1")).refused("the cluster has the sites eu: start this node with --site")

		w.machine("n5", joining("n1"), inSiteNamed("u s")).refused(`site "u s": want`)
		n6 := w.machine("n6", joining("n1"), inSiteNamed("us")).up()
		w.wantLogged("shoal site add us")
		w.machine("n7", joining("n1")).refused("the cluster has the sites eu, us: start this node with --site")
		w.awaitSettled(n1)
		want(t, n6.client(), "OK", "SET", "k", "v")
		want(t, c, "v", "GET", "k")
		want(t, c, "OK", "RING", "COMMIT")
		if list := problemsOf(t, c); list != nil {
			t.Errorf("with a site without replicas: %q", list)
		}
	})
}

func TestSitesAreRefusedBelowFeatureLevel4(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		level3 := func(o *node.Options) { o.FeatureLevel = ring.Level3 }
		n1, _, _ := w.three(level3)
		wantError(t, n1.client(), "ERR sites need feature level 4", "SITE", "ADD", "us")
		wantError(t, n1.client(), "ERR sites need feature level 4", "SITE", "RULE", "a", "local")
		w.machine("n4", joining("n1"), inSiteNamed("us")).refused("sites need feature level 4")
		w.machine("n5", level3, inSiteNamed("us")).refused("sites need feature level 4", "remove --site")
	})
}

func TestSiteCommandsRefuseWithTheRemedy(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		x.join("sa", 1)
		c := x.all[0].client()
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
			"SITE HOME sa":                "the site sa does not have all partitions",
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
			wantError(t, c, "ERR "+refusal, args...)
		}
		wantText(t, c, "site sa: 0 replicas, after: 1 with R=1, W=1\nwarning: site sa will have 1 replica",
			"RING", "PLAN", "SITE", "ADD", "sa", "REPLICAS", 1)
		want(t, c, "OK", "SITE", "ADD", "sa", "REPLICAS", 1)
		want(t, c, "OK", "RING", "REPLICAS", 2, "SITE", "us")
		w.awaitSettled(x.all[0])
		wantError(t, c, "ERR n7 is the last node of the site sa", "RING", "LEAVE", "n7")
		want(t, c, "OK", "RING", "PREFER", "n7")
		wantText(t, c, "the first owner of 16 of 16 partitions in site sa", "RING", "STATUS")
		if list := problemsOf(t, c); list != nil {
			t.Errorf("with 3, 2 and 1 replicas: %q", list)
		}
		do(t, c, "RING", "CONFIG", "SET", "r", 1)
		wantText(t, c, "warning: with R=1, W=2 and 3 replicas in site eu", "RING", "STATUS")
		wantError(t, c, "ERR on n1, R=1 and W=2 let a single replica answer", "RING", "REPLICAS", 2, "SITE", "eu")
	})
}

func TestACutIsOneProblemAndRulesDecideWhatStillRuns(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		eu, us := x.all[0].client(), x.all[3].client()
		want(t, us, "OK", "SITE", "RULE", "rl:", "local")
		want(t, us, "OK", "SITE", "RULE", "old:", "local")
		want(t, us, "OK", "SITE", "RULE", "old:", "none")
		want(t, us, "OK", "SITE", "RULE", "", "home", "DB", 2)
		time.Sleep(time.Second)
		wantText(t, eu, "rule: \"rl:\" in all databases: local\nrule: \"\" in database 2: home\n", "SITE", "STATUS")
		wantText(t, eu, "ms behind eu", "SITE", "STATUS")
		wantText(t, eu, "  site\n", "RING", "STATUS")

		x.cutOff("us")
		time.Sleep(10 * time.Second)
		wantOneProblem(t, eu, "No node of the site us answers")
		wantOneProblem(t, us, "No node of the home site eu answers")
		want(t, us, "OK", "SET", "rl:a", 1, "NX")
		wantError(t, us, "NOREPLICAS", "SET", "old:a", 1, "NX")
		var st struct {
			Sites []struct{ Lags []struct{ Ms int64 } }
		}
		if err := json.Unmarshal([]byte(do(t, us, "SITE", "STATUS", "JSON").(string)), &st); err != nil {
			t.Fatal(err)
		}
		if ms := st.Sites[1].Lags[0].Ms; ms < 9000 || ms > 12_000 {
			t.Errorf("the lag after ten seconds is %d ms", ms)
		}

		restarted := x.all[4]
		restarted.stop()
		restarted.up()
		w.eventually(20*time.Second, "a node of the site that is cut off is ready", restarted.life.node.NotReady)
		w.net.HealAll()
		x.all[4].stop()
		x.all[5].stop()
		time.Sleep(5 * time.Second)
		if why := x.all[3].life.node.NotServing(); !strings.Contains(why, "only 1 of 3 members of site us") {
			t.Errorf("the last node of a site says %q", why)
		}
	})
}

func TestTheStatusReportsAHomeSiteWithoutAMajority(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		x.all[1].kill()
		x.all[2].kill()
		time.Sleep(5 * time.Second)
		wantText(t, x.all[3].client(), "error: only 1 of 3 nodes of the home site eu answer", "SITE", "STATUS")
	})
}

func TestATieBreakerLetsOneOfTwoSitesReplaceANodeDuringACut(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		x.join("tie", 1)
		c := x.all[0].client(patient)
		want(t, c, "OK", "SITE", "ADD", "tie", "REPLICAS", 0)
		x.join("eu", 1, staged)
		load := startWriters(t, 2, x.all[:2]...)
		load.tries(100)
		x.cutOff("us")
		time.Sleep(6 * time.Second)
		want(t, c, "OK", "RING", "REPLACE", "n3", "n8")
		w.eventually(time.Minute, "n8 has the partitions of n3", func() string {
			if st := x.all[7].status(); st.ReplicasInSync < st.Partitions {
				time.Sleep(time.Second)
				return fmt.Sprint(do(t, c, "RING", "STATUS"))
			}
			return ""
		})
		w.net.HealAll()
		w.awaitSettled(x.all[0])
		load.end(x.all[0], x.all[1], x.all[7])
	})
}

func TestATakeoverLastsUntilTheHomeSiteReturns(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites, func(o *node.Options) {
			o.Rewrite = func(changed []resp.InfoField) error {
				if len(changed) > 0 {
					t.Errorf("CONFIG REWRITE stores %v", changed)
				}
				return nil
			}
		})
		us := x.clientsIn("us")
		takeOver := []any{"RING", "CONFIG", "SET", "site-takeover", "yes"}
		if err := us[0].Do(background, takeOver...).Err(); !strings.Contains(fmt.Sprint(err), "eu can be reached") {
			t.Errorf("while the home site is up: %v", err)
		}
		x.cutOff("eu")
		time.Sleep(6 * time.Second)
		wantError(t, us[1], "NOREPLICAS", "SET", "lock", 1, "NX")
		want(t, us[0], "OK", takeOver...)
		w.wantLogged("a takeover begins")
		want(t, us[0], "OK", "CONFIG", "REWRITE")
		want(t, us[1], "OK", "SET", "lock", 1, "NX")
		wantText(t, us[2], "us", "CONFIG", "GET", "site-takeover")
		wantText(t, us[2], "us has taken over from the home site eu on n4, n5, n6\n", "SITE", "STATUS")
		w.net.HealAll()
		w.awaitSettled(x.all[3])
		w.wantLogged("the takeover has ended")
		for _, c := range us {
			wantText(t, c, "no", "CONFIG", "GET", "site-takeover")
		}
	})
}

// One node of the home site does not end a takeover, and must not be told to join it.
func TestATakeoverAdvisesToStartTheRestOfTheHomeSite(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		for _, m := range x.sites["eu"] {
			m.stop()
		}
		time.Sleep(6 * time.Second)
		us := x.clientsIn("us")[0]
		want(t, us, "OK", "RING", "CONFIG", "SET", "site-takeover", "yes")
		if err := x.sites["eu"][0].start(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		wantText(t, us, "eu answer: start the others, which ends the takeover\n", "SITE", "STATUS")
		wantText(t, us, "us has taken over from the home site eu on n4, n5, n6\n", "SITE", "STATUS")
	})
}

func TestNoTakeoverWhileATieBreakerReachesTheHomeSite(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		x.join("tie", 1)
		for _, a := range x.sites["eu"] {
			for _, b := range x.sites["us"] {
				w.net.CutBoth(a.ip, b.ip)
			}
		}
		time.Sleep(10 * time.Second)
		us := x.all[3].client()
		wantError(t, us, "ERR CONFIG SET failed", "CONFIG", "SET", "site-takeover", "yes")
		wantOneProblem(t, us, "The sites eu and us have 9 broken links")
	})
}

func TestForceGoesOnAfterTheLossOfTheHomeSite(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		x := w.threePerSite(oceanTrip, twoSites)
		want(t, x.all[0].client(), "OK", "SET", "held", 1, "NX")
		time.Sleep(time.Second)
		x.cutOff("eu")
		time.Sleep(6 * time.Second)
		c := x.all[3].client(patient)
		wantError(t, c, "ERR only 3 of 6 members can be reached", "SITE", "REMOVE", "eu", "SWITCHED-OFF")
		wantText(t, c, "the site us becomes home", "RING", "FORCE", "n1", "n2", "n3")
		for _, m := range x.sites["us"] {
			<-m.life.node.Failed()
			m.stop()
			m.up()
		}
		w.awaitSettled(x.all[3])
		want(t, x.all[4].client(), "OK", "SET", "free", 1, "NX")
		want(t, x.all[4].client(), 0, "SETNX", "held", 2)
	})
}

func TestASwitchedOffSiteIsRemoved(t *testing.T) {
	for lost, home := range map[string]string{"eu": "sa", "sa": "eu"} {
		inBubble(t, func(t *testing.T, w *world) {
			x := w.threePerSite(oceanTrip, threeSites)
			at := x.sites["us"][0]
			load := startWriters(t, 2, x.sites["us"]...)
			x.cutOff(lost)
			time.Sleep(6 * time.Second)
			c := at.client(patient)
			wantError(t, c, "ERR no node of the site "+lost+" answers", "SITE", "REMOVE", lost)
			want(t, c, "OK", "SITE", "REMOVE", lost, "SWITCHED-OFF")
			w.awaitSettled(at)
			wantText(t, c, fmt.Sprintf(`"home": %q`, home), "SITE", "STATUS", "JSON")
			want(t, c, 1, "SETNX", "lock", 1)
			want(t, c, 1, "DEL", "lock")
			if st := at.status(); st.Members != 6 {
				t.Errorf("%d members remain", st.Members)
			}
			load.end(x.sites["us"]...)
		})
	}
}
