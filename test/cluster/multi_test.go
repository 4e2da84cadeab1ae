package cluster

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// The caches of web frameworks send many keys with their TTLs in one transaction.
func TestATransactionOverManyKeys(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := clients(w.three())
		var replies []redis.Cmder
		_, err := nodes[0].TxPipelined(background, func(p redis.Pipeliner) error {
			for i := range 50 {
				key := fmt.Sprint("k", i)
				replies = append(replies, p.Set(background, key, i, 0), p.Expire(background, key, time.Minute),
					p.Get(background, key))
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
			want(t, nodes[1], i, "GET", fmt.Sprint("k", i))
			want(t, nodes[2], 60, "TTL", fmt.Sprint("k", i))
		}
	})
}

// Each transaction appends a letter twice. No other command runs between the two, whichever node it comes from.
func TestTransactionsOnOneKeyDoNotInterleave(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		var all sync.WaitGroup
		const each = 20
		for n, c := range clients(w.three()) {
			all.Go(func() {
				letter := string(rune('a' + n))
				for range each {
					_, err := c.TxPipelined(background, func(p redis.Pipeliner) error {
						p.Append(background, "k", letter)
						p.Set(background, fmt.Sprint("other", n), letter, 0)
						p.Append(background, "k", letter)
						return nil
					})
					if err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		got := do(t, w.all[0].client(), "GET", "k").(string)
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
	inBubble(t, func(t *testing.T, w *world) {
		var all sync.WaitGroup
		const each = 20
		nodes := clients(w.three())
		for _, c := range append(nodes, nodes...) {
			all.Go(func() {
				for done := 0; done < each; {
					err := c.Watch(background, func(tx *redis.Tx) error {
						n, err := tx.Get(background, "n").Int()
						if err != nil && err != redis.Nil {
							return err
						}
						_, err = tx.TxPipelined(background, func(p redis.Pipeliner) error {
							p.Set(background, "n", n+1, 0)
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
		want(t, nodes[0], 6*each, "GET", "n")
	})
}

// Clients move money between two accounts of one slot with WATCH and MULTI, while nodes are killed. A read of both
// accounts sees the same total at any moment, through any node.
func TestTransfersPreserveTotalBalance(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		all := []*machine{n1, n2, n3}
		nodes := clients(all...)
		do(t, nodes[0], "MSET", "{bank}a", 100, "{bank}b", 100)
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
					got, err := c.TxPipelined(background, func(p redis.Pipeliner) error {
						p.Get(background, "{bank}a")
						p.Get(background, "{bank}b")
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
			victim.kill()
			time.Sleep(time.Second)
			victim.up()
			w.together(15*time.Second, all...)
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
	return c.Watch(background, func(tx *redis.Tx) error {
		a, err := tx.Get(background, "{bank}a").Int()
		if err != nil {
			return err
		}
		b, err := tx.Get(background, "{bank}b").Int()
		if err != nil {
			return err
		}
		_, err = tx.TxPipelined(background, func(p redis.Pipeliner) error {
			p.Set(background, "{bank}a", a-amount, 0)
			p.Set(background, "{bank}b", b+amount, 0)
			return nil
		})
		return err
	}, "{bank}a", "{bank}b")
}
