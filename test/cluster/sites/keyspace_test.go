package sites

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

func TestEachSiteListsAndSavesTheKeysAlone(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		const keys = 30
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		numbered := x.Sites["eu"][0].Client(func(o *redis.Options) { o.DB = 2 })
		for i := range keys {
			Do(t, x.All[i%6].Client(), "SET", fmt.Sprint("key", i), strings.Repeat("v", 10*i))
			Do(t, numbered, "SET", fmt.Sprint("key", i), i)
		}
		time.Sleep(x.RoundTrip)
		check := func() {
			t.Helper()
			locally(x, us[0], keys, "DBSIZE")
			began := time.Now()
			listed := 0
			for it := us[1].Scan(Background, 0, "", 1000).Iterator(); it.Next(Background); {
				listed++
			}
			if d := time.Since(began); listed != keys || d >= x.RoundTrip {
				t.Fatalf("SCAN lists %d keys in %v", listed, d)
			}
			began = time.Now()
			largest := fmt.Sprint(Do(t, us[2], "TOPKEYS", "LARGEST", "COUNT", 2))
			if !strings.Contains(largest, "key29") || !strings.Contains(largest, "key28") ||
				!strings.HasSuffix(largest, "[]]") || time.Since(began) > 5*x.RoundTrip {
				t.Fatalf("after %v the largest keys are %s", time.Since(began), largest)
			}
			for name, machines := range x.Sites {
				if first, other := SharesOf(machines, 0), SharesOf(machines, 2); first != keys || other != keys {
					t.Fatalf("the nodes of %s show %d and %d keys", name, first, other)
				}
			}
			if entries, err := SnapshotOf(t, x.Sites["us"][0], "key7"); err != nil || entries["key7"].Key == nil {
				t.Fatalf("a snapshot has %v: %v", entries, err)
			}
		}
		check()
		for _, site := range TwoSites {
			header := Do(t, x.ClientsIn(site)[0], "SNAPSHOT", "OPEN", 0).(string)
			isSource := func(m *Machine) bool { return strings.Contains(header, `"`+m.Name+`"`) }
			if !slices.ContainsFunc(x.Sites[site], isSource) {
				t.Fatalf("a snapshot for %s is taken elsewhere: %s", site, header)
			}
		}
		x.CutOff("us")
		awaitCut(x)
		check()
		locally(x, us[0], "OK", "FLUSHALL")
		locally(x, us[1], 0, "DBSIZE")
		x.Net.HealAll()
		Becomes(x.World, eu[0], "0", "DBSIZE")
		x.Together(time.Minute, x.All...)
		Do(t, eu[0], "SET", "again", 1)
		Becomes(x.World, us[0], "1", "DBSIZE")
		locally(x, us[0], "OK", "FLUSHALL")
		time.Sleep(x.RoundTrip)
		Want(t, eu[1], 0, "DBSIZE")
	})
}

func TestScriptsAndUsersChangeDuringACut(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		sha := Do(t, eu[0], "SCRIPT", "LOAD", "return 7")
		locally(x, us[0], 7, "EVALSHA_RO", sha, 1, "k")
		x.CutOff("us")
		changes := func(name string) [][]any {
			return [][]any{
				{"SCRIPT", "LOAD", "return '" + name + "'"}, {"ACL", "SETUSER", name, "on"},
				{"FUNCTION", "LOAD", "REPLACE", JoinLibrary}, {"EVALSHA", strings.Repeat("0", 40), 0},
			}
		}
		var all sync.WaitGroup
		for _, args := range changes("early") {
			all.Go(func() {
				began := time.Now()
				err := us[0].Do(Background, args...).Err()
				limit := 5*time.Second + x.RoundTrip/2 // the node's deadline, and the way to the client
				if d := time.Since(began); d > limit || args[0] == "EVALSHA" && d > x.RoundTrip {
					t.Errorf("as the link fails, %v takes %v: %v", args, d, err)
				}
			})
		}
		all.Wait()
		awaitCut(x)
		for _, args := range changes("late")[:3] {
			if d := took(t, us[0], args...); d > x.RoundTrip/2 {
				t.Errorf("%v takes %v", args, d)
			}
		}
		x.Net.HealAll()
		Becomes(x.World, eu[1], "[default early late]", "ACL", "USERS")
	})
}

func TestOneSiteResolvesAConflict(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		const keys = 8
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		Do(t, eu[0], "FUNCTION", "LOAD", JoinLibrary)
		Want(t, eu[0], "OK", "CONFLICTS", "POLICY", "SET", "*", "FUNCTION", "join")
		announced := Announcements(t, us[0])
		for i := range keys {
			Do(t, eu[0], "SET", i, "a")
			Do(t, us[0], "SET", i, "b")
		}
		for i := range keys {
			Becomes(x.World, us[1], fmt.Sprint(i, "=a+b"), "GET", i)
		}
		time.Sleep(5 * time.Second)
		atHome, _ := PolicyCounts(x.Sites["eu"]...)
		away, _ := PolicyCounts(x.Sites["us"]...)
		if atHome != keys || away != 0 {
			t.Fatalf("eu has resolved %d conflicts, and us %d", atHome, away)
		}
		kinds := announced()
		for i := range keys {
			if got := kinds[strconv.Itoa(i)]; strings.Count(got, "[") != 1 {
				t.Fatalf("the conflict of key %d is announced as %q", i, got)
			}
		}
		x.CutOff("us")
		awaitCut(x)
		MakeSiblings(t, us[0], "cut")
		Becomes(x.World, us[1], "cut=a+b", "GET", "cut")
	})
}

func TestEachSiteEvictsAlone(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		eu, us, value := x.ClientsIn("eu"), x.ClientsIn("us"), strings.Repeat("x", 900)
		fill := func(prefix string) {
			t.Helper()
			for i := range 400 { // twice what there is room for
				if d := took(t, us[i%3], "SET", fmt.Sprint(prefix, i), value); d >= x.RoundTrip/2 {
					t.Fatalf("write %d of %s takes %v", i, prefix, d)
				}
				if i%20 == 19 {
					time.Sleep(time.Second)
					Want(t, us[0], value, "GET", "before0")
					Want(t, eu[0], value, "GET", "before0") // or that site would evict it
				}
			}
		}
		Do(t, us[0], "SET", "before0", value)
		fill("before")
		x.Below(x.All...)
		x.CutOff("us")
		fill("during")
		x.Below(x.All...)
		x.Net.HealAll()
		x.Together(time.Minute, x.All...)
		Becomes(x.World, eu[0], value, "GET", "during399")
		x.Below(x.All...)
	}, Limited("allkeys-lru"))
}

// Under the rule home, the reads of a site run elsewhere, but the site still chooses what to evict.
func TestAReadAtHomeIsAUseInTheClientsSite(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		us, value := x.ClientsIn("us"), strings.Repeat("x", 900)
		Want(t, us[0], "OK", "SITE", "RULE", "hot", "home")
		time.Sleep(time.Second)
		hot := []string{"hot{a}0", "hot{a}1", "hot{b}", "hot{c}", "hot{d}"}
		for _, key := range hot {
			Do(t, us[0], "SET", key, value)
		}
		for i := range 400 { // twice what there is room for
			Do(t, us[i%3], "SET", fmt.Sprint("cold", i), value)
			if i%20 != 19 {
				continue
			}
			time.Sleep(time.Second)
			Want(t, us[0], 2, "TOUCH", hot[0], hot[1])
			for j, c := range us {
				Want(t, c, len(value), "STRLEN", hot[2+j])
			}
		}
		x.Below(x.All...)
	}, Limited("allkeys-lru"))
}

// A flush crosses from each partition's coordinator, whereas a read goes home from the client's node.
func TestAReadAtHomeDoesNotOvertakeAFlush(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		const keys = 12
		us, slow := x.ClientsIn("us"), x.Sites["us"][1].IP
		Want(t, us[0], "OK", "SITE", "RULE", "", "home")
		time.Sleep(time.Second)
		exists := []any{"EXISTS"}
		for i := range keys {
			Do(t, us[0], "SET", fmt.Sprint("key", i), i)
			exists = append(exists, fmt.Sprint("key", i))
		}
		x.Net.SetLatency(func(from, to string) time.Duration {
			a, isNode := x.SiteOf.Load(from)
			b, isPeer := x.SiteOf.Load(to)
			switch {
			case !isNode || !isPeer || a == b:
				return 100 * time.Microsecond
			case from == slow:
				return x.RoundTrip
			}
			return x.RoundTrip / 2
		})
		Want(t, us[0], "OK", "FLUSHDB")
		Want(t, us[0], 0, exists...)

		other := x.Sites["us"][0].Client(func(o *redis.Options) { o.DB = 2 })
		for _, key := range exists[1:] {
			Do(t, other, "SET", key, 1)
			Want(t, other, "OK", "FLUSHDB")
			Want(t, other, 0, "EXISTS", key)
		}
		Do(t, other, "SET", "kept", 1)
		time.Sleep(time.Second)
		x.CutOff("us")
		awaitCut(x)
		Want(t, other, "OK", "FLUSHDB")
		Want(t, other, 0, "DBSIZE")
	})
}
