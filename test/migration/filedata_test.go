package migration

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// farFuture is a Unix time in ms in the year 2100.
const farFuture = 4102444800000

// runLines runs commands, one per line, whose arguments have no spaces.
func runLines(s *instance, db int, text string) {
	s.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(text)) {
		var args []any
		for word := range strings.FieldsSeq(line) {
			args = append(args, word)
		}
		s.do(db, args...)
	}
}

// repeated returns a format filled with each number from 1 to n.
func repeated(n int, format string) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, format, i+1)
	}
	return text.String()
}

// writeEveryEncoding writes values of every type in each of its encodings, both below and above the size of a piece.
func writeEveryEncoding(s *instance, p program) {
	long := strings.Repeat("abc", 100)
	runLines(s, 0, `
		SET text hello
		SET small-number -7
		SET large-number 12345678901234
		SET compressed `+long+`
		SET expiring v PXAT `+fmt.Sprint(farFuture)+`
		SETBIT bitmap 40000000 1
		PFADD hll a b c
		RPUSH list a 1 -300 70000 `+long+`
		RPUSH large-list`+repeated(2500, " item%d")+`
		SADD intset 1 -70000 5000000000
		SADD set a b c
		SADD large-set`+repeated(2500, " member%d")+`
		ZADD zset 1 a 2.5 b -inf c
		ZADD skiplist 0.1 a 1e300 `+long+`
		ZADD large-zset inf top`+repeated(2500, " %[1]d.1 member%[1]d")+`
		HSET hash a 1 b text
		HSET hashtable a `+long+`
		HSET large-hash`+repeated(2500, " field%[1]d %[1]d")+`
		GEOADD places 13.36 38.11 Palermo
		XGROUP CREATE empty-stream g $ MKSTREAM
		PEXPIREAT large-list `+fmt.Sprint(farFuture+1)+`
		PEXPIREAT hash `+fmt.Sprint(farFuture+2))
	s.do(0, "SET", "", "")
	s.do(0, "RPUSH", "binary\x00\xff\r\n", "\x00", "", strings.Repeat("x", 600_000))
	for key, entries := range map[string]int{"stream": 10, "large-stream": 1200} {
		const fill = "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], i .. '-1', 'f' .. i % 3, i) end"
		s.do(0, "EVAL", fill, 1, key, entries)
		runLines(s, 0, strings.ReplaceAll(`
			XGROUP CREATE KEY workers 0
			XGROUP CREATE KEY idle $
			XREADGROUP GROUP workers alice COUNT 4 STREAMS KEY >
			XREADGROUP GROUP workers bob COUNT 3 STREAMS KEY >
			XGROUP CREATECONSUMER KEY workers carol
			XACK KEY workers 3-1
			XCLAIM KEY workers bob 0 4-1
			XDEL KEY 5-1 9-1
			XTRIM KEY MINID 2`, "KEY", key))
	}
	if p != redis70 {
		for _, key := range []string{"hash", "hashtable"} {
			s.do(0, "HPEXPIREAT", key, farFuture+3, "FIELDS", 1, "a")
		}
		runLines(s, 0, "HPEXPIREAT large-hash "+fmt.Sprint(farFuture+4)+" FIELDS 40"+repeated(40, " field%d0"))
	}
	for db := 1; db < 16; db++ {
		s.do(db, "SET", "db", db)
	}
	s.do(0, "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)")
}

// contentOf describes everything in a database, by key. With times, it includes when consumers were last seen.
func contentOf(s *instance, db int, times bool) map[string]string {
	ctx, c, content := s.t.Context(), s.client(db), map[string]string{}
	for _, key := range c.Keys(ctx, "*").Val() {
		var value any
		switch kind := c.Type(ctx, key).Val(); kind {
		case "string":
			value = s.do(db, "GET", key)
		case "list":
			value = s.do(db, "LRANGE", key, 0, -1)
		case "set":
			value = slices.Sorted(slices.Values(c.SMembers(ctx, key).Val()))
		case "zset":
			value = c.ZRangeWithScores(ctx, key, 0, -1).Val()
		case "hash":
			fields := c.HGetAll(ctx, key).Val()
			names := slices.Sorted(maps.Keys(fields))
			deadlines, _ := c.HPExpireTime(ctx, key, names...).Result() // Redis 7.0 lacks the command
			for i, at := range deadlines {
				if at > 0 {
					fields[names[i]] += fmt.Sprint(" until ", at)
				}
			}
			value = fields
		case "stream":
			value = streamContent(s.do(db, "XINFO", "STREAM", key, "FULL", "COUNT", 0), times)
		default:
			value = kind
		}
		content[key] = fmt.Sprint(value, " expires ", s.do(db, "PEXPIRETIME", key))
	}
	return content
}

// streamContent keeps those fields of XINFO STREAM FULL that all servers have and that do not depend on the encoding.
func streamContent(info any, times bool) (text string) {
	for pair := range slices.Chunk(info.([]any), 2) {
		switch name := pair[0].(string); name {
		case "groups", "consumers":
			for _, inner := range pair[1].([]any) {
				text += "\n" + streamContent(inner, times)
			}
		case "seen-time":
			if times {
				text += fmt.Sprint(pair)
			}
		case "name", "length", "last-generated-id", "max-deleted-entry-id", "entries-added", "entries",
			"last-delivered-id", "pending":
			text += fmt.Sprint(pair)
		}
	}
	return text
}

// requireSameContent compares a database of the source with one of the cluster.
func requireSameContent(t *testing.T, source *instance, from int, c *cluster, to int, times bool) {
	t.Helper()
	want, got := contentOf(source, from, times), contentOf(c.instance, to, times)
	if len(want) == 0 || len(got) != len(want) {
		t.Errorf("database %d has %d keys, want %d", to, len(got), len(want))
	}
	for key, value := range want {
		if got[key] != value {
			at := 0
			for at < min(len(value), len(got[key])) && value[at] == got[key][at] {
				at++
			}
			at = max(0, at-60)
			t.Errorf("key %q in database %d:\n got ...%.200q\nwant ...%.200q", key, to, got[key][at:], value[at:])
		}
	}
}
