package resp

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// withLargeKeys stores, under names that begin with a prefix, a set and a sorted set of 1,000, a set of 500 of these,
// and small keys.
func withLargeKeys(t *testing.T, prefix string) (ask func(string) string, b *cmdBackend) {
	b = newCmdBackend()
	c := cmdConnect(t, b)
	ask = func(line string) string { return c.ask(strings.ReplaceAll(line, "$", prefix)) }
	for i := range 1000 {
		ask(fmt.Sprintf("SADD $set m%d", i))
		ask(fmt.Sprintf("GEOADD $zset %v 0 m%d", float64(i)/10, i))
		ask(fmt.Sprintf("SADD $half m%d", i/2*2))
	}
	ask("SADD $few m2 none")
	ask("ZADD $scores 1 m3 2 none")
	ask("SET $text x")
	return ask, b
}

func TestALargeKeyIsNotCopiedForACommandThatReadsLittleOfIt(t *testing.T) {
	together, _ := withLargeKeys(t, "{k}")
	apart, b := withLargeKeys(t, "")
	for _, line := range []string{
		"SINTER $few $set", "SINTER $set $none", "SDIFF $few $set", "SINTERCARD 2 $half $set", "SINTER $set $text",
		"SINTERCARD 3 $set $half $few LIMIT 5", "SINTERCARD 2 $set $few LIMIT x", "SINTER $few $zset",
		"ZINTER 2 $zset $scores WEIGHTS 0 2 WITHSCORES", "ZDIFF 2 $scores $set", "ZINTERCARD 2 $zset $half",
		"SINTERSTORE $to $set $few", "SMEMBERS $to", "SDIFFSTORE $to $few $set $to", "SMEMBERS $to",
		"SINTERSTORE $to $set $none", "EXISTS $to", "ZRANGESTORE $to $zset 1 2", "ZRANGE $to 0 -1 WITHSCORES",
		"ZRANGESTORE $to $zset 0 x", "ZCARD $to", "ZINTERSTORE $text 2 $scores $zset AGGREGATE MIN",
		"ZSCORE $text m3", "ZDIFFSTORE $to 2 $zset $half", "ZCARD $to", "ZRANGE $to 0 1",
		"GEOSEARCHSTORE $to $zset FROMMEMBER m7 BYRADIUS 12 km STOREDIST", "ZRANGE $to 0 -1 WITHSCORES",
		"SINTERSTORE $set $set $few", "SMEMBERS $set", "ZRANGESTORE $zset $scores 0 0", "ZRANGE $zset 0 -1",
	} {
		if got, want := apart(line), together(line); got != want {
			t.Errorf("%s over slots is %s, and in one slot %s", line, got, want)
		}
		if slices.ContainsFunc(b.seen, func(op wire.Op) bool {
			return op.Code == types.Fetch && string(op.Key) != "half"
		}) {
			t.Fatalf("%s copies a largest key", line)
		}
	}
}
