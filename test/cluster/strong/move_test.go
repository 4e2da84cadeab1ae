package strong

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// raceMoves has each machine move the same keys out of a database at once, each to a database of its own. Every other
// round is a transaction, which takes the locks itself.
func raceMoves(t *testing.T, from int, machines ...*Machine) {
	t.Helper()
	var movers, destinations []*redis.Client
	for i, m := range machines {
		movers = append(movers, m.Client(Database(from), Patient))
		destinations = append(destinations, m.Client(Database(2+i)))
	}
	for round := range 6 {
		key := fmt.Sprint("k", from, len(machines), round)
		Do(t, movers[0], "SET", key, "v")
		var moved atomic.Int32
		var all sync.WaitGroup
		for i, c := range movers {
			all.Go(func() {
				p := c.Pipeline()
				if round%2 == 1 {
					p = c.TxPipeline()
					p.Move(t.Context(), "missing", 2+i)
					p.Move(t.Context(), "missing", 10)
				}
				reply := p.Move(t.Context(), key, 2+i)
				if _, err := p.Exec(t.Context()); err != nil {
					t.Error(err)
				}
				if reply.Val() {
					moved.Add(1)
				}
			})
		}
		all.Wait()
		copies := int64(0)
		for _, c := range destinations {
			copies += c.Exists(t.Context(), key).Val()
		}
		if moved.Load() != 1 || copies != 1 {
			t.Errorf("round %d: %d clients have moved the key, and it has %d copies", round, moved.Load(), copies)
		}
	}
}

func TestOneClientMovesAKeyOutOfAStrongDatabase(t *testing.T) {
	t.Run("to merging databases", func(t *testing.T) {
		InBubble(t, func(t *testing.T, w *World) {
			leader, followers := w.ThreeWithAStrongDatabase()
			raceMoves(t, 1, append(followers, leader)...)
		})
	})
	t.Run("standalone", func(t *testing.T) {
		InBubble(t, func(t *testing.T, w *World) {
			all := w.ThreeStandalone()
			raceMoves(t, 0, all...)
			all[0].Stop()
			raceMoves(t, 1, all[1:]...)
		})
	})
}
