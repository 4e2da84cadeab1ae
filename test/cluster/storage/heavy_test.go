package storage

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// A heavy hash is renamed and copied, within its slot and across slots, while a node is away and while it catches up.
func TestHeavyCollectionIsRenamedCopiedAndCaughtUp(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c, ctx := n1.Client(), t.Context()
		const fields = 5000
		values := map[string]any{}
		for i := range fields {
			values[fmt.Sprint("field ", i)] = i
		}
		if err := c.HSet(ctx, "{a}1", values).Err(); err != nil {
			t.Fatal(err)
		}
		Do(t, c, "EXPIRE", "{a}1", "10000")
		Do(t, c, "RENAME", "{a}1", "{a}2")
		Do(t, c, "RENAME", "{a}2", "b")
		n3.Kill()
		time.Sleep(3 * time.Second)
		Do(t, c, "COPY", "b", "{b}c")
		Do(t, c, "COPY", "b", "d")
		Do(t, c, "RENAMENX", "d", "e")
		n3.Up()
		Do(t, c, "HSET", "e", "field 7", "changed")
		w.Together(15*time.Second, n1, n2, n3)
		Do(t, c, "CLUSTER", "REPAIR")
		time.Sleep(10 * time.Second)
		n1.Kill()
		time.Sleep(3 * time.Second)
		for _, c := range []*redis.Client{n2.Client(), n3.Client()} {
			for key, want := range map[string]string{"b": "7", "{b}c": "7", "e": "changed"} {
				n, value, ttl := c.HLen(ctx, key).Val(), c.HGet(ctx, key, "field 7").Val(), c.TTL(ctx, key).Val()
				if n != fields || value != want || ttl <= 0 {
					t.Errorf("%s has %d fields, the value %q and the TTL %v", key, n, value, ttl)
				}
			}
			if n := c.Exists(ctx, "{a}1", "{a}2", "d").Val(); n != 0 {
				t.Errorf("%d of the old names exist", n)
			}
		}
	})
}
