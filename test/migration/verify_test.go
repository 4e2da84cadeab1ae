package migration

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/remote"
)

// differencesOf compares everything, and returns the reasons by key name.
func differencesOf(t *testing.T, o compare.Options) map[string]string {
	t.Helper()
	found := map[string]string{}
	_, err := compare.All(t.Context(), o, func(d compare.Difference) { found[d.Name] = d.Reason })
	must(t, err)
	libraries, err := compare.Libraries(t.Context(), o)
	must(t, err)
	for _, reason := range libraries {
		found["functions"] = reason
	}
	return found
}

func comparisonOf(target *cluster, databases load.Databases, source *instance) compare.Options {
	return compare.Options{
		Options: load.Options{Target: remote.Options{Addr: target.Addr}, Databases: databases},
		Source:  []compare.Shard{{Options: remote.Options{Addr: source.Addr}}}, Deliveries: true, EntriesRead: true,
	}
}

// runScript runs commands that are separated by semicolons on a key, which K stands for. A command that ends with
// "..." has its last arguments repeated 300 times, with # counting up.
func runScript(s *instance, db int, key, script string) {
	for text := range strings.SplitSeq(script, ";") {
		text, repeated, _ := strings.Cut(text, "...")
		for i := range 300 * min(1, len(repeated)) {
			text += strings.ReplaceAll(repeated, "#", fmt.Sprint(i))
		}
		var args []any
		for word := range strings.FieldsSeq(text) {
			if word == "K" {
				word = key
			}
			args = append(args, word)
		}
		if len(args) > 0 {
			s.do(db, args...)
		}
	}
}

func TestVerifyFindsEachKindOfDifference(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	stream := ""
	for i := range 40 {
		stream += fmt.Sprintf("XADD K 1-%d f v;", i+1)
	}
	stream += "XGROUP CREATE K g 0; XREADGROUP GROUP g c COUNT 30 STREAMS K >"
	const hash = "HSET K ... f# v#; HPEXPIREAT K 9000000000000 FIELDS 1 f7"
	cases := []struct{ both, target, reason string }{
		{"SET K v", "DEL K", "the target lacks it"},
		{"", "SET K v", "only the target has it"},
		{"SET K v", "DEL K; SADD K v", `its type is "string" in the source and "set"`},
		{"SET K v PXAT 9000000000000", "PEXPIREAT K 9000000000001", "its deadline"},
		{"SET K v", "SET K w", `its value is "v" in the source and "w"`},
		{"SETRANGE K 131071 v", "APPEND K w", "its value from byte 131072"},
		{"PFADD K ... e#", "PFADD K one more", "its value"},
		{"RPUSH K ... e#", "LSET K 299 x", "element 299"},
		{"RPUSH K a", "RPUSH K b", "its length"},
		{"SADD K ... e#", "SREM K e200; SADD K x", `lacks the member "e200"`},
		{"ZADD K inf top ... #.1 e#", "ZADD K 299.2 e299", `the score of "e299"`},
		{hash, "HSET K f9 x", `the field "f9" is`},
		{hash, "HDEL K f9; HSET K x v9", `lacks the field "f9"`},
		{hash, "HPERSIST K FIELDS 1 f7", `the deadline of the field "f7"`},
		{stream, "XSETID K 2-0", "last-generated-id"},
		{stream, "XGROUP CREATE K other 0", `only the target has the group "other"`},
		{stream, "XGROUP SETID K g 1-35", "last-delivered-id"},
		{stream, "XGROUP CREATECONSUMER K g d", `only the target has the consumer "d"`},
		{stream, "XCLAIM K g c 0 1-29 RETRYCOUNT 5", "pending entry is [1-29 c 1]"},
		{"XADD K 1-1 f v", "DEL K; XADD K 1-1 f w", "different entry"},
	}
	for i, c := range cases {
		runScript(source, 0, fmt.Sprint(i), c.both)
		runScript(target.instance, 3, fmt.Sprint(i), c.both)
	}
	runScript(source, 0, "dense", "PFADD K ... e#; PFDEBUG TODENSE K; PFCOUNT K")
	runScript(target.instance, 3, "dense", "PFADD K ... e#; SET shoal-import:abcdefgh23-0:{1} 1")
	o := comparisonOf(target, load.Databases{0: 3}, source)
	if found := differencesOf(t, o); len(found) > 0 {
		t.Fatalf("equal data has differences: %v", found)
	}

	for i, c := range cases {
		runScript(target.instance, 3, fmt.Sprint(i), c.target)
	}
	source.do(0, "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)")
	found := differencesOf(t, o)
	for i, c := range cases {
		if got := found[fmt.Sprint(i)]; !strings.Contains(got, c.reason) {
			t.Errorf("after %s the difference is %q, want %q", c.target, got, c.reason)
		}
	}
	if len(found) != len(cases)+1 || !strings.Contains(found["functions"], `lacks the function library "lib"`) {
		t.Errorf("differences: %q", found)
	}

	var some []string
	keys := []compare.Key{{DB: 3, Name: "1"}, {DB: 3, Name: "dense"}, {DB: 3, Name: "absent"}}
	must(t, compare.Keys(t.Context(), o, keys, func(d compare.Difference) { some = append(some, d.String()) }))
	if fmt.Sprint(some) != `[key "1" in database 3: only the target has it]` {
		t.Errorf("differences in some keys: %v", some)
	}
}

func TestCompareReportsDeliveryCounts(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	const stream = "XADD K 1-1 f v; XGROUP CREATE K g 0; XREADGROUP GROUP g c STREAMS K >"
	runScript(source, 0, "jobs", stream)
	runScript(target.instance, 0, "jobs", stream+"; XCLAIM K g c 0 1-1 RETRYCOUNT 9")
	requireText(t, runShoal(t, 1, "compare", "redis://"+source.Addr, "--at", target.Addr), "[1-1 c 9]")
}
