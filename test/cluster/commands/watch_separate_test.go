package commands

import (
	"errors"
	"testing"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

func TestWatchProtectsATransactionWithACommandThatRunsSeparately(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const connections, each = 6, 10
		nodes, ctx := threeClients(w), t.Context()
		Do(t, nodes[0], "SET", "{a}n", 0)
		increment := func(tx *redis.Tx) error {
			n, err := tx.Get(ctx, "{a}n").Int()
			if err != nil {
				return err
			}
			_, err = tx.TxPipelined(ctx, func(p redis.Pipeliner) error {
				p.Set(ctx, "{a}n", n+1, 0)
				p.Do(ctx, "DELIFEQ", "{a}lock", "mine")
				return nil
			})
			return err
		}
		onEachNode(t, nodes, connections, func(c *redis.Client, _ int) error {
			for done := 0; done < each; {
				err := c.Watch(ctx, increment, "{a}n")
				if err == nil {
					done++
				} else if !errors.Is(err, redis.TxFailedErr) {
					return err
				}
			}
			return nil
		})
		Want(t, nodes[0], connections*each, "GET", "{a}n")
	})
}
