package sites

import (
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// The pop of a woken client takes a round trip, during which it cannot be taken back.
func TestClientUnblockCountsOnlyAClientThatGetsNoElement(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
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

// The pop's first attempt takes a round trip, and the job arrives before the client begins to wait.
func TestAClientThatIsStoppedBeforeItWaitsTakesNoElement(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		m := x.Sites["us"][0]
		admin := m.Line()
		for _, stop := range []struct{ command, reply string }{
			{"CLIENT KILL USER worker", "closed"},
			{"ACL SETUSER worker -blpop", "-NOPERM User worker has no permissions to run the 'blpop' command"},
		} {
			admin.Want("ACL SETUSER worker on >secret +@all ~*", "+OK")
			worker := m.Line()
			worker.Want("AUTH worker secret", "+OK")
			worker.Send("BLPOP jobs 0")
			time.Sleep(x.RoundTrip / 4)
			supervisor := m.Line()
			supervisor.Send(stop.command)
			time.Sleep(x.RoundTrip / 4)
			admin.Want("RPUSH jobs a", ":1")
			worker.Expect(time.Second, stop.reply)
			time.Sleep(time.Second)
			admin.Want("LPOP jobs", `$"a"`)
		}
	})
}
