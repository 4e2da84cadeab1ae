package sites

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// In these tests the worker is in another site than the keys, so each of its commands is in flight for a round trip.

// stops are the ways to keep the worker from taking further jobs.
var stops = []string{"CLIENT KILL USER worker", "ACL DELUSER worker", "ACL SETUSER worker resetkeys"}

// loggedInWorker returns a new connection of the user worker, who may do everything.
func loggedInWorker(m *Machine) Line {
	worker := m.Line()
	worker.Want("ACL SETUSER worker on >secret +@all ~*", "+OK")
	worker.Want("AUTH worker secret", "+OK")
	return worker
}

func TestNoCommandOfAKilledClientTakesEffectAfterTheReplyToKill(t *testing.T) {
	inBothModesAndTwoSites(t, func(t *testing.T, x *WAN) {
		producer, supervisor := x.Sites["eu"][0].Line(), x.Sites["us"][0].Line()
		worker := loggedInWorker(x.Sites["us"][0])
		worker.Send("BLPOP jobs 0")
		time.Sleep(x.RoundTrip / 8)
		supervisor.Want("CLIENT KILL USER worker", ":1")
		producer.Want("RPUSH jobs a", ":1")
		worker.Expect(time.Second, "closed")
		producer.Want("LPOP jobs", `$"a"`)
	})
}

func TestAKilledClientGetsTheReplyOfItsPopInFlight(t *testing.T) {
	inBothModesAndTwoSites(t, func(t *testing.T, x *WAN) {
		supervisor := x.Sites["us"][0].Line()
		for _, stop := range []string{"CLIENT KILL USER worker", "ACL DELUSER worker"} {
			worker := loggedInWorker(x.Sites["us"][0])
			worker.Send("BLPOP jobs 0")
			time.Sleep(time.Second)
			supervisor.Want("RPUSH jobs a", ":1")
			time.Sleep(x.RoundTrip / 2)
			supervisor.Want(stop, ":1")
			worker.Expect(time.Second, `*[$"jobs" $"a"]`)
			worker.Expect(time.Second, "closed")
		}
	})
}

func TestAKilledClientIsClosedAlthoughItsCommandHangs(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		supervisor, worker := x.Sites["us"][0].Line(), loggedInWorker(x.Sites["us"][0])
		x.CutOff("eu")
		worker.Send("LPOP jobs")
		time.Sleep(time.Millisecond)
		supervisor.Send("CLIENT KILL USER worker")
		supervisor.Expect(510*time.Millisecond, ":1")
		worker.Expect(time.Millisecond, "closed")
	})
}

// The script is in flight when its client is stopped. Each of the pops reaches the backend in a different way.
func TestAStoppedClientDoesNotRunTheRestOfItsPipeline(t *testing.T) {
	pops := []string{
		"BLPOP jobs 0", "LPOP jobs", "MULTI;LPOP jobs;EXEC", "PING;LPOP jobs",
		"DEL jobs" + strings.Repeat(" other", 2000),
	}
	InTwoSites(t, func(t *testing.T, x *WAN) {
		supervisor := x.Sites["us"][0].Line()
		supervisor.Want("RPUSH jobs a", ":1")
		for _, stop := range stops {
			for _, pop := range pops {
				worker := loggedInWorker(x.Sites["us"][0])
				pipeline := [][]string{{"EVAL", "return redis.call('LSET', KEYS[1], 0, 'a')", "1", "jobs"}}
				for command := range strings.SplitSeq(pop, ";") {
					pipeline = append(pipeline, strings.Fields(command))
				}
				if err := worker.Client.Send(pipeline); err != nil {
					t.Fatal(err)
				}
				time.Sleep(x.RoundTrip / 4)
				supervisor.Ask(stop)
				worker.Expect(time.Second, "+OK")
				time.Sleep(time.Second)
				if left := supervisor.Ask("LLEN jobs").String(); left != ":1" {
					t.Fatalf("after %s, the worker has run %.30s", stop, pop)
				}
			}
		}
	})
}

// In a strong database, the first two pops are in flight together. The blocking pop ends their batch.
func TestAStoppedClientGetsTheRepliesOfItsBatchAndStartsNoOther(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		supervisor := x.Sites["us"][0].Line()
		supervisor.Want("RPUSH jobs c", ":1")
		for _, stop := range stops {
			supervisor.Want("LPUSH jobs b a", ":3")
			worker := loggedInWorker(x.Sites["us"][0])
			pipeline := [][]string{{"LPOP", "jobs"}, {"LPOP", "jobs"}, {"BLPOP", "jobs", "0"}}
			if err := worker.Client.Send(pipeline); err != nil {
				t.Fatal(err)
			}
			time.Sleep(x.RoundTrip / 4)
			supervisor.Ask(stop)
			worker.Expect(time.Second, `$"a"`)
			worker.Expect(time.Second, `$"b"`)
			time.Sleep(time.Second)
			supervisor.Want("LRANGE jobs 0 -1", `*[$"c"]`)
		}
	}, Standalone)
}

// The script of a user who may do everything is planned without any check of the commands that it calls.
func TestAScriptThatWaitsInAPipelineGetsItsUsersNewRules(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		supervisor, worker := x.Sites["us"][0].Line(), loggedInWorker(x.Sites["us"][0])
		supervisor.Want("ACL SETUSER worker allchannels", "+OK")
		supervisor.Want("RPUSH jobs a b", ":2")
		pipeline := [][]string{{"LPOP", "jobs"}, {"EVAL", "return redis.call('LPOP', KEYS[1])", "1", "jobs"}, {"PING"}}
		if err := worker.Client.Send(pipeline); err != nil {
			t.Fatal(err)
		}
		time.Sleep(x.RoundTrip / 4)
		supervisor.Want("ACL SETUSER worker -lpop", "+OK")
		worker.Expect(time.Second, `$"a"`)
		if reply := worker.Next(time.Second); !strings.Contains(reply, "no permissions to run the 'lpop' command") {
			t.Fatalf("the script returns %s", reply)
		}
		worker.Expect(time.Second, "+PONG")
	})
}

// The other node answers only after the worker's grace period, which is longer than the deadline of an operation.
func TestClientKillCountsABusyClientOfAnotherNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Standalone, func(o *node.Options) { o.Timeout = 200 * time.Millisecond })
		w.AwaitReadiness(n1, n2, n3)
		supervisor, worker := n1.Line(), loggedInWorker(n2)
		worker.Want("CONFIG SET enable-debug-command yes", "+OK")
		worker.Send("DEBUG SLEEP 2")
		time.Sleep(time.Millisecond)
		supervisor.Want("CLIENT KILL USER worker", ":1")
		worker.Expect(time.Millisecond, "closed")
	})
}
