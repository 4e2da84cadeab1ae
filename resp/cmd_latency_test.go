package resp

import (
	"strings"
	"testing"
	"time"

	"shoal/ring"
)

func TestDurationBuckets(t *testing.T) {
	last := -1
	for micros := int64(0); micros < 1<<20; micros += 1 + micros/64 {
		c := classOf(micros)
		if c < last || c > last+1 || classEnd(c) < micros || c > 0 && classEnd(c-1) >= micros {
			t.Fatalf("%d µs: class %d, which ends at %d", micros, c, classEnd(c))
		}
		last = c
	}
	var x times
	for micros := range int64(1000) {
		x.add(micros, 1)
	}
	if p := x.percentile(50); p < 500 || p > 640 || x.count() != 1000 {
		t.Errorf("median %d of %d", p, x.count())
	}
	x.add(1<<60, 1)
	if x.percentile(100) < 1<<30 {
		t.Error("the longest is lost")
	}
}

func TestLatencySamples(t *testing.T) {
	var l latencyLog
	at := time.Unix(1000, 0)
	l.add(at, "command", 5)
	l.add(at, "command", 9)
	l.add(at.Add(time.Second), "command", 7)
	if worst, samples := l.of("command"); worst != 9 || len(samples) != 2 || samples[0].ms != 9 {
		t.Errorf("%d, %v", worst, samples)
	}
	for i := range 2 * latencySamples {
		l.add(at.Add(time.Duration(i)*time.Second), "command", 1)
	}
	if _, samples := l.of("command"); len(samples) != latencySamples {
		t.Errorf("%d samples", len(samples))
	}
	if n := l.forget(nil); n != 1 || len(l.names()) != 0 {
		t.Errorf("%d forgotten", n)
	}
}

// The expected graph is the one that redis-server 7.0.15 drew for the same samples.
func TestLatencyGraph(t *testing.T) {
	var samples []latencySample
	for _, x := range [][2]int64{{246, 2}, {247, 50}, {248, 20}, {249, 94}, {250, 50}, {252, 10}, {253, 71}} {
		samples = append(samples, latencySample{1797826000 + x[0], x[1]})
	}
	want := strings.Join([]string{
		"command - high 94 ms, low 2 ms (all time high 94 ms)",
		strings.Repeat("-", 80),
		"   #  _",
		" _ |_ |",
		" | || |",
		"_|#||o|",
		"       ",
		"8765421",
		"sssssss", ""}, "\n")
	if got := latencyGraph("command", 94, samples, time.Unix(1797826254, 0)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	one := latencyGraph("command", 9, []latencySample{{1797820000, 7}}, time.Unix(1797826254, 0))
	if !strings.HasSuffix(one, "\n \n \n \n_\n \n1\nh\n") {
		t.Errorf("%q", one)
	}
}

// Commands of a pipeline, and of a transaction, each take as long as the client waits for them.
func TestEveryCallIsTimed(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	c := cmdDial(t, address)
	c.dialogue([]cmdCase{
		{"SET k v", "+OK"}, {"MULTI", "+OK"}, {"GET k", "+QUEUED"}, {"GET k", "+QUEUED"}, {"GET l", "+QUEUED"},
		{"EXEC", `["v" "v" nil]`},
		{"PING", "+PONG"}, {"GET", "-ERR wrong number of arguments for 'get' command"},
		{"EVAL return", "-ERR wrong number of arguments for 'eval' command"},
	})
	got := s.Durations()
	for class, calls := range map[string]uint64{classRead: 3, classWrite: 1, classTransaction: 1, classOther: 2} {
		if got[class] == nil || got[class].Calls != calls || got[class].UpTo[67.108864] != calls {
			t.Errorf("%s: %+v, want %d calls", class, got[class], calls)
		}
	}
	if got[classScript] != nil {
		t.Error("a script that was refused took time")
	}
	if kinds := s.ErrorsByKind(); len(kinds) != 1 || kinds["ERR"] != 2 {
		t.Error(kinds)
	}
}

// Scripts choose the first words of their errors.
func TestErrorPrefixCountsAreBounded(t *testing.T) {
	var e errorCounts
	for i := range 3 * errorKinds {
		e.add("KIND" + strings.Repeat("A", i) + " text")
	}
	e.add("no kind")
	e.add("WRONGTYPE Operation")
	if all := e.all(); len(all) != errorKinds+1 || all["KIND"] != 1 || all["ERR"] != 2*errorKinds+2 {
		t.Errorf("%d kinds, %d others", len(all), all["ERR"])
	}
}

func TestTheSlowLogNamesCalls(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	long := strings.Repeat("x", slowLength+5)
	c.dialogue([]cmdCase{
		{"SLOWLOG LEN", ":0"},
		{"CONFIG SET slowlog-log-slower-than 0", "+OK"},
		{"SET k v", "+OK"}, {"MSET a 1 b " + long, "+OK"}, {"OBJECT ENCODING k", `"embstr"`}, {"ECHO x", `"x"`},
	})
	c.ask("BLPOP list 0.001")
	c.ask("CONFIG SET slowlog-log-slower-than -1")
	got := c.ask("SLOWLOG GET -1")
	for _, want := range []string{
		`["SET" "k" "v"]`, `["MSET" "a" "1" "b" "` + long[:slowLength] + `... (5 more bytes)"]`,
		`["OBJECT" "ENCODING" "k"]`, `["ECHO" "x"]`, `["BLPOP" "list" "0.001"]`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is not in %s", want, got)
		}
	}
	c.dialogue([]cmdCase{
		{"SLOWLOG GET -2", "-ERR count should be greater than or equal to -1"},
		{"CONFIG SET slowlog-max-len 2", "+OK"}, {"CONFIG SET slowlog-log-slower-than 0", "+OK"}, {"ECHO x", `"x"`},
		{"SLOWLOG LEN", ":2"}, {"SLOWLOG RESET", "+OK"}, {"SLOWLOG LEN", ":1"}, // RESET itself
	})
}

func TestIntrospectionCommands(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	c.dialogue([]cmdCase{
		{"LATENCY GRAPH command", "-ERR No samples available for event 'command'"},
		{"CLUSTER LINKS", `[["direction" "to" "node" "` + ring.NodeID(2).Hex() +
			`" "create-time" :1500 "events" "rw" "send-buffer-allocated" :1000 "send-buffer-used" :7] ` +
			`["direction" "from" "node" "` + ring.NodeID(3).Hex() +
			`" "create-time" :2500 "events" "r" "send-buffer-allocated" :0 "send-buffer-used" :0]]`},
		{"MEMORY MALLOC-STATS", `"Stats not supported for the current allocator"`},
		{"ROLE", `["master" :0 []]`}, {"MODULE LIST", "[]"},
		{"ACL WHOAMI", `"default"`}, {"ACL USERS", `["default"]`},
		{"ACL LIST", `["user default on nopass sanitize-payload ~* &* +@all"]`},
		{"ACL GETUSER nobody", "nil"}, {"ACL CAT transaction", `["discard" "exec" "multi" "unwatch" "watch"]`},
		{"ACL CAT nosuch", "-ERR Unknown category 'nosuch'"},
		{"LATENCY LATEST", "[]"}, {"LATENCY HISTORY command", "[]"}, {"LATENCY RESET", ":0"},
		{"LATENCY HISTOGRAM get", "[]"}, {"GET nosuch", "nil"},
	})
	if got := c.ask("LATENCY HISTOGRAM get"); !strings.HasPrefix(got, `["get" ["calls" :1 "histogram_usec" [:`) {
		t.Error(got)
	}
	if got := c.ask("ACL GENPASS 5"); len(got) != len(`"12"`) {
		t.Error(got)
	}
}
