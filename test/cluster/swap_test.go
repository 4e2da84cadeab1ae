package cluster

import (
	"errors"
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"
)

// Every way to send SET IFEQ increments one number, so a second winner would lose an increment.
func TestCompareAndSwapLosesNoUpdate(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		w.delayMessages()
		want(t, n1.client(), 1, "MSETEX", 2, "n", 0, "other", 0, "NX", "EX", 1000)
		const clients, each = 8, 3
		w.concurrently(clients, func(i int, c *redis.Client) {
			for done := 0; done < each; {
				n, err := c.Get(background, "n").Int()
				check(t, err)
				args := []any{"SET", "n", n + 1, "IFEQ", n, "KEEPTTL"}
				switch i % 4 {
				case 0:
					err = c.Do(background, args...).Err()
				case 1:
					err = c.Eval(background, "return redis.call(unpack(ARGV))", []string{"n"}, args...).Err()
				default:
					p := []func() redis.Pipeliner{c.Pipeline, c.TxPipeline}[i%2]()
					p.Get(background, "n")
					p.Do(background, args...)
					_, err = p.Exec(background)
				}
				if !errors.Is(err, redis.Nil) {
					check(t, err)
					done++
				}
			}
		})
		want(t, n1.client(), 1, "DELEX", "n", "IFEQ", fmt.Sprint(clients*each))
	})
}
