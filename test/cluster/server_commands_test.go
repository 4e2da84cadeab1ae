package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
)

func TestTheReportedVersionFollowsTheFeatureLevel(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, n3 := w.three(oneThread, func(o *node.Options) {
			if o.Name == "n3" {
				atLevel2(o)
			}
		})
		c := n1.client()
		wantVersion := func(version string) {
			t.Helper()
			if got := infoField(t, c, "server", "redis_version"); got != version {
				t.Errorf("INFO reports %s, want %s", got, version)
			}
			want(t, c, version, "EVAL_RO", "return redis.REDIS_VERSION", 0)
		}
		wantVersion("7.0.15")
		want(t, c, "OK", "CONFIG", "SET", "redis-version", "7.4")
		wantVersion("7.4.1")
		want(t, c, "OK", "CONFIG", "SET", "redis-version", "auto")
		n3.stop()
		n3.opts.FeatureLevel = ring.Level3
		n3.up()
		w.awaitLevel(ring.Level3, n1)
		wantVersion("7.4.1")
		want(t, c, 7<<16|4<<8|1, "EVAL_RO", "return redis.REDIS_VERSION_NUM", 0)
		want(t, c, "OK", "CONFIG", "SET", "redis-version", "7.0")
		wantVersion("7.0.15")
	})
}

func TestOSClockAdvancesInScripts(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		const clock = "return math.floor(os.clock() * 10)"
		c := n1.client()
		before := do(t, c, "EVAL", clock, 1, "k").(int64)
		time.Sleep(2 * time.Second)
		if got := do(t, c, "EVAL", clock, 1, "k").(int64) - before; got < 20 || got > 21 {
			t.Errorf("os.clock advanced by %d tenths in two seconds", got)
		}
	})
}

func TestNoTouchLeavesTheIdleTimeOnAllOwners(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.MaxMemory, o.MemoryPolicy = 1<<30, "allkeys-lru" })
		all := clients(n1, n2, n3)
		want(t, all[0], "OK", "SET", "k", "v")
		time.Sleep(10 * time.Second)
		for _, m := range []*machine{n1, n2, n3} {
			c := m.client(oneConnection)
			want(t, c, "OK", "CLIENT", "NO-TOUCH", "ON")
			want(t, c, "v", "GET", "k")
		}
		for i, c := range all {
			if idle := do(t, c, "OBJECT", "IDLETIME", "k").(int64); idle < 9 {
				t.Errorf("node %d: the key has been idle for %d seconds", i+1, idle)
			}
		}
		c := n1.client(oneConnection)
		want(t, c, "OK", "CLIENT", "NO-TOUCH", "ON")
		want(t, c, 1, "TOUCH", "k")
		want(t, c, 0, "OBJECT", "IDLETIME", "k")
	})
}

func TestABlockedCommandEndsWhenItsUserLosesTheKey(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		admin := n2.client()
		want(t, admin, "OK", "ACL", "SETUSER", "worker", "on", ">pw", "~jobs", "~mail", "+@all")
		ended := make(chan string)
		for _, key := range []string{"jobs", "mail"} {
			go func() { ended <- fmt.Sprint(as(n1, "worker", "pw").Do(background, "BLPOP", key, 0).Result()) }()
		}
		time.Sleep(time.Second)
		want(t, admin, "OK", "ACL", "SETUSER", "worker", "resetkeys", "~mail")
		if got := <-ended; !strings.Contains(got, "NOPERM No permissions to access a key") {
			t.Errorf("the forbidden BLPOP answers %s", got)
		}
		want(t, admin, 1, "RPUSH", "mail", "m")
		if got := <-ended; got != "[mail m] <nil>" {
			t.Errorf("the allowed BLPOP answers %s", got)
		}
		if log := fmt.Sprint(do(t, n1.client(), "ACL", "LOG")); !strings.Contains(log, "cmd=blpop") {
			t.Errorf("ACL LOG has %s", log)
		}
	})
}
