package commands

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/types"
	. "shoal/test/cluster"
)

// delayMessages makes each message between two hosts take a millisecond, so that the steps of commands interleave.
func delayMessages(w *World) {
	w.Net.SetLatency(func(from, to string) time.Duration {
		if from == to {
			return 0
		}
		return time.Millisecond
	})
}

// concurrently calls f for n clients, which are spread over all nodes, and waits for them.
func concurrently(w *World, n int, f func(i int, c *redis.Client)) {
	var all sync.WaitGroup
	for i := range n {
		c := w.All[i%len(w.All)].Client()
		all.Go(func() { f(i, c) })
	}
	all.Wait()
}

// Clients move elements in both directions while others push, pop and count them.
func TestMovesAcrossSlotsAreIsolated(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		delayMessages(w)
		const rounds, members = 10, 3
		lists, sets := []string{"waiting", "active"}, []string{"red", "green"}
		c := n1.Client()
		Do(t, c, "SADD", "red", 0, 1, 2)
		var seen tally
		concurrently(w, 30, func(i int, c *redis.Client) {
			from, to := i%2, 1-i%2
			for round := range rounds {
				switch i / 6 {
				case 0:
					Check(t, c.LPush(Background, lists[from], fmt.Sprint(i, ":", round)).Err())
				case 1:
					Check(t, c.LMove(Background, lists[from], lists[to], "RIGHT", "RIGHT").Err())
				case 2:
					job, err := c.RPop(Background, lists[from]).Result()
					Check(t, err)
					if err == nil {
						seen.done(job)
					}
					time.Sleep(20 * time.Millisecond)
				case 3:
					Check(t, c.SMove(Background, sets[from], sets[to], round%members).Err())
				default:
					p := c.TxPipeline()
					a, b := p.SCard(Background, "red"), p.SCard(Background, "green")
					if _, err := p.Exec(Background); err != nil || a.Val()+b.Val() != members {
						t.Errorf("the sets have %d and %d members, error %v", a.Val(), b.Val(), err)
					}
				}
			}
		})
		for _, key := range lists {
			for _, job := range c.LRange(Background, key, 0, -1).Val() {
				seen.done(job)
			}
		}
		if len(seen.jobs) != 6*rounds {
			t.Errorf("%d of %d elements are left", len(seen.jobs), 6*rounds)
		}
		for job, times := range seen.jobs {
			if times != 1 {
				t.Errorf("%s exists %d times", job, times)
			}
		}
	})
}

func TestMSetNXAcrossSlotsHasOneWinner(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		delayMessages(w)
		var winners tally
		concurrently(w, 12, func(i int, c *redis.Client) {
			keys := []string{"a", "b", "c", "d", "a", "b"}[i%4:]
			won, err := c.MSetNX(Background, keys[0], i, keys[1], i, keys[2], i).Result()
			Check(t, err)
			if won {
				winners.done(fmt.Sprint(i))
			}
		})
		values := map[any]int{}
		for _, v := range n1.Client().MGet(Background, "a", "b", "c", "d").Val() {
			values[v]++
		}
		for winner := range winners.jobs {
			if values[winner] != 3 || values[nil] != 1 {
				t.Errorf("client %s won, and the keys hold %v", winner, values)
			}
		}
		if len(winners.jobs) != 1 {
			t.Errorf("the winners are %v", winners.jobs)
		}
	})
}

func TestBlockingMovesAcrossSlots(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		c := n1.Client()
		var all sync.WaitGroup
		// block starts a client that waits for "jobs", and checks the reply that it gets.
		block := func(at *Machine, destination string, timeout int, reply string) *redis.Client {
			waiter := at.Client(func(o *redis.Options) { o.PoolSize, o.ClientName = 1, destination })
			all.Go(func() {
				job, err := waiter.Do(Background, "BLMOVE", "jobs", destination, "LEFT", "RIGHT", timeout).Result()
				if got := fmt.Sprint(job, " ", err); !strings.HasPrefix(got, reply) {
					t.Errorf("the move to %s replies %s, want %s", destination, got, reply)
				}
			})
			time.Sleep(50 * time.Millisecond)
			return waiter
		}
		Do(t, c, "SET", "string", "v")
		block(n1, "timeout", 1, "<nil> redis: nil")
		block(n1, "unblocked", 0, "<nil> UNBLOCKED")
		_ = block(n2, "closed", 0, "<nil> ").Close()
		block(n2, "string", 0, "<nil> WRONGTYPE")
		for i := range 6 {
			block(w.All[i%3], fmt.Sprint("worker", i), 0, fmt.Sprint("job", i))
		}
		for line := range strings.Lines(c.ClientList(Background).Val()) {
			if strings.Contains(line, " name=unblocked ") {
				Want(t, c, 1, "CLIENT", "UNBLOCK", strings.TrimPrefix(strings.Fields(line)[0], "id="), "ERROR")
			}
		}
		time.Sleep(2 * time.Second)
		for i := range 6 {
			Do(t, c, "RPUSH", "jobs", fmt.Sprint("job", i))
			time.Sleep(50 * time.Millisecond)
			Want(t, c, fmt.Sprintf("[job%d]", i), "LRANGE", fmt.Sprint("worker", i), 0, -1)
		}
		all.Wait()
		Want(t, c, 0, "EXISTS", "jobs", "timeout", "unblocked", "closed")
	})
}

// Each node is killed once while workers move jobs to lists of their own.
func TestNoMovedJobIsLostWhileNodesDie(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		delayMessages(w)
		const jobs, workers = 150, 6
		push := []any{"RPUSH", "jobs"}
		for i := range jobs {
			push = append(push, i)
		}
		Do(t, n1.Client(), push...)
		var killer sync.WaitGroup
		killer.Go(func() {
			for _, m := range w.All {
				time.Sleep(333 * time.Millisecond)
				m.Kill()
				time.Sleep(200 * time.Millisecond)
				Check(t, m.Start())
			}
		})
		concurrently(w, workers, func(i int, c *redis.Client) {
			for c.Do(Background, "rpoplpush", "jobs", fmt.Sprint("worker", i)).Err() != redis.Nil {
				time.Sleep(60 * time.Millisecond)
			}
		})
		killer.Wait()
		time.Sleep(3 * time.Second)
		c := n1.Client()
		found := c.LRange(Background, "jobs", 0, -1).Val()
		for i := range workers {
			found = append(found, c.LRange(Background, fmt.Sprint("worker", i), 0, -1).Val()...)
		}
		slices.Sort(found)
		if len(slices.Compact(found)) != jobs {
			t.Errorf("%d of %d jobs are left", len(slices.Compact(found)), jobs)
		}
	})
}

// A coordinator of an earlier version does not know the steps of a move.
func TestAMoveAcrossSlotsWithOlderNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(func(o *node.Options) {
			if o.Name != "n1" {
				o.Lacks = func(c types.Code) bool { return c >= types.MoveRead && c <= types.MoveRemove }
			}
		})
		c, moved := n1.Client(), 0
		const pairs = 30
		for i := range pairs {
			from, to := fmt.Sprint("from", i), fmt.Sprint("to", i)
			Do(t, c, "RPUSH", from, "job")
			if err := c.Do(Background, "rpoplpush", from, to).Err(); err == nil {
				from, to, moved = to, from, moved+1
			} else if !strings.Contains(err.Error(), "runs a version of shoal that does not know") {
				t.Fatal(err)
			}
			Want(t, c, "[job]", "LRANGE", from, 0, -1)
			Want(t, c, 0, "EXISTS", to)
		}
		if moved == 0 || moved == pairs {
			t.Errorf("%d of %d moves succeeded", moved, pairs)
		}
	})
}

// The link from the producer's node to one other node is slow, so a payload can take longer than its ID.
func TestAJobIDIsNotVisibleBeforeItsPayload(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		w.Net.SetLatency(func(from, to string) time.Duration {
			if from == IPOf("n1") && to == IPOf("n2") {
				return 30 * time.Millisecond
			}
			return 0
		})
		producer, consumer := n1.Client(), n3.Client()
		var early atomic.Int64
		for i := range 30 {
			queue, job := fmt.Sprint("queue", i), fmt.Sprint("job", i)
			var popped sync.WaitGroup
			popped.Go(func() {
				Check(t, consumer.BLPop(Background, 0, queue).Err())
				early.Add(1 - consumer.Exists(Background, job).Val())
			})
			time.Sleep(100 * time.Millisecond)
			p := producer.Pipeline()
			if i%2 == 1 {
				p = producer.TxPipeline()
			}
			p.HSet(Background, job, "data", "payload")
			p.RPush(Background, queue, job)
			_, err := p.Exec(Background)
			Check(t, err)
			popped.Wait()
		}
		if n := early.Load(); n > 0 {
			t.Errorf("%d IDs were visible before their payloads", n)
		}
	})
}
