package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// withRules keeps the keys that begin with "local:" in each site, and those with "home:" in the home site.
func (x *wan) withRules() {
	c := x.all[0].client()
	do(x.t, c, "SITE", "RULE", "local:", "local")
	do(x.t, c, "SITE", "RULE", "home:", "home")
	time.Sleep(3 * time.Second)
}

func TestRulesDecideWhereATransactionRuns(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		x.withRules()
		us := x.clientsIn("us")
		for i, keys := range [][]string{{"home:a"}, {"home:b", "local:b"}, {"local:c", "plain"}} {
			began := time.Now()
			if created, err := createIfAbsent(us[i], keys...); !created || time.Since(began) < x.roundTrip {
				t.Fatalf("%v are not created in the home site: %v", keys, err)
			}
		}

		// The write may have returned only to the owner that is missing.
		writer := x.sites["us"][0].client(oneConnection)
		x.sites["us"][2].kill()
		time.Sleep(5 * time.Second)
		do(t, writer, "SET", "home:d", 1)
		if d := took(t, writer, "WAITAOF", 1, 1, 0); d < x.roundTrip || d > 3*x.roundTrip {
			t.Fatalf("WAITAOF takes %v", d)
		}

		x.cutOff("us")
		x.awaitCut()
		do(t, writer, "SET", "plain", 1)
		x.locally(writer, "[1 1]", "WAITAOF", 1, 1, 0)
		x.locally(us[0], 1, "MSETNX", "local:e", 1, "local:f", 1)
		if created, err := createIfAbsent(us[1], "local:g", "local:h"); !created {
			t.Fatal(err)
		}
		wantError(t, us[0], "NOREPLICAS", "MSETNX", "local:i", 1, "j", 1)
		wantError(t, us[0], "NOREPLICAS", "RENAME", "plain", "home:k")
		err := us[0].Rename(background, "local:e", "home:k").Err()
		if text := fmt.Sprint(err); !strings.HasPrefix(text, "NOREPLICAS") || strings.Contains(text, `"local:"`) {
			t.Errorf("the error should not suggest a rule that exists: %v", err)
		}
		x.locally(us[0], "OK", "FLUSHDB")
	})
}

func TestASiteThatIsCutOffEvictsKeysOfTheHomeSite(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		x.withRules()
		eu, us, value := x.clientsIn("eu"), x.clientsIn("us"), strings.Repeat("x", 900)
		for i := range 150 {
			do(t, eu[0], "SET", fmt.Sprint("home:", i), value)
		}
		time.Sleep(5 * time.Second)
		x.cutOff("us")
		x.awaitCut()
		for i := range 150 {
			x.locally(us[0], "OK", "SET", fmt.Sprint("new", i), value)
			time.Sleep(20 * time.Millisecond)
		}
		x.below(x.sites["us"]...)
		if kept := len(us[0].Keys(background, "new*").Val()); kept < 140 {
			t.Fatalf("only %d of the newer keys are left", kept)
		}
	}, limited("allkeys-lru"))
}
