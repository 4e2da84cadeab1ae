package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
)

func TestTheReportedVersionFollowsTheFeatureLevel(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three(OneThread, func(o *node.Options) {
			if o.Name == "n3" {
				AtLevel2(o)
			}
		})
		c := n1.Client()
		wantVersion := func(version string) {
			t.Helper()
			if got := InfoField(t, c, "server", "redis_version"); got != version {
				t.Errorf("INFO reports %s, want %s", got, version)
			}
			Want(t, c, version, "EVAL_RO", "return redis.REDIS_VERSION", 0)
		}
		wantVersion("7.0.15")
		Want(t, c, "OK", "CONFIG", "SET", "redis-version", "7.4")
		wantVersion("7.4.1")
		Want(t, c, "OK", "CONFIG", "SET", "redis-version", "auto")
		n3.Stop()
		n3.Opts.FeatureLevel = ring.Level3
		n3.Up()
		w.AwaitLevel(ring.Level3, n1)
		wantVersion("7.4.1")
		Want(t, c, 7<<16|4<<8|1, "EVAL_RO", "return redis.REDIS_VERSION_NUM", 0)
		Want(t, c, "OK", "CONFIG", "SET", "redis-version", "7.0")
		wantVersion("7.0.15")
	})
}

func TestOSClockAdvancesInScripts(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		const clock = "return math.floor(os.clock() * 10)"
		c := n1.Client()
		before := Do(t, c, "EVAL", clock, 1, "k").(int64)
		time.Sleep(2 * time.Second)
		if got := Do(t, c, "EVAL", clock, 1, "k").(int64) - before; got < 20 || got > 21 {
			t.Errorf("os.clock advanced by %d tenths in two seconds", got)
		}
	})
}

func TestNoTouchLeavesTheIdleTimeOnAllOwners(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.MaxMemory, o.MemoryPolicy = 1<<30, "allkeys-lru" })
		all := Clients(n1, n2, n3)
		Want(t, all[0], "OK", "SET", "k", "v")
		time.Sleep(10 * time.Second)
		for _, m := range []*Machine{n1, n2, n3} {
			c := m.Client(OneConnection)
			Want(t, c, "OK", "CLIENT", "NO-TOUCH", "ON")
			Want(t, c, "v", "GET", "k")
		}
		for i, c := range all {
			if idle := Do(t, c, "OBJECT", "IDLETIME", "k").(int64); idle < 9 {
				t.Errorf("node %d: the key has been idle for %d seconds", i+1, idle)
			}
		}
		c := n1.Client(OneConnection)
		Want(t, c, "OK", "CLIENT", "NO-TOUCH", "ON")
		Want(t, c, 1, "TOUCH", "k")
		Want(t, c, 0, "OBJECT", "IDLETIME", "k")
	})
}

func TestABlockedCommandEndsWhenItsUserLosesTheKey(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		admin := n2.Client()
		Want(t, admin, "OK", "ACL", "SETUSER", "worker", "on", ">pw", "~jobs", "~mail", "+@all")
		ended := make(chan string)
		for _, key := range []string{"jobs", "mail"} {
			go func() { ended <- fmt.Sprint(As(n1, "worker", "pw").Do(Background, "BLPOP", key, 0).Result()) }()
		}
		time.Sleep(time.Second)
		Want(t, admin, "OK", "ACL", "SETUSER", "worker", "resetkeys", "~mail")
		if got := <-ended; !strings.Contains(got, "NOPERM No permissions to access a key") {
			t.Errorf("the forbidden BLPOP answers %s", got)
		}
		Want(t, admin, 1, "RPUSH", "mail", "m")
		if got := <-ended; got != "[mail m] <nil>" {
			t.Errorf("the allowed BLPOP answers %s", got)
		}
		if log := fmt.Sprint(Do(t, n1.Client(), "ACL", "LOG")); !strings.Contains(log, "cmd=blpop") {
			t.Errorf("ACL LOG has %s", log)
		}
	})
}
