package commands

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// Sixteen writes to one key that come in one pipeline cost what one costs: one round trip between nodes, and as many
// messages. Time is virtual, and only messages take any.
func TestAPipelineOnOneKeyTakesOneRoundTrip(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		var messages atomic.Int64
		w.Net.SetLatency(func(from, to string) time.Duration {
			if from == to {
				return 0
			}
			messages.Add(1)
			return 20 * time.Millisecond
		})
		time.Sleep(2 * time.Second)
		for i, c := range Clients(n1, n2, n3) {
			cost := func(writes int) (took time.Duration, sent int64) {
				took, sent = time.Hour, 1<<30
				for range 10 { // heartbeats and syncs add messages, but not every time
					began, before := time.Now(), messages.Load()
					_, err := c.Pipelined(Background, func(p redis.Pipeliner) error {
						for n := range writes {
							p.Set(Background, "key", n, 0)
						}
						return nil
					})
					if err != nil {
						t.Fatal(err)
					}
					took, sent = min(took, time.Since(began)), min(sent, messages.Load()-before)
					time.Sleep(130 * time.Millisecond)
				}
				return took, sent
			}
			one, oneSent := cost(1)
			all, allSent := cost(16)
			if one < 40*time.Millisecond || oneSent < 2 || all > one+time.Millisecond || allSent > oneSent {
				t.Errorf("at node %d one write takes %v and %d messages, 16 take %v and %d",
					i+1, one, oneSent, all, allSent)
			}
			Want(t, c, "15", "GET", "key")
		}
	})
}
