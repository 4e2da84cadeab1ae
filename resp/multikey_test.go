package resp

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"shoal/internal/wire"
)

// The replies are those of Redis 7.0.15, without cluster mode. Keys of one slot are one operation.
func TestCommandsOnSeveralKeys(t *testing.T) {
	for name, tags := range map[string][3]string{
		"one slot": {"{k}a", "{k}b", "{k}c"}, "several slots": {"a", "b", "c"},
	} {
		t.Run(name, func(t *testing.T) {
			a, b, c := tags[0], tags[1], tags[2]
			conn := cmdConnect(t, newCmdBackend())
			conn.dialogue([]cmdCase{
				{"RENAME " + a + " " + b, "-ERR no such key"}, {"RENAMENX " + a + " " + b, "-ERR no such key"},
				{"COPY " + a + " " + b, ":0"},
				{"SET " + a + " 1 EX 100", "+OK"}, {"RENAME " + a + " " + b, "+OK"}, {"EXISTS " + a + " " + b, ":1"},
				{"TTL " + b, ":100"},
				{"SET " + a + " 2", "+OK"}, {"RENAMENX " + a + " " + b, ":0"}, {"COPY " + a + " " + b, ":0"},
				{"COPY " + a + " " + b + " REPLACE", ":1"},
				{"MGET " + a + " " + b, `["2" "2"]`},
				{"COPY " + a + " " + c + " DB 16", "-ERR DB index is out of range"},
				{"COPY " + a + " " + c + " FOO", "-ERR syntax error"},
				{"COPY " + a + " " + a, "-ERR source and destination objects are the same"},
				{"RENAMENX " + a + " " + c, ":1"}, {"GET " + c, `"2"`}, {"EXISTS " + a, ":0"},
				{"SET " + a + " ohmytext", "+OK"}, {"SET " + b + " mynewtext", "+OK"},
				{"LCS " + a + " " + b, `"mytext"`}, {"LCS " + a + " " + b + " LEN", ":6"},
				{"SINTER " + a + " " + b, "-WRONGTYPE Operation against a key holding the wrong kind of value"},
				{"DEL " + a + " " + b + " " + c, ":3"},
				{"SADD " + a + " 1 2", ":2"}, {"SADD " + b + " 2 3", ":2"}, {"SINTER " + a + " " + b, `["2"]`},
				{"SDIFF " + a + " " + b + " " + a, "[]"},
				{"SINTERCARD 2 " + a + " " + b, ":1"}, {"SUNION " + c + " " + a, `["1" "2"]`},
				{"DEL " + a + " " + b, ":2"}, {"SET " + c + " 2", "+OK"},
				{"ZADD " + a + " 1 x 2 y", ":2"}, {"SET " + b + " 1 EX 100", "+OK"},
				{"ZUNIONSTORE " + b + " 2 " + a + " " + a, ":2"}, {"TTL " + b, ":-1"},
				{"ZRANGE " + b + " 0 -1 WITHSCORES", `["x" "2" "y" "4"]`},
				{"ZINTERSTORE " + b + " 2 " + a + " nothing{k}", ":0"}, {"EXISTS " + b, ":0"},
				{"SORT " + a + " ALPHA DESC BY " + b + "* GET # GET " + b + "*->f STORE " + c, ":4"},
				{"LRANGE " + c + " 0 -1", `["x" "" "y" ""]`}, {"SET " + c + " 2", "+OK"},
				{"BITOP OR " + b + " " + c + " " + c, ":1"}, {"GET " + b, `"2"`},
				{"BITOP OR " + b + " " + a, "-WRONGTYPE Operation against a key holding the wrong kind of value"},
				{"DEL " + a + " " + b, ":2"},
				{"MULTI", "+OK"}, {"SET " + a + " 5", "+QUEUED"}, {"RENAME " + a + " " + b, "+QUEUED"},
				{"GET " + b, "+QUEUED"}, {"RENAME " + a + " " + c, "+QUEUED"},
				{"EXEC", `[+OK +OK "5" -ERR no such key]`},
			})
		})
	}
	c := cmdConnect(t, newCmdBackend())
	c.dialogue([]cmdCase{
		{"MSETNX {k}a 1 {k}b 2", ":1"}, {"MSETNX {k}c 1 {k}b 2", ":0"}, {"PFMERGE a b", "-" + errCrossSlot},
		{"MSETNX a 1 b", "-ERR wrong number of arguments for 'msetnx' command"},
		{"COMMAND GETKEYS MSETNX a 1 b 2", `["a" "b"]`}, {"COMMAND GETKEYS RENAME a b", `["a" "b"]`},
		{"COMMAND GETKEYS SORT a STORE x BY y STORE b", `["a" "b"]`}, {"COMMAND GETKEYS SORT a", `["a"]`},
		{"COMMAND GETKEYS GEORADIUS a 1 1 1 m STOREDIST b", `["a" "b"]`},
		{"COMMAND GETKEYS ZUNIONSTORE a 2 b c", `["a" "b" "c"]`},
	})
}

// The replies are those of Redis 7.0.15.
func TestMovesAndMSetNX(t *testing.T) {
	const wrongType = "-WRONGTYPE Operation against a key holding the wrong kind of value"
	for _, tag := range []string{"{k}", ""} {
		cases := []cmdCase{
			{"LMOVE @a @b LEFT LEFT", "nil"}, {"LMOVE @a @b UP LEFT", "-ERR syntax error"},
			{"BLMOVE @a @b LEFT UP x", "-ERR syntax error"}, {"BRPOPLPUSH @a @b -1", "-ERR timeout is negative"},
			{"SET @s v", "+OK"}, {"RPOPLPUSH @a @s", "nil"}, {"RPOPLPUSH @s @a", wrongType},
			{"RPUSH @a 1 2 3 4 5", ":5"}, {"EXPIRE @a 100", ":1"}, {"RPOPLPUSH @a @s", wrongType},
			{"LMOVE @a @b LEFT RIGHT", `"1"`}, {"RPOPLPUSH @a @b", `"5"`}, {"BLMOVE @a @b RIGHT RIGHT 0", `"4"`},
			{"BRPOPLPUSH @a @b 0", `"3"`}, {"TTL @a", ":100"}, {"TTL @b", ":-1"},
			{"MULTI", "+OK"}, {"LMOVE @a @b LEFT LEFT", "+QUEUED"}, {"BLMOVE @a @b LEFT LEFT 0", "+QUEUED"},
			{"EXISTS @a", "+QUEUED"}, {"LRANGE @b 0 -1", "+QUEUED"}, {"EXEC", `["2" nil :0 ["2" "3" "5" "1" "4"]]`},

			{"SMOVE @x @s m", ":0"}, {"SMOVE @s @x m", wrongType}, {"SADD @x m n", ":2"},
			{"SMOVE @x @s m", wrongType}, {"SMOVE @x @s absent", wrongType}, {"SMOVE @x @y absent", ":0"},
			{"SADD @y n", ":1"}, {"SMOVE @x @y n", ":1"}, {"SMEMBERS @x", `["m"]`}, {"SMOVE @x @y m", ":1"},
			{"EXISTS @x", ":0"}, {"SMISMEMBER @y m n", "[:1 :1]"}, {"SCARD @y", ":2"},

			{"MSETNX @k 1 @y 2", ":0"}, {"EXISTS @k", ":0"}, {"MSETNX @k 1 @l 2 @k 3", ":1"},
			{"MGET @k @l", `["3" "2"]`}, {"MSETNX @m 1 @n 2 @o", "-ERR wrong number of arguments for 'msetnx' command"},
		}
		b, now := newCmdBackend(), cmdNow
		b.now = func() time.Time { // it has no hybrid clock, and the positions of list items need distinct times
			now = now.Add(time.Millisecond)
			return now
		}
		c := cmdConnect(t, b)
		for _, x := range cases {
			c.dialogue([]cmdCase{{strings.ReplaceAll(x.ask, "@", tag), x.want}})
		}
	}
}

func TestMSetNXWithMoreSlotsThanABatchHolds(t *testing.T) {
	var pairs, keys strings.Builder
	for i := range 3 * batchOps {
		fmt.Fprintf(&pairs, " k%d v", i)
		fmt.Fprintf(&keys, " k%d", i)
	}
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"SET last v", "+OK"}, {"MSETNX" + pairs.String() + " last w", ":0"}, {"EXISTS" + keys.String(), ":0"},
		{"MSETNX" + pairs.String(), ":1"}, {"EXISTS" + keys.String(), fmt.Sprint(":", 3*batchOps)},
	})
}

// A pipeline answers in order, whichever keys its commands have in common.
func TestSeveralKeysInAPipeline(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	go io.WriteString(c.conn,
		"SET {k}a 1\nRENAME {k}a {k}b\nGET {k}a\nGET {k}b\nSET {k}a 2\nRENAME {k}a {k}b\nGET {k}b\n")
	for i, want := range []string{"+OK", "+OK", "nil", `"1"`, "+OK", "+OK", `"2"`} {
		if got := c.read(); got != want {
			t.Errorf("%d: %s, want %s", i, got, want)
		}
	}
}

// Commands on keys of one slot are one operation, which does not delay other commands.
func TestATransactionIsOneOperationPerSlot(t *testing.T) {
	b := newCmdBackend()
	c := cmdConnect(t, b)
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"SET {k}a 1", "+QUEUED"}, {"SET x 1", "+QUEUED"}, {"INCR {k}b", "+QUEUED"},
		{"MGET {k}a {k}b x", "+QUEUED"}, {"DEL {k}a {k}c", "+QUEUED"}, {"GET x", "+QUEUED"},
		{"EXEC", `[+OK +OK :1 ["1" "1" "1"] :1 "1"]`},
	})
	if len(b.seen) != 2 {
		t.Errorf("%d operations for keys of 2 slots", len(b.seen))
	}
}

func TestSortInATransactionReadsPatternsInOtherSlots(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"RPUSH ids 1 2", ":2"}, {"MSET w1 9 w2 5 {u}1 a {u}2 b", "+OK"},
		{"MULTI", "+OK"}, {"SORT ids BY w*", "+QUEUED"}, {"SET w1 0", "+QUEUED"},
		{"SORT_RO ids BY w* GET # GET {u}*", "+QUEUED"}, {"SORT ids BY w* DESC STORE {ids}d", "+QUEUED"},
		{"LRANGE {ids}d 0 -1", "+QUEUED"},
		{"EXEC", `[["2" "1"] +OK ["1" "a" "2" "b"] :2 ["2" "1"]]`},
	})
}

func TestSortWithinOneSlotDoesNotSplitATransaction(t *testing.T) {
	for _, options := range []string{"", "BY nosort GET #", "BY {k}w*", "BY w*{k} GET {k}*->f"} {
		b := newCmdBackend()
		cmdConnect(t, b).dialogue([]cmdCase{
			{"MULTI", "+OK"}, {"RPUSH {k}ids 1", "+QUEUED"}, {"SORT {k}ids STORE {k}d " + options, "+QUEUED"},
			{"EXEC", "[:1 :1]"},
		})
		if len(b.seen) != 1 {
			t.Errorf("%q takes %d operations", options, len(b.seen))
		}
	}
}

// A group is never given an entry twice, so the entries that it took are returned, and the next call reports the error.
func TestDeliveredEntriesAreReturnedWhenAnotherStreamFails(t *testing.T) {
	b := newCmdBackend()
	b.fails["k"] = wire.Result{Status: wire.NoReplicas}
	const read, failed = "XREADGROUP GROUP g c NOACK STREAMS ", "-NOREPLICAS Not enough good replicas to write."
	cmdConnect(t, b).dialogue([]cmdCase{
		{"XGROUP CREATE a g 0 MKSTREAM", "+OK"}, {"XADD a 1 f v", `"1-0"`},
		{read + "a k > >", `[["a" [["1-0" ["f" "v"]]]]]`}, {read + "a k > >", failed}, {read + "a k 0 0", failed},
		{"XADD a 2 f v", `"2-0"`}, {read + "a nosuch > >", `[["a" [["2-0" ["f" "v"]]]]]`},
	})
}
