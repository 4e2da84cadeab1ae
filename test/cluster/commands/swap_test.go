package commands

import (
	"errors"
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// Every way to send SET IFEQ increments one number, so a second winner would lose an increment.
func TestCompareAndSwapLosesNoUpdate(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		delayMessages(w)
		Want(t, n1.Client(), 1, "MSETEX", 2, "n", 0, "other", 0, "NX", "EX", 1000)
		const clients, each = 8, 3
		concurrently(w, clients, func(i int, c *redis.Client) {
			for done := 0; done < each; {
				n, err := c.Get(Background, "n").Int()
				Check(t, err)
				args := []any{"SET", "n", n + 1, "IFEQ", n, "KEEPTTL"}
				switch i % 4 {
				case 0:
					err = c.Do(Background, args...).Err()
				case 1:
					err = c.Eval(Background, "return redis.call(unpack(ARGV))", []string{"n"}, args...).Err()
				default:
					p := []func() redis.Pipeliner{c.Pipeline, c.TxPipeline}[i%2]()
					p.Get(Background, "n")
					p.Do(Background, args...)
					_, err = p.Exec(Background)
				}
				if !errors.Is(err, redis.Nil) {
					Check(t, err)
					done++
				}
			}
		})
		Want(t, n1.Client(), 1, "DELEX", "n", "IFEQ", fmt.Sprint(clients*each))
	})
}
