package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/node"
	"shoal/internal/types"

	"github.com/redis/go-redis/v9"
)

// One node is of a later version and has a command that the others lack. That costs only this command, and only where
// the others coordinate: every other command of every client is served without an error, also beside it in a pipeline
// and in a transaction.
func TestOneNodeHasACommandThatTheOthersLack(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) {
			if o.Name != "n1" {
				o.Lacks = func(c types.Code) bool { return c == types.Named("append") }
			}
		})
		nodes := clients(n1, n2, n3)
		served, refused := 0, 0
		for i := range 60 {
			key := fmt.Sprint("key:", i)
			c := nodes[i%len(nodes)]
			do(t, c, "SET", key, "old")
			do(t, c, "INCR", key+":n")
			do(t, c, "HSET", key+":h", "field", i)

			var before, last *redis.Cmd
			var later *redis.Cmd
			queue := func(p redis.Pipeliner) error {
				before, later, last = p.Do(background, "SET", key, "a"), p.Do(background, "APPEND", key, "b"),
					p.Do(background, "GET", key)
				return nil
			}
			if run := nodes[0].Pipelined; i%2 == 0 {
				_, _ = run(background, queue)
			} else {
				_, _ = nodes[0].TxPipelined(background, queue)
			}
			if before.Err() != nil || last.Err() != nil {
				t.Fatalf("%s: SET %v, GET %v", key, before.Err(), last.Err())
			}
			value := "a"
			switch err := later.Err(); {
			case err == nil:
				served++
				value = "ab"
			case strings.Contains(err.Error(), "does not know this command"):
				refused++
			default:
				t.Fatalf("APPEND %s: %v", key, err)
			}
			if last.Val() != value {
				t.Fatalf("%s is %v, want %s", key, last.Val(), value)
			}
			for _, other := range slices.Backward(nodes) {
				want(t, other, value, "GET", key)
				want(t, other, 1, "GET", key+":n")
				want(t, other, i, "HGET", key+":h", "field")
			}
		}
		if served < 5 || refused < 5 {
			t.Errorf("APPEND was served %d times and refused %d times", served, refused)
		}
		want(t, nodes[1], 180, "DBSIZE")
	})
}
