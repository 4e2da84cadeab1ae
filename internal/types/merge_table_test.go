package types

import (
	"os"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// merges has the cases of the table in docs/merging.md, by row. Both sides of the network partition have seen the
// initial commands, and the right side writes slightly later.
var merges = map[string]struct {
	before, left, right string
	look, want          string
	given               string // commands for each side
	later               int64  // ms to wait before reading
}{
	"any key: DEL and a write": {
		before: "hset k a 1 b 1", left: "del k", right: "hset k c 2",
		look: "hgetall k", want: "[c:2]",
	},
	"any key: EXPIRE and a removal": {
		before: "set k v", left: "expire k 100", right: "del k",
		look: "exists k", want: "0",
	},
	"any key: EXPIRE and a write": {
		before: "hset k a 1", left: "expire k 100", right: "hset k b 2",
		look: "hgetall k", want: "[]", later: 200_000,
	},
	"any key: values of two types": {
		left: "set k v", right: "hset k a 1",
		look: "type k", want: "hash",
	},
	"strings: SET and SET, APPEND, SETBIT ...": {
		before: "set k a", left: "append k x", right: "set k b",
		look: "siblings k", want: "2",
	},
	"strings: SET IFEQ and a plain SET": {
		before: "set k a", left: "set k b ifeq a", right: "set k c",
		look: "get k", want: `"c"`,
	},
	"strings: DELEX IFEQ and a plain SET": {
		before: "set k a", left: "set k b", right: "delex k ifeq a",
		look: "get k", want: `"b"`,
	},
	"strings: INCR and INCR": {
		before: "set k 1", left: "incr k", right: "incr k",
		look: "get k", want: `"3"`,
	},
	"strings: PFADD and PFADD": {
		left: "pfadd k a b", right: "pfadd k b c",
		look: "pfcount k", want: "3",
	},
	"hashes: HSET of two fields": {
		before: "hset k a 1", left: "hset k b 2", right: "hset k c 3",
		look: "hlen k", want: "3",
	},
	"hashes: HSET and HSET of one field": {
		left: "hset k a 1", right: "hset k a 2",
		look: "hget k a", want: `"2"`,
	},
	"hashes: HINCRBY and HINCRBY of one field": {
		before: "hset k a 1", left: "hincrby k a 1", right: "hincrby k a 1",
		look: "hget k a", want: `"3"`,
	},
	"hashes: HSET and HDEL of one field": {
		before: "hset k a 1", left: "hset k a 2", right: "hdel k a",
		look: "hget k a", want: `"2"`,
	},
	"hashes: HEXPIRE and HSET of one field": {
		before: "hset k a 1", left: "hset k a 2", right: "hexpire k 100 fields 1 a",
		look: "hget k a", want: `"2"`, later: 200_000,
	},
	"hashes: HEXPIRE or HPERSIST, and HDEL": {
		before: "hsetex k ex 100 fields 1 a 1", left: "hdel k a; hset k b 1", right: "hpersist k fields 1 a",
		look: "hgetall k", want: "[b:1]",
	},
	"hashes: HEXPIRE and HEXPIRE or HPERSIST": {
		before: "hsetex k ex 100 fields 1 a 1", left: "hpersist k fields 1 a",
		right: "hexpireat k 1700000050 fields 1 a",
		look:  "hexpiretime k fields 1 a", want: "[1700000050]",
	},
	"hashes: HEXPIRE and HINCRBY": {
		before: "hset k a 1", left: "hexpireat k 1700000050 fields 1 a", right: "hincrby k a 1",
		look: "hexpiretime k fields 1 a", want: "[1700000050]",
	},
	"sets: SADD and SREM of one member": {
		before: "sadd k b", left: "sadd k a", right: "srem k a",
		look: "sismember k a", want: "1",
	},
	"sets: SPOP and SPOP": {
		before: "sadd k a", left: "spop k", right: "spop k",
		look: "exists k", want: "0", given: `"a"`,
	},
	"sets: SMOVE in opposite directions": {
		before: "sadd k a", left: "smove k {k}2 a", right: "smove k {k}2 a; smove {k}2 k a",
		look: "sunion k {k}2", want: "[a]", given: "1",
	},
	"sorted sets: ZADD and ZADD of one member": {
		before: "zadd k 1 a", left: "zadd k 3 a", right: "zadd k 2 a",
		look: "zscore k a", want: "2",
	},
	"sorted sets: ZINCRBY and ZINCRBY of one member": {
		before: "zadd k 1 a", left: "zincrby k 2 a", right: "zincrby k 3 a",
		look: "zscore k a", want: "6",
	},
	"sorted sets: ZADD and ZREM of one member": {
		before: "zadd k 1 a", left: "zadd k 2 a", right: "zrem k a",
		look: "zscore k a", want: "2",
	},
	"sorted sets: ZPOPMIN and ZPOPMIN": {
		before: "zadd k 1 a 2 b", left: "zpopmin k", right: "zpopmin k",
		look: "zrange k 0 -1", want: "[b]", given: "[a 1]",
	},
	"lists: pushes": {
		before: "rpush k a", left: "rpush k b c", right: "rpush k d e",
		look: "lrange k 0 -1", want: "[a b c d e]",
	},
	"lists: LPOP and LPOP": {
		before: "rpush k a b", left: "lpop k", right: "lpop k",
		look: "lrange k 0 -1", want: "[b]", given: `"a"`,
	},
	"lists: LSET and a removal of one item": {
		before: "rpush k a b", left: "lset k 0 x", right: "lpop k",
		look: "lrange k 0 -1", want: "[x b]",
	},
	"streams: XADD and XADD": {
		left: "xadd k 2-1 f a", right: "xadd k 2-1 f b; xadd k 3-1 f c",
		look: "xlen k", want: "3",
	},
	"streams: XREADGROUP and XADD": {
		before: "xgroup|create k g $ mkstream", left: "xadd k 9-1 f a; " + readNew, right: "xadd k 3-1 f b",
		look: readNew, want: "[k:[[3-1 [f b]]]]",
	},
	"streams: XREADGROUP and XREADGROUP": {
		before: "xadd k 1-1 f a; xgroup|create k g 0", left: readNew, right: strings.Replace(readNew, " x ", " y ", 1),
		look: "xpending k g", want: "[1 1-1 1-1 [[y 1]]]", given: "[k:[[1-1 [f a]]]]",
	},
	"streams: XACK and XCLAIM, or XREADGROUP, of one entry": {
		before: "xadd k 1-1 f a; xgroup|create k g 0; " + readNew, left: "xack k g 1-1", right: "xclaim k g y 0 1-1",
		look: "xpending k g", want: "[1 1-1 1-1 [[y 1]]]",
	},
	"streams: XACKDEL and XACKDEL of one entry": {
		before: "xadd k 1-1 f a; xgroup|create k g 0; " + readNew, left: "xackdel k g ids 1 1-1",
		right: "xackdel k g ids 1 1-1",
		look:  "xlen k", want: "0", given: "[1]",
	},
	"streams: XACKDEL with ACKED, by two groups": {
		before: "xadd k 1-1 f a; xgroup|create k g 0; xgroup|create k h 0; " + readNew +
			"; xreadgroup group h x streams k >",
		left: "xackdel k g acked ids 1 1-1", right: "xackdel k h acked ids 1 1-1",
		look: "xtrim k maxlen 0 acked", want: "1", given: "[2]",
	},
	"streams: XACKDEL or DELREF, and XCLAIM or XREADGROUP": {
		before: "xadd k 1-1 f a; xgroup|create k g 0", left: "xdelex k delref ids 1 1-1", right: readNew,
		look: "xautoclaim k g y 0 0", want: "[0-0 [] [1-1]]",
	},
	"streams: ACKED and XADD": {
		before: "xgroup|create k g $ mkstream", left: "xadd k 9-1 f a; " + readNew + "; xack k g 9-1",
		right: "xadd k 3-1 f b",
		look:  "xtrim k maxlen 0 acked; xrange k - +", want: "[[3-1 [f b]]]",
	},
	"streams: ACKED and XGROUP CREATE or SETID": {
		before: "xadd k 1-1 f a", left: "xdelex k acked ids 1 1-1", right: "xgroup|create k g 0",
		look: "xlen k", want: "0",
	},
	"streams: XGROUP DESTROY and XREADGROUP": {
		before: "xadd k 1-1 f a; xgroup|create k g 0", left: "xgroup|destroy k g", right: readNew,
		look: "xpending k g", want: "[1 1-1 1-1 [[x 1]]]",
	},
	"streams: DEL and XREADGROUP": {
		before: "xadd k 0-* f a; xgroup|create k g 0", left: "del k", right: readNew,
		look: "xinfo|groups k", want: "[[name:g consumers:1 pending:1 last-delivered-id:0-1 entries-read:1 lag:0]]",
	},
	"streams: XGROUP SETID and XREADGROUP": {
		before: "xadd k 1-1 f a; xgroup|create k g 0; " + readNew, left: "xgroup|setid k g 0",
		right: "xadd k 3-1 f b; " + readNew,
		look:  readNew, want: "[k:[[1-1 [f a]] [3-1 [f b]]]]",
	},
}

// rowsOfTheTable returns the first column of the table of merge rules in docs/merging.md.
func rowsOfTheTable(t *testing.T) (rows []string) {
	text, err := os.ReadFile("../../docs/merging.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "## Merge rules")
	_, table, _ = strings.Cut(table, "|---|---|---|\n")
	kind := ""
	for line := range strings.Lines(table) {
		columns := strings.Split(line, "|")
		if len(columns) != 5 {
			break
		}
		if of := strings.TrimSpace(columns[1]); of != "" {
			kind = of
		}
		rows = append(rows, kind+": "+strings.TrimSpace(columns[2]))
	}
	return rows
}

func TestEachRowOfTheTable(t *testing.T) {
	rows := rowsOfTheTable(t)
	if len(rows) != len(merges) {
		t.Errorf("the table has %d rows, and %d are tried", len(rows), len(merges))
	}
	for _, name := range rows {
		x, ok := merges[name]
		if !ok {
			t.Errorf("nothing tries %q", name)
			continue
		}
		t.Run(name, func(t *testing.T) {
			a, b := sides(t)
			if x.before != "" {
				a.say(x.before)
			}
			meet("k", a, b)
			meet("{k}2", a, b)
			b.now++
			left := a.say(x.left)
			b.now++
			right := b.say(x.right)
			if x.given != "" && (left != x.given || right != x.given) {
				t.Errorf("the sides are given %s and %s", left, right)
			}
			meet("k", a, b)
			meet("{k}2", a, b)
			b.now += x.later
			a.now = b.now
			if !causal.Same(a.rows["k"], b.rows["k"]) {
				t.Error("the sides differ")
			}
			look := func(s *store) string {
				got := s.say(x.look)
				if strings.HasPrefix(got, "*") {
					got, _ = showTree([]byte(got))
				}
				return got
			}
			if left, right := look(a), look(b); left != x.want || right != x.want {
				t.Errorf("%s and %s instead of %s", left, right, x.want)
			}
		})
	}
}
