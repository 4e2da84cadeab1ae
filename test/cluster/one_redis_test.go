package cluster

import (
	"os"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/resp"
)

func (l line) id() string { return l.ask("CLIENT ID").Text }

func TestClientIDsDifferBetweenNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		one, two := n1.line(), n2.line()
		one.want("CLIENT TRACKING ON REDIRECT "+two.id(), "-ERR The client ID you want redirect to does not exist")
		one.want("CLIENT KILL ID "+two.id()+" SKIPME no", ":0")
		one.want("RING NODE n2 CLIENT KILL ID "+two.id(), ":1")
		two.expect(time.Second, "closed")
	})
}

func TestClientCommandsReachAllStandaloneNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := standaloneCluster(w)
		admin, worker, listener := all[0].line(), all[1].line(), all[2].line()
		workerID := worker.id()
		worker.want("CLIENT SETNAME worker", "+OK")
		listener.want("SUBSCRIBE news", `*[$"subscribe"`)
		for command, lines := range map[string]int{
			"CLIENT LIST": 3, "CLIENT LIST TYPE pubsub": 1, "CLIENT LIST ID " + workerID: 1,
			"RING NODE n1 CLIENT LIST": 1, "RING NODE n2 CLIENT LIST TYPE pubsub": 0,
		} {
			if got := admin.ask(command).Text; strings.Count(got, "\n") != lines {
				t.Errorf("%s answers %q, want %d lines", command, got, lines)
			}
		}
		admin.want("CLIENT LIST TYPE odd", "-ERR Unknown client type")
		admin.want("RING NODE n2 CLIENT LIST TYPE odd", "-ERR Unknown client type")
		admin.want("RING NODE n2 CLIENT SETNAME x", "-ERR RING NODE takes")
		admin.want("RING NODE n9 CLIENT LIST", "-ERR no node of this cluster")

		worker.send("BLPOP jobs 0")
		time.Sleep(time.Second)
		admin.want("CLIENT UNBLOCK "+workerID, ":1")
		worker.expect(time.Second, "*nil")

		admin.want("CLIENT PAUSE 60000 WRITE", "+OK")
		worker.send("SET k v")
		worker.expect(5*time.Second, "nothing")
		admin.want("CLIENT UNPAUSE", "+OK")
		worker.expect(time.Second, "+OK")

		admin.want("CLIENT KILL TYPE pubsub", ":1")
		listener.expect(time.Second, "closed")
		all[2].kill()
		admin.want("CLIENT KILL 10.9.9.9:1", "-ERR No such client")
		admin.want("CLIENT KILL TYPE normal", ":1")
		worker.expect(time.Second, "closed")
		time.Sleep(2 * time.Second)
		admin.want("CLIENT PAUSE 1", "+OK")
		admin.want("RING NODE n3 CLIENT LIST", "-ERR 0 of 1 nodes confirmed, but not n3")
		admin.want("READONLY", "+OK")
	})
}

func TestRingNodeNeedsTheRightToItsCommand(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		l := n1.line()
		l.want("ACL SETUSER viewer on nopass +ring +client|list", "+OK")
		l.want("AUTH viewer any", "+OK")
		l.want("RING NODE n2 CLIENT LIST", "$")
		l.want("RING NODE n2 CLIENT KILL TYPE normal", "-NOPERM")
		l.want("RING NODE n2 CONFIG GET timeout", "-NOPERM")
	})
}

func TestInvalidationsAreRedirectedToAnotherNode(t *testing.T) {
	const flush = `*[$"message" $"__redis__:invalidate" $nil]`
	withSentinels(t, func(t *testing.T, w *world, _ *machine) {
		n1, n2, n3 := w.all[0], w.all[1], w.all[2]
		time.Sleep(5 * time.Second) // until the nodes see all writes
		reader, target, writer := n1.line(), n2.line(), n3.line()
		reader.want("HELLO 3", "%")
		id := target.id()
		reader.want("CLIENT TRACKING ON REDIRECT "+id, "+OK")
		target.want("SUBSCRIBE __redis__:invalidate", `*[$"subscribe"`)
		reader.want("GET k", "_")
		target.expect(time.Second, "nothing")
		writer.want("SET k v", "+OK")
		target.expect(time.Second, `*[$"message" $"__redis__:invalidate" *[$"k"]]`)

		reader.want("GET k", `$"v"`)
		n1.kill()
		target.expect(2*time.Second, flush)

		reader = n3.line()
		reader.want("HELLO 3", "%")
		reader.want("CLIENT TRACKING ON REDIRECT "+id, "+OK")
		target.Close()
		reader.want("GET k", `$"v"`)
		writer.want("SET k w", "+OK")
		time.Sleep(time.Second)
		if got := reader.ask("CLIENT TRACKINGINFO").String(); !strings.Contains(got, "broken_redirect") {
			t.Errorf("after the target has gone: %s", got)
		}
		if got := reader.TakePushes(); len(got) == 0 || got[0].String() != `>[$"tracking-redir-broken" :`+id+"]" {
			t.Errorf("the pushes are %v", got)
		}
	})
}

func (m *machine) wantSetting(name, value string) {
	m.w.t.Helper()
	m.line().want("CONFIG GET "+name, `*[$"`+name+`" $"`+value+`"]`)
}

func TestConfigSetReachesAllStandaloneNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := standaloneCluster(w)
		n1, n2, n3 := all[0], all[1], all[2]
		admin := n1.line()
		admin.want("CONFIG SET maxmemory-policy allkeys-lru maxclients 500 lua-time-limit 7", "+OK")
		n3.wantSetting("maxmemory-policy", "allkeys-lru")
		n3.wantSetting("busy-reply-threshold", "7")
		n3.wantSetting("maxclients", "10000")
		admin.want("CONFIG SET maxmemory-policy odd", "-ERR CONFIG SET failed")

		admin.want("RING NODE n2 CONFIG SET lua-time-limit 8", "+OK")
		admin.want("RING NODE n2 CONFIG GET lua-time-limit", `*[$"lua-time-limit" $"8"]`)
		time.Sleep(3 * time.Second)
		n1.wantSetting("lua-time-limit", "7")
		n2.wantSetting("lua-time-limit", "8")

		// A node that restarts catches up, even from a third node, except where its own settings have changed.
		n3.kill()
		admin.want("CONFIG SET busy-reply-threshold 9 slowlog-max-len 3", "+OK")
		admin.want("RING CONFIG SET slowlog-max-len 4", "-ERR 2 of 3 nodes confirmed")
		n1.kill()
		n3.opts.Config = []resp.InfoField{{Name: "maxmemory-policy", Value: "allkeys-lfu"}}
		time.Sleep(time.Second)
		n3.up()
		time.Sleep(5 * time.Second)
		n3.wantSetting("lua-time-limit", "9")
		n3.wantSetting("slowlog-max-len", "4")
		n3.wantSetting("maxmemory-policy", "allkeys-lfu")
		n2.line().want("CONFIG SET maxmemory-policy allkeys-lru", "+OK")
		n3.wantSetting("maxmemory-policy", "allkeys-lru")
	})
}

func TestConfigSetStaysOnOneMergingNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three(func(o *node.Options) { o.HideCluster = true })
		n1.line().want("CONFIG SET slowlog-max-len 3", "+OK")
		time.Sleep(3 * time.Second)
		n2.wantSetting("slowlog-max-len", "128")
	})
}

func TestAPauseReachesStandaloneNodesThatWereAway(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := w.threeStandalone()
		c, away := nodes[0].client(), nodes[2]
		wantPaused := func(want bool) {
			t.Helper()
			time.Sleep(3 * time.Second)
			other := away.client()
			err := other.WithTimeout(2*time.Second).Set(background, "k", "v", 0).Err()
			if paused := os.IsTimeout(err); paused != want || !paused && err != nil {
				t.Fatalf("SET returns %v; want a pause: %t", err, want)
			}
		}
		want(t, c, "OK", "CLIENT", "PAUSE", 600_000, "WRITE")
		before := away.client().ClientID(background).Val()
		away.kill()
		away.up()
		wantPaused(true)
		if id := away.client().ClientID(background).Val(); id>>16 < before>>16+100 {
			t.Errorf("the IDs %d and %d, from before and after a restart, are close", before, id)
		}

		w.cutOff(away, nodes[:2]...)
		time.Sleep(2 * time.Second)
		want(t, c, "OK", "CLIENT", "UNPAUSE")
		w.net.HealAll()
		wantPaused(false)
	})
}

func TestRequirepassReachesAllStandaloneNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := w.threeStandalone()
		c := nodes[0].client().Conn()
		defer c.Close()
		if err := c.ConfigSet(background, "requirepass", "first").Err(); err != nil {
			t.Fatal(err)
		}
		wantError(t, nodes[1].client(), "NOAUTH", "GET", "k")
		wantShown := func(password string) {
			t.Helper()
			got, err := c.ConfigGet(background, "requirepass").Result()
			if err != nil || got["requirepass"] != password {
				t.Errorf("CONFIG GET returns %v, %v; want %q", got, err, password)
			}
		}
		wantShown("first")
		c.ACLSetUser(background, "default", ">second", "<first")
		wantShown("")
	})
}
