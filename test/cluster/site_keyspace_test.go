package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// sharesOf adds up the keys that some nodes show for a database in INFO.
func sharesOf(machines []*machine, db int) (keys int64) {
	for _, m := range machines {
		keys += m.status().Databases[db].Keys
	}
	return keys
}

func TestEachSiteListsAndSavesTheKeysAlone(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		const keys = 30
		eu, us := x.clientsIn("eu"), x.clientsIn("us")
		numbered := x.sites["eu"][0].client(func(o *redis.Options) { o.DB = 2 })
		for i := range keys {
			do(t, x.all[i%6].client(), "SET", fmt.Sprint("key", i), strings.Repeat("v", 10*i))
			do(t, numbered, "SET", fmt.Sprint("key", i), i)
		}
		time.Sleep(x.roundTrip)
		check := func() {
			t.Helper()
			x.locally(us[0], keys, "DBSIZE")
			began := time.Now()
			listed := 0
			for it := us[1].Scan(background, 0, "", 1000).Iterator(); it.Next(background); {
				listed++
			}
			if d := time.Since(began); listed != keys || d >= x.roundTrip {
				t.Fatalf("SCAN lists %d keys in %v", listed, d)
			}
			began = time.Now()
			largest := fmt.Sprint(do(t, us[2], "TOPKEYS", "LARGEST", "COUNT", 2))
			if !strings.Contains(largest, "key29") || !strings.Contains(largest, "key28") ||
				!strings.HasSuffix(largest, "[]]") || time.Since(began) > 5*x.roundTrip {
				t.Fatalf("after %v the largest keys are %s", time.Since(began), largest)
			}
			for name, machines := range x.sites {
				if first, other := sharesOf(machines, 0), sharesOf(machines, 2); first != keys || other != keys {
					t.Fatalf("the nodes of %s show %d and %d keys", name, first, other)
				}
			}
			if entries, err := snapshotOf(t, x.sites["us"][0], "key7"); err != nil || entries["key7"].Key == nil {
				t.Fatalf("a snapshot has %v: %v", entries, err)
			}
		}
		check()
		for _, site := range twoSites {
			header := do(t, x.clientsIn(site)[0], "SNAPSHOT", "OPEN", 0).(string)
			isSource := func(m *machine) bool { return strings.Contains(header, `"`+m.name+`"`) }
			if !slices.ContainsFunc(x.sites[site], isSource) {
				t.Fatalf("a snapshot for %s is taken elsewhere: %s", site, header)
			}
		}
		x.cutOff("us")
		x.awaitCut()
		check()
		x.locally(us[0], "OK", "FLUSHALL")
		x.locally(us[1], 0, "DBSIZE")
		x.net.HealAll()
		becomes(x.world, eu[0], "0", "DBSIZE")
		x.together(time.Minute, x.all...)
		do(t, eu[0], "SET", "again", 1)
		becomes(x.world, us[0], "1", "DBSIZE")
		x.locally(us[0], "OK", "FLUSHALL")
		time.Sleep(x.roundTrip)
		want(t, eu[1], 0, "DBSIZE")
	})
}

func TestScriptsAndUsersChangeDuringACut(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		eu, us := x.clientsIn("eu"), x.clientsIn("us")
		sha := do(t, eu[0], "SCRIPT", "LOAD", "return 7")
		x.locally(us[0], 7, "EVALSHA_RO", sha, 1, "k")
		x.cutOff("us")
		changes := func(name string) [][]any {
			return [][]any{
				{"SCRIPT", "LOAD", "return '" + name + "'"}, {"ACL", "SETUSER", name, "on"},
				{"FUNCTION", "LOAD", "REPLACE", joinLibrary}, {"EVALSHA", strings.Repeat("0", 40), 0},
			}
		}
		var all sync.WaitGroup
		for _, args := range changes("early") {
			all.Go(func() {
				began := time.Now()
				err := us[0].Do(background, args...).Err()
				limit := 5*time.Second + x.roundTrip/2 // the node's deadline, and the way to the client
				if d := time.Since(began); d > limit || args[0] == "EVALSHA" && d > x.roundTrip {
					t.Errorf("as the link fails, %v takes %v: %v", args, d, err)
				}
			})
		}
		all.Wait()
		x.awaitCut()
		for _, args := range changes("late")[:3] {
			if d := took(t, us[0], args...); d > x.roundTrip/2 {
				t.Errorf("%v takes %v", args, d)
			}
		}
		x.net.HealAll()
		becomes(x.world, eu[1], "[default early late]", "ACL", "USERS")
	})
}

func TestOneSiteResolvesAConflict(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		const keys = 8
		eu, us := x.clientsIn("eu"), x.clientsIn("us")
		do(t, eu[0], "FUNCTION", "LOAD", joinLibrary)
		want(t, eu[0], "OK", "CONFLICTS", "POLICY", "SET", "*", "FUNCTION", "join")
		announced := announcements(t, us[0])
		for i := range keys {
			do(t, eu[0], "SET", i, "a")
			do(t, us[0], "SET", i, "b")
		}
		for i := range keys {
			becomes(x.world, us[1], fmt.Sprint(i, "=a+b"), "GET", i)
		}
		time.Sleep(5 * time.Second)
		atHome, _ := policyCounts(x.sites["eu"]...)
		away, _ := policyCounts(x.sites["us"]...)
		if atHome != keys || away != 0 {
			t.Fatalf("eu has resolved %d conflicts, and us %d", atHome, away)
		}
		kinds := announced()
		for i := range keys {
			if got := kinds[strconv.Itoa(i)]; strings.Count(got, "[") != 1 {
				t.Fatalf("the conflict of key %d is announced as %q", i, got)
			}
		}
		x.cutOff("us")
		x.awaitCut()
		makeSiblings(t, us[0], "cut")
		becomes(x.world, us[1], "cut=a+b", "GET", "cut")
	})
}

func TestEachSiteEvictsAlone(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		eu, us, value := x.clientsIn("eu"), x.clientsIn("us"), strings.Repeat("x", 900)
		fill := func(prefix string) {
			t.Helper()
			for i := range 400 { // twice what there is room for
				if d := took(t, us[i%3], "SET", fmt.Sprint(prefix, i), value); d >= x.roundTrip/2 {
					t.Fatalf("write %d of %s takes %v", i, prefix, d)
				}
				if i%20 == 19 {
					time.Sleep(time.Second)
					want(t, us[0], value, "GET", "before0")
					want(t, eu[0], value, "GET", "before0") // or that site would evict it
				}
			}
		}
		do(t, us[0], "SET", "before0", value)
		fill("before")
		x.below(x.all...)
		x.cutOff("us")
		fill("during")
		x.below(x.all...)
		x.net.HealAll()
		x.together(time.Minute, x.all...)
		becomes(x.world, eu[0], value, "GET", "during399")
		x.below(x.all...)
	}, limited("allkeys-lru"))
}

// Under the rule home, the reads of a site run elsewhere, but the site still chooses what to evict.
func TestAReadAtHomeIsAUseInTheClientsSite(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		us, value := x.clientsIn("us"), strings.Repeat("x", 900)
		want(t, us[0], "OK", "SITE", "RULE", "hot", "home")
		time.Sleep(time.Second)
		hot := []string{"hot{a}0", "hot{a}1", "hot{b}", "hot{c}", "hot{d}"}
		for _, key := range hot {
			do(t, us[0], "SET", key, value)
		}
		for i := range 400 { // twice what there is room for
			do(t, us[i%3], "SET", fmt.Sprint("cold", i), value)
			if i%20 != 19 {
				continue
			}
			time.Sleep(time.Second)
			want(t, us[0], 2, "TOUCH", hot[0], hot[1])
			for j, c := range us {
				want(t, c, len(value), "STRLEN", hot[2+j])
			}
		}
		x.below(x.all...)
	}, limited("allkeys-lru"))
}

// A flush crosses from each partition's coordinator, whereas a read goes home from the client's node.
func TestAReadAtHomeDoesNotOvertakeAFlush(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		const keys = 12
		us, slow := x.clientsIn("us"), x.sites["us"][1].ip
		want(t, us[0], "OK", "SITE", "RULE", "", "home")
		time.Sleep(time.Second)
		exists := []any{"EXISTS"}
		for i := range keys {
			do(t, us[0], "SET", fmt.Sprint("key", i), i)
			exists = append(exists, fmt.Sprint("key", i))
		}
		x.net.SetLatency(func(from, to string) time.Duration {
			a, isNode := x.siteOf.Load(from)
			b, isPeer := x.siteOf.Load(to)
			switch {
			case !isNode || !isPeer || a == b:
				return 100 * time.Microsecond
			case from == slow:
				return x.roundTrip
			}
			return x.roundTrip / 2
		})
		want(t, us[0], "OK", "FLUSHDB")
		want(t, us[0], 0, exists...)

		other := x.sites["us"][0].client(func(o *redis.Options) { o.DB = 2 })
		for _, key := range exists[1:] {
			do(t, other, "SET", key, 1)
			want(t, other, "OK", "FLUSHDB")
			want(t, other, 0, "EXISTS", key)
		}
		do(t, other, "SET", "kept", 1)
		time.Sleep(time.Second)
		x.cutOff("us")
		x.awaitCut()
		want(t, other, "OK", "FLUSHDB")
		want(t, other, 0, "DBSIZE")
	})
}
