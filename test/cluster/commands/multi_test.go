package commands

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// The caches of web frameworks send many keys with their TTLs in one transaction.
func TestATransactionOverManyKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		var replies []redis.Cmder
		_, err := nodes[0].TxPipelined(Background, func(p redis.Pipeliner) error {
			for i := range 50 {
				key := fmt.Sprint("k", i)
				replies = append(replies, p.Set(Background, key, i, 0), p.Expire(Background, key, time.Minute),
					p.Get(Background, key))
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		for i := range 50 {
			if got := replies[3*i+2].(*redis.StringCmd).Val(); got != fmt.Sprint(i) {
				t.Errorf("k%d: %s", i, got)
			}
			Want(t, nodes[1], i, "GET", fmt.Sprint("k", i))
			Want(t, nodes[2], 60, "TTL", fmt.Sprint("k", i))
		}
	})
}

// Each transaction appends a letter twice. No other command runs between the two, whichever node it comes from.
func TestTransactionsOnOneKeyDoNotInterleave(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		var all sync.WaitGroup
		const each = 20
		for n, c := range Clients(w.Three()) {
			all.Go(func() {
				letter := string(rune('a' + n))
				for range each {
					_, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
						p.Append(Background, "k", letter)
						p.Set(Background, fmt.Sprint("other", n), letter, 0)
						p.Append(Background, "k", letter)
						return nil
					})
					if err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		got := Do(t, w.All[0].Client(), "GET", "k").(string)
		for rest := got; rest != ""; rest = rest[2:] {
			if rest[0] != rest[1] {
				t.Fatalf("torn: %s", got)
			}
		}
		if len(got) != 3*2*each {
			t.Errorf("%d letters", len(got))
		}
	})
}

// Clients on different nodes increment one number with WATCH, GET, MULTI, SET and EXEC. No acknowledged increment is
// lost, and no client starves.
func TestWatchLosesNoUpdate(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		var all sync.WaitGroup
		const each = 20
		nodes := Clients(w.Three())
		for _, c := range append(nodes, nodes...) {
			all.Go(func() {
				for done := 0; done < each; {
					err := c.Watch(Background, func(tx *redis.Tx) error {
						n, err := tx.Get(Background, "n").Int()
						if err != nil && err != redis.Nil {
							return err
						}
						_, err = tx.TxPipelined(Background, func(p redis.Pipeliner) error {
							p.Set(Background, "n", n+1, 0)
							return nil
						})
						return err
					}, "n")
					switch err {
					case nil:
						done++
					case redis.TxFailedErr:
					default:
						t.Error(err)
						return
					}
				}
			})
		}
		all.Wait()
		Want(t, nodes[0], 6*each, "GET", "n")
	})
}

// Clients move money between two accounts of one slot with WATCH and MULTI, while nodes are killed. A read of both
// accounts sees the same total at any moment, through any node.
func TestTransfersPreserveTotalBalance(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3}
		nodes := Clients(all...)
		Do(t, nodes[0], "MSET", "{bank}a", 100, "{bank}b", 100)
		var wg sync.WaitGroup
		done := make(chan struct{})
		moved, looked := make([]int, len(nodes)), make([]int, len(nodes))
		for i, c := range nodes {
			// WATCH is not fair: of clients that ask in step, the nearest to the coordinator would win every time.
			pause := time.Duration(7+3*i) * time.Millisecond
			wg.Go(func() {
				for {
					select {
					case <-done:
						return
					case <-time.After(pause):
					}
					if move(c, i+1) == nil {
						moved[i]++
					}
					got, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
						p.Get(Background, "{bank}a")
						p.Get(Background, "{bank}b")
						return nil
					})
					if err != nil { // its node is down
						continue
					}
					a, _ := got[0].(*redis.StringCmd).Int()
					b, _ := got[1].(*redis.StringCmd).Int()
					looked[i]++
					if a+b != 200 {
						t.Errorf("%d and %d", a, b)
						return
					}
				}
			})
		}
		for _, victim := range all {
			time.Sleep(time.Second)
			victim.Kill()
			time.Sleep(time.Second)
			victim.Up()
			w.Together(15*time.Second, all...)
		}
		close(done)
		wg.Wait()
		t.Logf("moved %v times, looked %v times", moved, looked)
		for i := range nodes {
			if moved[i] < 100 || looked[i] < 100 {
				t.Errorf("client %d moved %d times and looked %d times", i, moved[i], looked[i])
			}
		}
	})
}

func move(c *redis.Client, amount int) error {
	return c.Watch(Background, func(tx *redis.Tx) error {
		a, err := tx.Get(Background, "{bank}a").Int()
		if err != nil {
			return err
		}
		b, err := tx.Get(Background, "{bank}b").Int()
		if err != nil {
			return err
		}
		_, err = tx.TxPipelined(Background, func(p redis.Pipeliner) error {
			p.Set(Background, "{bank}a", a-amount, 0)
			p.Set(Background, "{bank}b", b+amount, 0)
			return nil
		})
		return err
	}, "{bank}a", "{bank}b")
}
