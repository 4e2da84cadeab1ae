package commands

import (
	"os"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/resp"
	. "shoal/test/cluster"
)

func clientID(l Line) string { return l.Ask("CLIENT ID").Text }

func TestClientIDsDifferBetweenNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		one, two := n1.Line(), n2.Line()
		one.Want("CLIENT TRACKING ON REDIRECT "+clientID(two), "-ERR The client ID you want redirect to does not exist")
		one.Want("CLIENT KILL ID "+clientID(two)+" SKIPME no", ":0")
		one.Want("RING NODE n2 CLIENT KILL ID "+clientID(two), ":1")
		two.Expect(time.Second, "closed")
	})
}

func TestClientCommandsReachAllStandaloneNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := StandaloneCluster(w)
		admin, worker, listener := all[0].Line(), all[1].Line(), all[2].Line()
		workerID := clientID(worker)
		worker.Want("CLIENT SETNAME worker", "+OK")
		listener.Want("SUBSCRIBE news", `*[$"subscribe"`)
		for command, lines := range map[string]int{
			"CLIENT LIST": 3, "CLIENT LIST TYPE pubsub": 1, "CLIENT LIST ID " + workerID: 1,
			"RING NODE n1 CLIENT LIST": 1, "RING NODE n2 CLIENT LIST TYPE pubsub": 0,
		} {
			if got := admin.Ask(command).Text; strings.Count(got, "\n") != lines {
				t.Errorf("%s answers %q, want %d lines", command, got, lines)
			}
		}
		admin.Want("CLIENT LIST TYPE odd", "-ERR Unknown client type")
		admin.Want("RING NODE n2 CLIENT LIST TYPE odd", "-ERR Unknown client type")
		admin.Want("RING NODE n2 CLIENT SETNAME x", "-ERR RING NODE takes")
		admin.Want("RING NODE n9 CLIENT LIST", "-ERR no node of this cluster")

		worker.Send("BLPOP jobs 0")
		time.Sleep(time.Second)
		admin.Want("CLIENT UNBLOCK "+workerID, ":1")
		worker.Expect(time.Second, "*nil")

		admin.Want("CLIENT PAUSE 60000 WRITE", "+OK")
		worker.Send("SET k v")
		worker.Expect(5*time.Second, "nothing")
		admin.Want("CLIENT UNPAUSE", "+OK")
		worker.Expect(time.Second, "+OK")

		admin.Want("CLIENT KILL TYPE pubsub", ":1")
		listener.Expect(time.Second, "closed")
		all[2].Kill()
		admin.Want("CLIENT KILL 10.9.9.9:1", "-ERR No such client")
		admin.Want("CLIENT KILL TYPE normal", ":1")
		worker.Expect(time.Second, "closed")
		time.Sleep(2 * time.Second)
		admin.Want("CLIENT PAUSE 1", "+OK")
		admin.Want("RING NODE n3 CLIENT LIST", "-ERR 0 of 1 nodes confirmed, but not n3")
		admin.Want("READONLY", "+OK")
	})
}

func TestRingNodeNeedsTheRightToItsCommand(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		l := n1.Line()
		l.Want("ACL SETUSER viewer on nopass +ring +client|list", "+OK")
		l.Want("AUTH viewer any", "+OK")
		l.Want("RING NODE n2 CLIENT LIST", "$")
		l.Want("RING NODE n2 CLIENT KILL TYPE normal", "-NOPERM")
		l.Want("RING NODE n2 CONFIG GET timeout", "-NOPERM")
	})
}

func TestInvalidationsAreRedirectedToAnotherNode(t *testing.T) {
	const flush = `*[$"message" $"__redis__:invalidate" $nil]`
	WithSentinels(t, func(t *testing.T, w *World, _ *Machine) {
		n1, n2, n3 := w.All[0], w.All[1], w.All[2]
		time.Sleep(5 * time.Second) // until the nodes see all writes
		reader, target, writer := n1.Line(), n2.Line(), n3.Line()
		reader.Want("HELLO 3", "%")
		id := clientID(target)
		reader.Want("CLIENT TRACKING ON REDIRECT "+id, "+OK")
		target.Want("SUBSCRIBE __redis__:invalidate", `*[$"subscribe"`)
		reader.Want("GET k", "_")
		target.Expect(time.Second, "nothing")
		writer.Want("SET k v", "+OK")
		target.Expect(time.Second, `*[$"message" $"__redis__:invalidate" *[$"k"]]`)

		reader.Want("GET k", `$"v"`)
		n1.Kill()
		target.Expect(2*time.Second, flush)

		reader = n3.Line()
		reader.Want("HELLO 3", "%")
		reader.Want("CLIENT TRACKING ON REDIRECT "+id, "+OK")
		target.Close()
		reader.Want("GET k", `$"v"`)
		writer.Want("SET k w", "+OK")
		time.Sleep(time.Second)
		if got := reader.Ask("CLIENT TRACKINGINFO").String(); !strings.Contains(got, "broken_redirect") {
			t.Errorf("after the target has gone: %s", got)
		}
		if got := reader.TakePushes(); len(got) == 0 || got[0].String() != `>[$"tracking-redir-broken" :`+id+"]" {
			t.Errorf("the pushes are %v", got)
		}
	})
}

func wantSetting(m *Machine, name, value string) {
	m.W.T.Helper()
	m.Line().Want("CONFIG GET "+name, `*[$"`+name+`" $"`+value+`"]`)
}

func TestConfigSetReachesAllStandaloneNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := StandaloneCluster(w)
		n1, n2, n3 := all[0], all[1], all[2]
		admin := n1.Line()
		admin.Want("CONFIG SET maxmemory-policy allkeys-lru maxclients 500 lua-time-limit 7", "+OK")
		wantSetting(n3, "maxmemory-policy", "allkeys-lru")
		wantSetting(n3, "busy-reply-threshold", "7")
		wantSetting(n3, "maxclients", "10000")
		admin.Want("CONFIG SET maxmemory-policy odd", "-ERR CONFIG SET failed")

		admin.Want("RING NODE n2 CONFIG SET lua-time-limit 8", "+OK")
		admin.Want("RING NODE n2 CONFIG GET lua-time-limit", `*[$"lua-time-limit" $"8"]`)
		time.Sleep(3 * time.Second)
		wantSetting(n1, "lua-time-limit", "7")
		wantSetting(n2, "lua-time-limit", "8")

		// A node that restarts catches up, even from a third node, except where its own settings have changed.
		n3.Kill()
		admin.Want("CONFIG SET busy-reply-threshold 9 slowlog-max-len 3", "+OK")
		admin.Want("RING CONFIG SET slowlog-max-len 4", "-ERR 2 of 3 nodes confirmed")
		n1.Kill()
		n3.Opts.Config = []resp.InfoField{{Name: "maxmemory-policy", Value: "allkeys-lfu"}}
		time.Sleep(time.Second)
		n3.Up()
		time.Sleep(5 * time.Second)
		wantSetting(n3, "lua-time-limit", "9")
		wantSetting(n3, "slowlog-max-len", "4")
		wantSetting(n3, "maxmemory-policy", "allkeys-lfu")
		n2.Line().Want("CONFIG SET maxmemory-policy allkeys-lru", "+OK")
		wantSetting(n3, "maxmemory-policy", "allkeys-lru")
	})
}

func TestConfigSetStaysOnOneMergingNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three(func(o *node.Options) { o.HideCluster = true })
		n1.Line().Want("CONFIG SET slowlog-max-len 3", "+OK")
		time.Sleep(3 * time.Second)
		wantSetting(n2, "slowlog-max-len", "128")
	})
}

func TestAPauseReachesStandaloneNodesThatWereAway(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := w.ThreeStandalone()
		c, away := nodes[0].Client(), nodes[2]
		wantPaused := func(want bool) {
			t.Helper()
			time.Sleep(3 * time.Second)
			other := away.Client()
			err := other.WithTimeout(2*time.Second).Set(Background, "k", "v", 0).Err()
			if paused := os.IsTimeout(err); paused != want || !paused && err != nil {
				t.Fatalf("SET returns %v; want a pause: %t", err, want)
			}
		}
		Want(t, c, "OK", "CLIENT", "PAUSE", 600_000, "WRITE")
		before := away.Client().ClientID(Background).Val()
		away.Kill()
		away.Up()
		wantPaused(true)
		if id := away.Client().ClientID(Background).Val(); id>>16 < before>>16+100 {
			t.Errorf("the IDs %d and %d, from before and after a restart, are close", before, id)
		}

		w.CutOff(away, nodes[:2]...)
		time.Sleep(2 * time.Second)
		Want(t, c, "OK", "CLIENT", "UNPAUSE")
		w.Net.HealAll()
		wantPaused(false)
	})
}

func TestRequirepassReachesAllStandaloneNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := w.ThreeStandalone()
		c := nodes[0].Client().Conn()
		defer c.Close()
		if err := c.ConfigSet(Background, "requirepass", "first").Err(); err != nil {
			t.Fatal(err)
		}
		WantError(t, nodes[1].Client(), "NOAUTH", "GET", "k")
		wantShown := func(password string) {
			t.Helper()
			got, err := c.ConfigGet(Background, "requirepass").Result()
			if err != nil || got["requirepass"] != password {
				t.Errorf("CONFIG GET returns %v, %v; want %q", got, err, password)
			}
		}
		wantShown("first")
		c.ACLSetUser(Background, "default", ">second", "<first")
		wantShown("")
	})
}
