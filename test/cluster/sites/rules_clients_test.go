package sites

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// withRules keeps the keys that begin with "local:" in each site, and those with "home:" in the home site.
func withRules(x *WAN) {
	c := x.All[0].Client()
	Do(x.T, c, "SITE", "RULE", "local:", "local")
	Do(x.T, c, "SITE", "RULE", "home:", "home")
	time.Sleep(3 * time.Second)
}

func TestRulesDecideWhereATransactionRuns(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		withRules(x)
		us := x.ClientsIn("us")
		for i, keys := range [][]string{{"home:a"}, {"home:b", "local:b"}, {"local:c", "plain"}} {
			began := time.Now()
			if created, err := createIfAbsent(us[i], keys...); !created || time.Since(began) < x.RoundTrip {
				t.Fatalf("%v are not created in the home site: %v", keys, err)
			}
		}

		// The write may have returned only to the owner that is missing.
		writer := x.Sites["us"][0].Client(OneConnection)
		x.Sites["us"][2].Kill()
		time.Sleep(5 * time.Second)
		Do(t, writer, "SET", "home:d", 1)
		if d := took(t, writer, "WAITAOF", 1, 1, 0); d < x.RoundTrip || d > 3*x.RoundTrip {
			t.Fatalf("WAITAOF takes %v", d)
		}

		x.CutOff("us")
		awaitCut(x)
		Do(t, writer, "SET", "plain", 1)
		locally(x, writer, "[1 1]", "WAITAOF", 1, 1, 0)
		locally(x, us[0], 1, "MSETNX", "local:e", 1, "local:f", 1)
		if created, err := createIfAbsent(us[1], "local:g", "local:h"); !created {
			t.Fatal(err)
		}
		WantError(t, us[0], "NOREPLICAS", "MSETNX", "local:i", 1, "j", 1)
		WantError(t, us[0], "NOREPLICAS", "RENAME", "plain", "home:k")
		err := us[0].Rename(Background, "local:e", "home:k").Err()
		if text := fmt.Sprint(err); !strings.HasPrefix(text, "NOREPLICAS") || strings.Contains(text, `"local:"`) {
			t.Errorf("the error should not suggest a rule that exists: %v", err)
		}
		locally(x, us[0], "OK", "FLUSHDB")
	})
}

func TestASiteThatIsCutOffEvictsKeysOfTheHomeSite(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		withRules(x)
		eu, us, value := x.ClientsIn("eu"), x.ClientsIn("us"), strings.Repeat("x", 900)
		for i := range 150 {
			Do(t, eu[0], "SET", fmt.Sprint("home:", i), value)
		}
		time.Sleep(5 * time.Second)
		x.CutOff("us")
		awaitCut(x)
		for i := range 150 {
			locally(x, us[0], "OK", "SET", fmt.Sprint("new", i), value)
			time.Sleep(20 * time.Millisecond)
		}
		x.Below(x.Sites["us"]...)
		if kept := len(us[0].Keys(Background, "new*").Val()); kept < 140 {
			t.Fatalf("only %d of the newer keys are left", kept)
		}
	}, Limited("allkeys-lru"))
}
