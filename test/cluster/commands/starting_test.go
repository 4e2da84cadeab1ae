package commands

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// afterRestart runs a command on a node that has started and has no connection to a peer yet. prepare runs on another
// node while the first is down, and returns the check that sends the command.
func afterRestart(t *testing.T, prepare func(t *testing.T, other *redis.Client) (check func(started *redis.Client))) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n3.Stop()
		check := prepare(t, n1.Client())
		w.CutOff(n3, n1, n2)
		n3.Up()
		time.AfterFunc(100*time.Millisecond, w.Net.HealAll)
		check(n3.Client())
	})
}

func TestTheFirstMessageOfAStartedNodeArrives(t *testing.T) {
	afterRestart(t, func(t *testing.T, other *redis.Client) func(*redis.Client) {
		s := Subscribed(t, other.Subscribe(Background, "news"), "news")
		return func(started *redis.Client) {
			if n, err := started.Publish(Background, "news", "first").Result(); n != 1 {
				t.Fatalf("%d receivers, %v", n, err)
			}
			if got := Next(t, s); got != "news first" {
				t.Errorf("got %q", got)
			}
		}
	})
}

func TestTheFirstSubscriberOfAStartedNodeMissesNothing(t *testing.T) {
	afterRestart(t, func(t *testing.T, other *redis.Client) func(*redis.Client) {
		return func(started *redis.Client) {
			s := Subscribed(t, started.Subscribe(Background, "news"), "news")
			if n, err := other.Publish(Background, "news", "first").Result(); n != 1 {
				t.Fatalf("%d receivers, %v", n, err)
			}
			if got := Next(t, s); got != "news first" {
				t.Errorf("got %q", got)
			}
		}
	})
}

func TestAStartedNodeFindsTheScriptsOfItsPeers(t *testing.T) {
	afterRestart(t, func(t *testing.T, other *redis.Client) func(*redis.Client) {
		sha := other.ScriptLoad(Background, "return 7").Val()
		return func(started *redis.Client) {
			if n, err := started.EvalSha(Background, sha, nil).Int(); n != 7 {
				t.Errorf("got %d, %v", n, err)
			}
		}
	})
}

// Spring Session adds its events to those that CONFIG GET returns, so an empty reply would switch off all others.
func TestAStartedNodeKnowsTheKeyspaceEventsOfItsPeers(t *testing.T) {
	const name = "notify-keyspace-events"
	afterRestart(t, func(t *testing.T, other *redis.Client) func(*redis.Client) {
		other.ConfigSet(Background, name, "xE")
		return func(started *redis.Client) {
			if got, err := started.ConfigGet(Background, name).Result(); got[name] != "xE" {
				t.Errorf("got %v, %v", got, err)
			}
		}
	})
}

func TestAStartedNodeWaitsOneDeadlineForAPeerThatIsDown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		_, n2, n3 := w.Three()
		n2.Kill()
		n3.Stop()
		c := n3.Up().Client()
		began := time.Now()
		if err := c.Ping(Background).Err(); err != nil || time.Since(began) > node.DefaultTimeout/10 {
			t.Errorf("PING took %v: %v", time.Since(began), err)
		}
		for range 3 {
			if err := c.Publish(Background, "news", "first").Err(); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(began); took > node.DefaultTimeout*3/2 {
			t.Errorf("the first messages took %v", took)
		}
	})
}
