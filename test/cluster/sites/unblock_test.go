package sites

import (
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// inBothModesAndTwoSites runs a test with a merging database 0, and with a strong one.
func inBothModesAndTwoSites(t *testing.T, test func(t *testing.T, x *WAN)) {
	t.Run("merging", func(t *testing.T) { InTwoSites(t, test) })
	t.Run("standalone", func(t *testing.T) { InTwoSites(t, test, Standalone) })
}

// The pop of a woken client takes a round trip, during which it cannot be taken back.
func TestClientUnblockCountsOnlyAClientThatGetsNoElement(t *testing.T) {
	inBothModesAndTwoSites(t, func(t *testing.T, x *WAN) {
		m := x.Sites["us"][0]
		worker, admin := m.Line(), m.Line()
		unblock := "CLIENT UNBLOCK " + strings.TrimPrefix(worker.Ask("CLIENT ID").String(), ":") + " ERROR"

		worker.Send("BLPOP jobs 0")
		time.Sleep(time.Second)
		admin.Want("RPUSH jobs a", ":1")
		time.Sleep(x.RoundTrip / 2)
		admin.Want(unblock, ":0")
		worker.Expect(time.Second, `*[$"jobs" $"a"]`)

		worker.Send("BLPOP jobs 0")
		time.Sleep(time.Second)
		admin.Want(unblock, ":1")
		worker.Expect(time.Second, "-UNBLOCKED client unblocked via CLIENT UNBLOCK")
	})
}

// The pop's first attempt takes a round trip, and the job arrives before the client begins to wait. On the node that
// keeps the key's queue of waiters, the client then has its turn at once.
func TestAClientThatIsStoppedBeforeItWaitsTakesNoElement(t *testing.T) {
	stops := []struct{ command, reply string }{
		{"CLIENT KILL USER worker", "closed"},
		{"ACL SETUSER worker -blpop", "-NOPERM User worker has no permissions to run the 'blpop' command"},
	}
	inBothModesAndTwoSites(t, func(t *testing.T, x *WAN) {
		for _, m := range x.Sites["us"] {
			producer := m.Line()
			for _, stop := range stops {
				worker := loggedInWorker(m)
				worker.Send("BLPOP jobs 0")
				time.Sleep(x.RoundTrip / 4)
				m.Line().Send(stop.command)
				time.Sleep(x.RoundTrip / 3)
				producer.Want("RPUSH jobs a", ":1")
				worker.Expect(time.Second, stop.reply)
				time.Sleep(time.Second)
				producer.Want("LPOP jobs", `$"a"`)
				producer.Want("ACL DELUSER worker", ":1")
			}
		}
	})
}

// The client logs in with a password that the other site has just replaced. Its node learns that during the pop's first
// attempt.
func TestAClientThatIsLoggedOutBeforeItWaitsTakesNoElement(t *testing.T) {
	inBothModesAndTwoSites(t, func(t *testing.T, x *WAN) {
		admin, worker := x.Sites["eu"][0].Line(), x.Sites["us"][0].Line()
		admin.Want("ACL SETUSER worker on >old +@all ~*", "+OK")
		time.Sleep(time.Second)

		admin.Send("ACL SETUSER worker resetpass >new")
		time.Sleep(x.RoundTrip / 4)
		worker.Want("AUTH worker old", "+OK")
		worker.Send("BLPOP jobs 0")
		admin.Expect(time.Second, "+OK")
		time.Sleep(time.Second)
		admin.Want("RPUSH jobs a", ":1")
		worker.Expect(time.Second, "closed")
		admin.Want("LPOP jobs", `$"a"`)
	})
}

// A blocked consumer looks at its stream again when it begins to wait, and every ten seconds. That happens in the home
// site, concurrently with a local DEL, and must not revive the group.
func TestAWaitingConsumerDoesNotUndoTheDeletionOfItsStream(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		worker, admin := x.Sites["us"][0].Line(), x.Sites["us"][1].Line()
		admin.Want("XGROUP CREATE jobs workers 0 MKSTREAM", "+OK")
		worker.Send("XREADGROUP GROUP workers anna BLOCK 0 STREAMS jobs >")
		time.Sleep(x.RoundTrip + x.RoundTrip/4)
		admin.Want("DEL jobs", ":1")
		worker.Expect(time.Second,
			"-NOGROUP No such key 'jobs' or consumer group 'workers' in XREADGROUP with GROUP option")
		time.Sleep(time.Second)
		Everywhere(t, Clients(x.All...), 0, "EXISTS", "jobs")
	})
}
