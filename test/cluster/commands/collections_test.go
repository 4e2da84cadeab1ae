package commands

import (
	"bytes"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// A shopping cart is a hash of amounts and a set of vouchers. Both sides of a network partition change it, and no
// addition is lost.
func TestCartMergesAfterNetworkPartition(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.W, o.R = 1, 3 })
		here, there := n1.Client(), n2.Client()
		Do(t, here, "HSET", "{u7}:cart", "milk", "1", "bread", "2", "tea", "1")
		Do(t, here, "SADD", "{u7}:vouchers", "spring")
		time.Sleep(3 * time.Second)
		w.Net.Isolate(n1.IP)
		time.Sleep(3 * time.Second)

		few := n1.Client(func(o *redis.Options) { o.Dialer = w.Dialer(n1.IP) })
		Do(t, few, "HSET", "{u7}:cart", "beer", "6")
		Do(t, few, "HDEL", "{u7}:cart", "tea", "milk")
		Do(t, few, "SADD", "{u7}:vouchers", "friend")
		Do(t, there, "HSET", "{u7}:cart", "milk", "3")
		Do(t, there, "HDEL", "{u7}:cart", "bread")
		Do(t, there, "SREM", "{u7}:vouchers", "spring")

		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		for _, c := range Clients(n1, n2, n3) {
			cart := c.HGetAll(t.Context(), "{u7}:cart").Val()
			if len(cart) != 2 || cart["milk"] != "3" || cart["beer"] != "6" {
				t.Errorf("the cart is %v", cart)
			}
			if got := c.SMembers(t.Context(), "{u7}:vouchers").Val(); !slices.Equal(got, []string{"friend"}) {
				t.Errorf("the vouchers are %v", got)
			}
		}
	})
}

// A leaderboard and a queue have thousands of elements, enough to be replicated as deltas. Both sides of a network
// partition change them, and one node crashes and restarts. In the end every node has every write.
func TestLargeCollectionsSurviveNetworkPartitionAndCrash(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.W, o.R = 1, 3 })
		here, there := n1.Client(), n2.Client()
		const many = 2000
		pipe := here.Pipeline()
		for i := range many {
			pipe.ZAdd(t.Context(), "board", redis.Z{Score: float64(i), Member: fmt.Sprint("player ", i)})
			pipe.RPush(t.Context(), "queue", i)
		}
		if _, err := pipe.Exec(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		w.Net.Isolate(n1.IP)
		time.Sleep(3 * time.Second)

		few := n1.Client(func(o *redis.Options) { o.Dialer = w.Dialer(n1.IP) })
		for _, c := range []*redis.Client{few, there} {
			for i := range 50 {
				Do(t, c, "ZINCRBY", "board", "10", fmt.Sprint("player ", i))
			}
		}
		Do(t, few, "ZREM", "board", "player 1999")
		Do(t, there, "RPUSH", "queue", "late")
		w.Net.HealAll()
		w.Together(30*time.Second, n1, n2, n3)

		n3.Kill()
		for i := range 300 {
			Do(t, there, "ZADD", "board", "-1", fmt.Sprint("new ", i))
			Do(t, there, "LPOP", "queue")
		}
		n3.Up()
		w.Together(30*time.Second, n1, n2, n3)
		for _, c := range Clients(n1, n2, n3) {
			if n := c.ZCard(t.Context(), "board").Val(); n != many-1+300 {
				t.Errorf("%d players", n)
			}
			if score := c.ZScore(t.Context(), "board", "player 7").Val(); score != 27 {
				t.Errorf("player 7 has %v points", score)
			}
			if rank := c.ZRank(t.Context(), "board", "player 100").Val(); rank != 300+100 {
				t.Errorf("player 100 is at rank %d", rank)
			}
			list := c.LRange(t.Context(), "queue", 0, -1).Val()
			if len(list) != many+1-300 || list[0] != "300" || list[len(list)-1] != "late" {
				t.Errorf("%d jobs, from %q to %q", len(list), list[0], list[len(list)-1])
			}
		}
	})
}

// On every owner, DEL, EXPIRE and the like cost as little for tens of thousands of elements as for a few. Allocations
// prove it, because listing the elements would take megabytes.
func TestDeleteCostIsIndependentOfSize(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client()
		const many = 30_000
		pipe := c.Pipeline()
		for i := range many {
			pipe.HSet(t.Context(), "hash", fmt.Sprint("field ", i), "value")
		}
		if _, err := pipe.Exec(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		for _, command := range [][]any{
			{"HLEN", "hash"}, {"HSET", "hash", "field 7", "new"}, {"EXPIRE", "hash", 100}, {"PERSIST", "hash"},
			{"TYPE", "hash"}, {"DEL", "hash"},
		} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			Do(t, c, command...)
			runtime.ReadMemStats(&after)
			if bytes := after.TotalAlloc - before.TotalAlloc; bytes > 20*many {
				t.Errorf("%v of %d fields allocates %d bytes", command, many, bytes)
			}
		}
	})
}

// A client reads a long reply slowly, while others delete the key. No node copies the hash, and the reply has all of
// its fields.
func TestLongReplyIsWrittenIncrementally(t *testing.T) {
	t.Run("merging", func(t *testing.T) {
		InBubble(t, func(t *testing.T, w *World) {
			n1, _, _ := w.Three()
			readLongReplySlowly(t, n1.Client())
		})
	})
	t.Run("strong", func(t *testing.T) {
		InBubble(t, func(t *testing.T, w *World) {
			machines := StandaloneCluster(w)
			time.Sleep(3 * time.Second) // the preferred owner takes over
			leader := slices.IndexFunc(machines, func(m *Machine) bool { return m.Status().Strong[0].Serving })
			readLongReplySlowly(t, machines[leader].Client())
		})
	})
}

func readLongReplySlowly(t *testing.T, c *redis.Client) {
	const many = 8000
	value, command := strings.Repeat("v", 1000), []any{"HSET", "hash"}
	for i := range many {
		command = append(command, 1000+i, value)
	}
	Do(t, c, command...)
	time.Sleep(3 * time.Second)
	slow, err := c.Options().Dialer(t.Context(), "tcp", c.Options().Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Close()
	read := func(n int) []byte {
		b := make([]byte, n)
		if _, err := io.ReadFull(slow, b); err != nil {
			t.Fatal(err)
		}
		return b
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	fmt.Fprint(slow, "HGETALL hash\r\n")
	head := read(len("*16000\r\n"))
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; string(head) != "*16000\r\n" || n > many*1000/2 {
		t.Errorf("the reply begins with %q, for which %d bytes were allocated", head, n)
	}
	Do(t, c, "HSET", "hash", 1007, "new")
	Do(t, c, "DEL", "hash")
	fields, tail := map[string]bool{}, []byte("\r\n$1000\r\n"+value+"\r\n")
	for range many {
		if field, ok := bytes.CutSuffix(read(len("$4\r\n1000")+len(tail)), tail); ok {
			fields[string(field)] = true
		}
	}
	if len(fields) != many {
		t.Errorf("%d fields of %d", len(fields), many)
	}
}

// The leader encodes the listings for other nodes' clients outside its tick. Those that are pipelined with a write show
// the collection as it was at their place in the pipeline.
func TestEveryNodeListsALargeHashOfAStrongDatabase(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const many = 3000
		for i, m := range StandaloneCluster(w) {
			c, key := m.Client(), "hash"+m.Name
			command := []any{"HSET", key}
			for field := range many {
				command = append(command, field, field+i)
			}
			Do(t, c, command...)
			reads, mixed := c.Pipeline(), c.Pipeline()
			all := reads.HGetAll(Background, key)
			size := reads.HLen(Background, key)
			names := reads.HKeys(Background, key)
			before := mixed.HVals(Background, key)
			mixed.HDel(Background, key, "7")
			after := mixed.HVals(Background, key)
			for _, pipeline := range []redis.Pipeliner{reads, mixed} {
				if _, err := pipeline.Exec(Background); err != nil {
					t.Fatal(err)
				}
			}
			got := []int{len(all.Val()), int(size.Val()), len(names.Val()), len(before.Val()), len(after.Val())}
			if !slices.Equal(got, []int{many, many, many, many, many - 1}) || all.Val()["7"] != fmt.Sprint(7+i) {
				t.Errorf("through %s: sizes %v, and field 7 is %q", m.Name, got, all.Val()["7"])
			}
		}
	})
}

// A client that waits for the next entry of a long stream costs no more than one that waits at a short one.
func TestBlockingCostIsIndependentOfStreamLength(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		c, reader := n1.Client(), n2.Client()
		const many = 20_000
		for range many / 500 {
			pipe := c.Pipeline()
			for range 500 {
				pipe.Do(t.Context(), "XADD", "stream", "*", "field", "value")
			}
			if _, err := pipe.Exec(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		Do(t, reader, "PING")
		time.Sleep(3 * time.Second)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		read := make(chan error)
		go func() { read <- reader.Do(t.Context(), "XREAD", "BLOCK", 1000, "STREAMS", "stream", "$").Err() }()
		time.Sleep(10 * time.Millisecond)
		Do(t, c, "XADD", "stream", "*", "field", "value")
		if err := <-read; err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		if bytes := after.TotalAlloc - before.TotalAlloc; bytes > 40*many {
			t.Errorf("to wait behind %d entries allocates %d bytes", many, bytes)
		}
	})
}
