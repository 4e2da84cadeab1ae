package commands

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/types"
	. "shoal/test/cluster"
)

// One node is of a later version and has a command that the others lack. That costs only this command, and only where
// the others coordinate: every other command of every client is served without an error, also beside it in a pipeline
// and in a transaction.
func TestOneNodeHasACommandThatTheOthersLack(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) {
			if o.Name != "n1" {
				o.Lacks = func(c types.Code) bool { return c == types.Named("append") }
			}
		})
		nodes := Clients(n1, n2, n3)
		served, refused := 0, 0
		for i := range 60 {
			key := fmt.Sprint("key:", i)
			c := nodes[i%len(nodes)]
			Do(t, c, "SET", key, "old")
			Do(t, c, "INCR", key+":n")
			Do(t, c, "HSET", key+":h", "field", i)

			var before, last *redis.Cmd
			var later *redis.Cmd
			queue := func(p redis.Pipeliner) error {
				before, later, last = p.Do(Background, "SET", key, "a"), p.Do(Background, "APPEND", key, "b"),
					p.Do(Background, "GET", key)
				return nil
			}
			if run := nodes[0].Pipelined; i%2 == 0 {
				_, _ = run(Background, queue)
			} else {
				_, _ = nodes[0].TxPipelined(Background, queue)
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
				Want(t, other, value, "GET", key)
				Want(t, other, 1, "GET", key+":n")
				Want(t, other, i, "HGET", key+":h", "field")
			}
		}
		if served < 5 || refused < 5 {
			t.Errorf("APPEND was served %d times and refused %d times", served, refused)
		}
		Want(t, nodes[1], 180, "DBSIZE")
	})
}
