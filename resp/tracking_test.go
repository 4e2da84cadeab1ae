package resp

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/wire"
)

func written(by int64, keys ...string) (changes []wire.Change) {
	for _, key := range keys {
		changes = append(changes, wire.Change{Key: []byte(key), By: by})
	}
	return changes
}

func (c *cmdClient) pushed(want string) {
	c.t.Helper()
	if got := c.read(); got != want {
		c.t.Errorf("got %s, want %s", got, want)
	}
}

// A client that has read a key gets one invalidation when it changes, after the reply that has the value.
func TestTracking(t *testing.T) {
	s, a, _ := pubsubClients(t)
	a.ask("HELLO 3")
	a.dialogue([]cmdCase{{"CLIENT TRACKING ON", "+OK"}, {"MGET x y", "[nil nil]"}, {"SET z 1", "+OK"}})
	s.Changed(written(0, "z", "x"))
	a.pushed(`>["invalidate" ["x"]]`)
	s.Changed(written(0, "x"))
	a.dialogue([]cmdCase{{"PING", "+PONG"}, {"MULTI", "+OK"}, {"GET x", "+QUEUED"}, {"EXEC", "[nil]"}})
	s.Changed(written(0, "x"))
	a.pushed(`>["invalidate" ["x"]]`)
	if h := s.Usage(); h.TrackedKeys != 1 || h.TrackedItems != 1 || h.Tracking != 1 {
		t.Errorf("%+v", h)
	}
	s.ChangedAll()
	a.pushed(`>["invalidate" nil]`)
	s.ChangedAll() // the client has nothing cached any more
	a.dialogue([]cmdCase{{"PING", "+PONG"}, {"GET y", "nil"}, {"CLIENT TRACKING OFF", "+OK"}})
	s.Changed(written(0, "y"))
	a.dialogue([]cmdCase{{"PING", "+PONG"}})
	if s.Tracks() {
		t.Error("somebody still tracks")
	}
}

func TestTrackingOptions(t *testing.T) {
	s, a, _ := pubsubClients(t)
	a.ask("HELLO 3")
	a.dialogue([]cmdCase{
		{"CLIENT CACHING YES", "-ERR CLIENT CACHING can be called only when the client is in tracking mode with " +
			"OPTIN or OPTOUT mode enabled"},
		{"CLIENT TRACKING ON OPTIN OPTOUT", "-ERR You can't specify both OPTIN mode and OPTOUT mode"},
		{"CLIENT TRACKING ON PREFIX a", "-ERR PREFIX option requires BCAST mode to be enabled"},
		{"CLIENT TRACKING ON REDIRECT 999", "-ERR The client ID you want redirect to does not exist"},
		{"CLIENT TRACKING MAYBE", "-ERR syntax error"},
		{"CLIENT TRACKING ON OPTIN NOLOOP", "+OK"},
		{"CLIENT TRACKINGINFO", `{"flags"=~["on" "optin" "noloop"] "redirect"=:0 "prefixes"=[]}`},
		{"CLIENT CACHING NO", "-ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode."},
		{"GET no", "nil"}, {"CLIENT CACHING YES", "+OK"}, {"GET yes", "nil"}, {"GET again", "nil"},
		{"CLIENT CACHING YES", "+OK"}, {"MULTI", "+OK"}, {"PTTL p", "+QUEUED"}, {"GET q", "+QUEUED"},
		{"EXEC", "[:-2 nil]"}, {"GET r", "nil"},
	})
	s.Changed(written(0, "no", "yes", "again", "p", "q", "r"))
	for _, key := range []string{"yes", "p", "q"} {
		a.pushed(`>["invalidate" ["` + key + `"]]`)
	}
	id := int64(0)
	fmt.Sscanf(a.ask("CLIENT ID"), ":%d", &id)
	a.dialogue([]cmdCase{{"CLIENT CACHING YES", "+OK"}, {"MGET own other", "[nil nil]"}})
	s.Changed(append(written(id, "own"), written(id+1, "other")...))
	a.pushed(`>["invalidate" ["other"]]`)
	a.dialogue([]cmdCase{
		{"CLIENT TRACKING ON BCAST", "-ERR You can't switch BCAST mode on/off before disabling tracking for this " +
			"client, and then re-enabling it with a different mode."},
		{"CLIENT TRACKING OFF", "+OK"},
		{"CLIENT TRACKING ON BCAST PREFIX a PREFIX ab", "-ERR Prefix 'a' overlaps with another provided prefix 'ab'. " +
			"Prefixes for a single client must not overlap."},
		{"CLIENT TRACKING ON BCAST PREFIX a PREFIX b", "+OK"},
		{"CLIENT TRACKING ON BCAST PREFIX bc",
			"-ERR Prefix 'bc' overlaps with an existing prefix 'b'. Prefixes for a single client must not overlap."},
		{"CLIENT TRACKING ON BCAST PREFIX c", "+OK"},
		{"CLIENT TRACKINGINFO", `{"flags"=~["on" "bcast"] "redirect"=:0 "prefixes"=["a" "b" "c"]}`},
	})
	s.Changed(written(0, "a1", "d", "a2", "c1", "a1"))
	a.pushed(`>["invalidate" ["a1" "a2"]]`)
	a.pushed(`>["invalidate" ["c1"]]`)
}

// A RESP2 client redirects its invalidations to another client.
func TestTrackingRedirect(t *testing.T) {
	s, a, b := pubsubClients(t)
	id := strings.TrimPrefix(b.ask("CLIENT ID"), ":")
	b.dialogue([]cmdCase{{"SUBSCRIBE __redis__:invalidate", `["subscribe" "__redis__:invalidate" :1]`}})
	a.dialogue([]cmdCase{
		{"CLIENT GETREDIR", ":-1"}, {"CLIENT TRACKING ON REDIRECT " + id, "+OK"}, {"CLIENT GETREDIR", ":" + id},
		{"GET x", "nil"},
	})
	s.Changed(written(0, "x"))
	b.expect(`["message" "__redis__:invalidate" ["x"]]`)
	a.ask("GET x")
	s.ChangedAll()
	b.expect(`["message" "__redis__:invalidate" nil]`)
	b.dialogue([]cmdCase{{"QUIT", "+OK"}})
	a.ask("HELLO 3")
	a.ask("GET x")
	s.Changed(written(0, "x"))
	a.pushed(`>["tracking-redir-broken" :` + id + `]`)
	if got := a.ask("CLIENT TRACKINGINFO"); !strings.Contains(got, "broken_redirect") {
		t.Error(got)
	}
}

// A RESP2 client needs only one connection if it redirects to itself and then subscribes.
func TestTrackingRedirectsToTheSameConnection(t *testing.T) {
	s, a, _ := pubsubClients(t)
	id := strings.TrimPrefix(a.ask("CLIENT ID"), ":")
	a.dialogue([]cmdCase{{"CLIENT TRACKING ON BCAST REDIRECT " + id, "+OK"}})
	s.Changed(written(0, "early")) // the client could not tell this message from a reply
	a.dialogue([]cmdCase{{"SUBSCRIBE __redis__:invalidate", `["subscribe" "__redis__:invalidate" :1]`}})
	s.Changed(written(0, "x"))
	a.expect(`["message" "__redis__:invalidate" ["x"]]`)
}

// A client whose key is evicted from a full table gets an invalidation, as if the key had changed.
func TestTrackingTableIsBounded(t *testing.T) {
	s, a, b := pubsubClients(t)
	a.ask("HELLO 3")
	a.ask("CLIENT TRACKING ON")
	b.dialogue([]cmdCase{{"CONFIG SET tracking-table-max-keys 3", "+OK"}})
	a.ask("MGET 1 2 3")
	a.conn.Write([]byte("GET 4\r\n"))
	if got := a.read(); got != "nil" {
		t.Fatal(got)
	}
	if got := a.read(); !strings.HasPrefix(got, `>["invalidate"`) {
		t.Error(got)
	}
	b.dialogue([]cmdCase{{"CONFIG SET tracking-table-max-keys 1", "+OK"}})
	a.read()
	a.read()
	if keys, items, _, _ := s.tracking.counts(); keys != 1 || items != 1 {
		t.Errorf("%d keys, %d readers", keys, items)
	}
}

// ownsNoKey is a node that sees no writes.
type ownsNoKey struct{ noRelay }

func (*ownsNoKey) Uncacheable(keys [][]byte) [][]byte { return keys }

func TestNewTrackingOptionsKeepTheReadsOfThePipeline(t *testing.T) {
	_, address := cmdServe(t, newCmdBackend(), func(o *Options) { o.Relay = new(ownsNoKey) })
	c := cmdDial(t, address)
	c.ask("HELLO 3")
	c.ask("CLIENT TRACKING ON")
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"GET k", "+QUEUED"}, {"CLIENT TRACKING ON NOLOOP", "+QUEUED"}, {"EXEC", "[nil +OK]"},
		{"PING", `>["invalidate" ["k"]]`},
	})
}

// Every executor reports its changes in every tick, under the table's lock.
func TestAChangeCostsNothingForClientsThatHaveNotReadTheKey(t *testing.T) {
	var table trackingTable
	for id := range int64(1000) {
		table.set(&Conn{id: id}, new(tracker))
	}
	changes := written(0, "k")
	if allocations := testing.AllocsPerRun(10, func() { table.invalidateChanges(changes) }); allocations > 0 {
		t.Errorf("%v allocations for each tick", allocations)
	}
}
