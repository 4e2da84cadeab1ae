package resp

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/wire"
)

func TestStrings(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"GET k", "nil"},
		{"SET k v", "+OK"},
		{"GET k", `"v"`},
		{"STRLEN k", ":1"},
		{"STRLEN missing", ":0"},
		{"TYPE k", "+string"},
		{"TYPE missing", "+none"},
		{`SET k "\x00\r\n"`, "+OK"},
		{"GET k", `"\x00\r\n"`},
		{"MSET a 1 b 2 a 3", "+OK"},
		{"MGET a b missing a", `["3" "2" nil "3"]`},
		{"EXISTS a", ":1"},
		{"EXISTS a a b missing", ":3"},
		{"TOUCH a a", ":2"},
		{"DEL a a", ":1"},
		{"UNLINK b missing", ":1"},
		{"DBSIZE", ":1"},
		{"FLUSHALL ASYNC", "+OK"},
		{"FLUSHDB", "+OK"},
		{"DBSIZE", ":0"},
		{"FLUSHALL now", "-ERR syntax error"},
		{"FLUSHDB SYNC ASYNC", "-ERR syntax error"},
		{"MSET a 1 b", "-ERR wrong number of arguments for 'mset' command"},
		{"MSET a", "-ERR wrong number of arguments for 'mset' command"},
		{"GET", "-ERR wrong number of arguments for 'get' command"},
		{"MGET", "-ERR wrong number of arguments for 'mget' command"},
	})
}

// Package types tests the commands themselves. These tests check that commands reach the backend, and that their
// replies and errors reach the client.
func TestDataCommandsAreForwarded(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"SET k v EX 10", "+OK"}, {"PTTL k", ":10000"},
		{"set k w XX GET", `"v"`},
		{"SET missing w XX", "nil"},
		{"SET k v EX", "-ERR syntax error"},
		{"EXPIRE k 1 GT LT", "-ERR GT and LT options at the same time are not compatible"},
		{`VSET siblings "" v EX 0`, "-ERR invalid expire time in 'vset' command"},
		{"SIBLINGS k", ":1"},
		{"VDEL siblings ctx", "-ERR the context is corrupt, or belongs to another key or cluster"},
		{"VSET k ctx", "-ERR wrong number of arguments for 'vset' command"},
	})
}

func TestReadOnlyAsksOneOwner(t *testing.T) {
	b := newCmdBackend()
	c := cmdConnect(t, b)
	c.dialogue([]cmdCase{
		{"GET a", "nil"}, {"READONLY", "+OK"}, {"GET a", "nil"}, {"TTL a", ":-2"}, {"MGET a", "[nil]"},
		{"READWRITE", "+OK"}, {"GET a", "nil"},
	})
	var got []bool
	for _, op := range b.seen {
		got = append(got, op.ReadOne)
	}
	if want := "[false true true true false]"; fmt.Sprint(got) != want {
		t.Errorf("ReadOne is %v, want %s", got, want)
	}
}

// One failing key fails the command with its error; an uncertain write takes precedence over a refused one.
func TestFailures(t *testing.T) {
	b := newCmdBackend()
	b.fails["none"] = wire.Result{Status: wire.NoReplicas}
	b.fails["half"] = wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: 2}
	b.fails["flush"] = wire.Result{Status: wire.NoReplicas}
	b.fails["dbsize"] = wire.Result{Status: wire.ClusterDown}
	const none = "-NOREPLICAS Not enough good replicas to write."
	const half = "-UNCERTAIN write reached 1 of 2 replicas; it may or may not be applied"
	cmdConnect(t, b).dialogue([]cmdCase{
		{"GET none", none}, {"SET none v", none}, {"TTL none", none}, {"TYPE none", none}, {"VGET none", none},
		{"VSET none c v", none}, {"EXISTS ok none", none}, {"MGET ok none ok", none}, {"DEL ok none", none},
		{"SET half v", half}, {"MSET none 1 half 2", half}, {"MSET half 1 none 2", half},
		{"FLUSHALL", none}, {"DBSIZE", "-CLUSTERDOWN The cluster is down"},
	})
}

func TestManyKeys(t *testing.T) {
	const few = 16
	var keys []string
	for i := range 3 * few {
		keys = append(keys, fmt.Sprintf("k%d", i%(few+3)))
	}
	c := cmdConnect(t, newCmdBackend())
	c.dialogue([]cmdCase{
		{"MSET " + strings.Join(keys, " x ") + " x", "+OK"},
		{"DBSIZE", fmt.Sprintf(":%d", few+3)},
		{"EXISTS " + strings.Join(keys, " "), fmt.Sprintf(":%d", 3*few)},
		{"MGET " + strings.Join(keys, " "), "[" + strings.TrimSpace(strings.Repeat(`"x" `, 3*few)) + "]"},
		{"DEL " + strings.Join(keys, " "), fmt.Sprintf(":%d", few+3)},
	})
}
