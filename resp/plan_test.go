package resp

import (
	"fmt"
	"strings"
	"testing"
)

// CONFIG sets the size up to which a collection counts as small, for the clients of this node. Replies are those of
// Redis 7.4.
func TestEncodingsFollowTheConfiguration(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"HSET h a 1 b 2", ":2"}, {"SADD s 1 2", ":2"}, {"SADD t a", ":1"}, {"ZADD z 1 a", ":1"},
		{"OBJECT ENCODING h", `"listpack"`}, {"OBJECT ENCODING s", `"intset"`}, {"OBJECT ENCODING t", `"listpack"`},
		{"OBJECT ENCODING z", `"listpack"`}, {"RPUSH l a b", ":2"}, {"OBJECT ENCODING l", `"listpack"`},
		{"CONFIG SET set-max-listpack-value 0 list-max-ziplist-size 1", "+OK"},
		{"CONFIG GET list-max-listpack-size", `["list-max-listpack-size" "1"]`},
		{"OBJECT ENCODING t", `"hashtable"`}, {"OBJECT ENCODING l", `"quicklist"`}, {"OBJECT ENCODING s", `"intset"`},
		{"CONFIG SET hash-max-ziplist-entries 1 set-max-intset-entries 1 zset-max-listpack-value 0", "+OK"},
		{"CONFIG GET hash-max-listpack-entries", `["hash-max-listpack-entries" "1"]`},
		{"OBJECT ENCODING h", `"hashtable"`}, {"OBJECT ENCODING s", `"hashtable"`}, {"OBJECT ENCODING z", `"skiplist"`},
		{"OBJECT ENCODING none", "nil"},
	})
}

// callers are the ways in which a client can send a command. Each returns the reply to that command alone.
var callers = map[string]func(c *cmdClient, line string) string{
	"pipeline": (*cmdClient).ask,
	"MULTI": func(c *cmdClient, line string) string {
		c.dialogue([]cmdCase{{"MULTI", "+OK"}, {line, "+QUEUED"}})
		reply := c.ask("EXEC")
		return reply[1 : len(reply)-1]
	},
	"EVAL": func(c *cmdClient, line string) string {
		return c.ask("EVAL " + lua("return redis.pcall(unpack(ARGV))") + " 1 {k} " + line)
	},
	"FCALL": func(c *cmdClient, line string) string {
		const library = "#!lua name=l\nredis.register_function('f', function(_, a) return redis.pcall(unpack(a)) end)"
		c.ask("FUNCTION LOAD REPLACE " + lua(library))
		return c.ask("FCALL f 1 {k} " + line)
	},
}

// The expected replies are those of Redis 7.0.15.
func TestCommandsReplyAlikeInPipelinesTransactionsAndScripts(t *testing.T) {
	var cases []cmdCase
	for i := 1; i <= 10; i++ {
		cases = append(cases, cmdCase{fmt.Sprintf("XADD {k}x %d-0 f v", i), fmt.Sprintf(`"%d-0"`, i)})
	}
	cases = append(cases, []cmdCase{
		{"XTRIM {k}x MAXLEN ~ 4", ":6"}, {"XLEN {k}x", ":4"},
		{"XADD {k}x MAXLEN ~ 2 11-0 f v", `"11-0"`}, {"XLEN {k}x", ":3"},
		{"HSET {k}h a 1 b 2", ":2"}, {"OBJECT ENCODING {k}h", `"hashtable"`},
		{"SADD {k}s 1 2", ":2"}, {"OBJECT ENCODING {k}s", `"hashtable"`},
		{"ZADD {k}z 1 a", ":1"}, {"OBJECT ENCODING {k}z", `"skiplist"`},
		{"MSET {k}a 1 {k}b 2", "+OK"}, {"MGET {k}a {k}none {k}b", `["1" nil "2"]`},
		{"MSET {k}a 1 {k}b", "-" + errArity("mset")}, {"MSETNX {k}c 1 {k}d", "-" + errArity("msetnx")},
		{"RENAME {k}a {k}c", "+OK"}, {"EXISTS {k}a {k}b {k}c", ":2"}, {"DEL {k}b {k}c", ":2"},
	}...)
	for name, call := range callers {
		for _, db := range []string{"0", "1"} {
			t.Run(name+"/db"+db, func(t *testing.T) {
				c := cmdConnect(t, scripted())
				c.dialogue([]cmdCase{{"SELECT " + db, "+OK"}, {"CONFIG SET stream-node-max-entries 2 " +
					"set-max-listpack-entries 1 " +
					"hash-max-listpack-entries 1 set-max-intset-entries 1 zset-max-listpack-value 0", "+OK"}})
				for _, x := range cases {
					if got := call(c, x.ask); got != x.want {
						t.Errorf("%s: got %s, want %s", x.ask, got, x.want)
					}
				}
			})
		}
	}
}

func TestStringsGrowUpToProtoMaxBulkLen(t *testing.T) {
	const badOffset = "-ERR bit offset is not an integer or out of range"
	const tooLong = "-ERR string exceeds maximum allowed size (proto-max-bulk-len)"
	cases := []cmdCase{
		{"SETBIT {k}b 8388608 1", badOffset}, {"SETBIT {k}b 8388608 2", badOffset}, {"GETBIT {k}b 8388608", badOffset},
		{"BITFIELD {k}b GET u8 0 SET u8 #1048576 1", badOffset}, {"BITFIELD_RO {k}b GET u1 8388608", badOffset},
		{"BITFIELD {k}b SET u8 0 i8 8388608", "-" + errNotInteger},
		{"SETRANGE {k}b 1048575 ab", tooLong}, {"EXISTS {k}b", ":0"},
		{"SETRANGE {k}b 1048574 a", ":1048575"}, {"APPEND {k}b bc", tooLong}, {"APPEND {k}b b", ":1048576"},
		{"APPEND {k}b c", tooLong}, {"SETBIT {k}b 8388607 1", ":0"}, {"GETBIT {k}b 8388607", ":1"},
		{"BITFIELD {k}b SET i32 0 8388608 GET u8 #1048575", "[:0 :99]"},
		{"HSET {k}h a 1", ":1"},
		{"SETRANGE {k}h 1048576 a", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
	}
	for name, call := range callers {
		t.Run(name, func(t *testing.T) {
			c := cmdConnect(t, scripted())
			c.dialogue([]cmdCase{{"GETBIT b 4294967295", ":0"}, {"CONFIG SET proto-max-bulk-len 1mb", "+OK"}})
			for _, x := range cases {
				if got := call(c, x.ask); got != x.want {
					t.Errorf("%s: got %s, want %s", x.ask, got, x.want)
				}
			}
		})
	}
}

func TestDebugCommandsUseTheSelectedDatabaseAndTheSettings(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	c.dialogue([]cmdCase{
		{"CONFIG SET enable-debug-command yes hash-max-listpack-entries 0", "+OK"}, {"SELECT 1", "+OK"},
		{"DEBUG POPULATE 1", "+OK"}, {"GET key:0", `"value:0"`}, {"HSET h a 1", ":1"},
	})
	if got := c.ask("DEBUG OBJECT h"); !strings.Contains(got, "encoding:hashtable") {
		t.Errorf("DEBUG OBJECT: %s", got)
	}
}
