package plan

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// commands parses "name key, name key".
func commands(text string) (ops []wire.Op) {
	for command := range strings.SplitSeq(text, ", ") {
		name, key, _ := strings.Cut(command, " ")
		if name == "release" {
			ops = append(ops, wire.Op{Code: types.Release, Key: []byte(key)})
		} else {
			ops = append(ops, op(name, key))
		}
	}
	return ops
}

func TestRoundsOfAPipeline(t *testing.T) {
	for text, want := range map[string]string{
		"set a, set b, get c":                    "[]",
		"rpush a, sadd b, zadd c, xadd d":        "[]",
		"get a, rpush q, set done":               "[]",
		"sadd a, expire a, sadd b, expire b":     "[]",
		"hset j, rpush q":                        "[0 2]",
		"set j, get x, zadd z, xadd s, get y":    "[0 0 2 2 2]",
		"sadd queues, hset j, expire j, rpush q": "[2 0 0 2]",
		"hset j, lrem active, rpush q":           "[0 2 2]",
		"set done, rpush q, set done, llen q":    "[0 2 2 2]",
		"set data, release lock":                 "[0 2]",
		"hset j, eval s":                         "[0 2]",
		"get x, eval s, rpush q":                 "[1 1 2]",
		"hset j, eval s, rpush q":                "[0 1 2]",
		"eval s, eval s":                         "[]",
		"hset j, eval_ro s":                      "[]",
		"hset j1, rpush q, hset j2, rpush q":     "[0 2 0 2]",
	} {
		ops := commands(text)
		var m Merger
		first := map[string]int{}
		for i := range ops {
			if at, found := first[string(ops[i].Key)]; found {
				m.Chain(i, at)
			} else {
				first[string(ops[i].Key)] = i
			}
		}
		if got := fmt.Sprint(m.Rounds(ops)); got != want {
			t.Errorf("%s: rounds %s, want %s", text, got, want)
		}
	}
}

func TestRoundsOfATransaction(t *testing.T) {
	for text, want := range map[string]string{
		"set a, set b":                           "[]",
		"hset {a}j, rpush {a}q":                  "[]",
		"hset {a}j, rpush {a}q, get b":           "[]",
		"sadd queues, hset j, rpush q, expire j": "[2 0 2]",
		"hset {a}j, rpush q, rpush {a}q":         "[1 2]",
		"rpush q, hset {a}j, rpush {a}q":         "[]",
		"hset j, rpush {a}q, vget {a}x, get j":   "[0 2 2]",
		"get j, get j, hset j, rpush q":          "[0 2]",
	} {
		var tx Transaction
		for _, o := range commands(text) {
			tx.Add(o)
		}
		if got := fmt.Sprint(tx.Rounds()); got != want {
			t.Errorf("%s: rounds %s, want %s", text, got, want)
		}
	}
}
