package cluster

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
)

// delayMessages makes each message between two hosts take a millisecond, so that the steps of commands interleave.
func (w *world) delayMessages() {
	w.net.SetLatency(func(from, to string) time.Duration {
		if from == to {
			return 0
		}
		return time.Millisecond
	})
}

// concurrently calls f for n clients, which are spread over all nodes, and waits for them.
func (w *world) concurrently(n int, f func(i int, c *redis.Client)) {
	var all sync.WaitGroup
	for i := range n {
		c := w.all[i%len(w.all)].client()
		all.Go(func() { f(i, c) })
	}
	all.Wait()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil && err != redis.Nil {
		t.Error(err)
	}
}

// Clients move elements in both directions while others push, pop and count them.
func TestMovesAcrossSlotsAreIsolated(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		w.delayMessages()
		const rounds, members = 10, 3
		lists, sets := []string{"waiting", "active"}, []string{"red", "green"}
		c := n1.client()
		do(t, c, "SADD", "red", 0, 1, 2)
		var seen tally
		w.concurrently(30, func(i int, c *redis.Client) {
			from, to := i%2, 1-i%2
			for round := range rounds {
				switch i / 6 {
				case 0:
					check(t, c.LPush(background, lists[from], fmt.Sprint(i, ":", round)).Err())
				case 1:
					check(t, c.LMove(background, lists[from], lists[to], "RIGHT", "RIGHT").Err())
				case 2:
					job, err := c.RPop(background, lists[from]).Result()
					check(t, err)
					if err == nil {
						seen.done(job)
					}
					time.Sleep(20 * time.Millisecond)
				case 3:
					check(t, c.SMove(background, sets[from], sets[to], round%members).Err())
				default:
					p := c.TxPipeline()
					a, b := p.SCard(background, "red"), p.SCard(background, "green")
					if _, err := p.Exec(background); err != nil || a.Val()+b.Val() != members {
						t.Errorf("the sets have %d and %d members, error %v", a.Val(), b.Val(), err)
					}
				}
			}
		})
		for _, key := range lists {
			for _, job := range c.LRange(background, key, 0, -1).Val() {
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		w.delayMessages()
		var winners tally
		w.concurrently(12, func(i int, c *redis.Client) {
			keys := []string{"a", "b", "c", "d", "a", "b"}[i%4:]
			won, err := c.MSetNX(background, keys[0], i, keys[1], i, keys[2], i).Result()
			check(t, err)
			if won {
				winners.done(fmt.Sprint(i))
			}
		})
		values := map[any]int{}
		for _, v := range n1.client().MGet(background, "a", "b", "c", "d").Val() {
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		c := n1.client()
		var all sync.WaitGroup
		// block starts a client that waits for "jobs", and checks the reply that it gets.
		block := func(at *machine, destination string, timeout int, reply string) *redis.Client {
			waiter := at.client(func(o *redis.Options) { o.PoolSize, o.ClientName = 1, destination })
			all.Go(func() {
				job, err := waiter.Do(background, "BLMOVE", "jobs", destination, "LEFT", "RIGHT", timeout).Result()
				if got := fmt.Sprint(job, " ", err); !strings.HasPrefix(got, reply) {
					t.Errorf("the move to %s replies %s, want %s", destination, got, reply)
				}
			})
			time.Sleep(50 * time.Millisecond)
			return waiter
		}
		do(t, c, "SET", "string", "v")
		block(n1, "timeout", 1, "<nil> redis: nil")
		block(n1, "unblocked", 0, "<nil> UNBLOCKED")
		_ = block(n2, "closed", 0, "<nil> ").Close()
		block(n2, "string", 0, "<nil> WRONGTYPE")
		for i := range 6 {
			block(w.all[i%3], fmt.Sprint("worker", i), 0, fmt.Sprint("job", i))
		}
		for line := range strings.Lines(c.ClientList(background).Val()) {
			if strings.Contains(line, " name=unblocked ") {
				want(t, c, 1, "CLIENT", "UNBLOCK", strings.TrimPrefix(strings.Fields(line)[0], "id="), "ERROR")
			}
		}
		time.Sleep(2 * time.Second)
		for i := range 6 {
			do(t, c, "RPUSH", "jobs", fmt.Sprint("job", i))
			time.Sleep(50 * time.Millisecond)
			want(t, c, fmt.Sprintf("[job%d]", i), "LRANGE", fmt.Sprint("worker", i), 0, -1)
		}
		all.Wait()
		want(t, c, 0, "EXISTS", "jobs", "timeout", "unblocked", "closed")
	})
}

// Each node is killed once while workers move jobs to lists of their own.
func TestNoMovedJobIsLostWhileNodesDie(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		w.delayMessages()
		const jobs, workers = 150, 6
		push := []any{"RPUSH", "jobs"}
		for i := range jobs {
			push = append(push, i)
		}
		do(t, n1.client(), push...)
		var killer sync.WaitGroup
		killer.Go(func() {
			for _, m := range w.all {
				time.Sleep(333 * time.Millisecond)
				m.kill()
				time.Sleep(200 * time.Millisecond)
				check(t, m.start())
			}
		})
		w.concurrently(workers, func(i int, c *redis.Client) {
			for c.Do(background, "rpoplpush", "jobs", fmt.Sprint("worker", i)).Err() != redis.Nil {
				time.Sleep(60 * time.Millisecond)
			}
		})
		killer.Wait()
		time.Sleep(3 * time.Second)
		c := n1.client()
		found := c.LRange(background, "jobs", 0, -1).Val()
		for i := range workers {
			found = append(found, c.LRange(background, fmt.Sprint("worker", i), 0, -1).Val()...)
		}
		slices.Sort(found)
		if len(slices.Compact(found)) != jobs {
			t.Errorf("%d of %d jobs are left", len(slices.Compact(found)), jobs)
		}
	})
}

// A coordinator of an earlier version does not know the steps of a move.
func TestAMoveAcrossSlotsWithOlderNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(func(o *node.Options) {
			if o.Name != "n1" {
				o.Lacks = func(c types.Code) bool { return c >= types.MoveRead && c <= types.MoveRemove }
			}
		})
		c, moved := n1.client(), 0
		const pairs = 30
		for i := range pairs {
			from, to := fmt.Sprint("from", i), fmt.Sprint("to", i)
			do(t, c, "RPUSH", from, "job")
			if err := c.Do(background, "rpoplpush", from, to).Err(); err == nil {
				from, to, moved = to, from, moved+1
			} else if !strings.Contains(err.Error(), "runs a version of shoal that does not know") {
				t.Fatal(err)
			}
			want(t, c, "[job]", "LRANGE", from, 0, -1)
			want(t, c, 0, "EXISTS", to)
		}
		if moved == 0 || moved == pairs {
			t.Errorf("%d of %d moves succeeded", moved, pairs)
		}
	})
}

// The link from the producer's node to one other node is slow, so a payload can take longer than its ID.
func TestAJobIDIsNotVisibleBeforeItsPayload(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, n3 := w.three()
		w.net.SetLatency(func(from, to string) time.Duration {
			if from == ipOf("n1") && to == ipOf("n2") {
				return 30 * time.Millisecond
			}
			return 0
		})
		producer, consumer := n1.client(), n3.client()
		var early atomic.Int64
		for i := range 30 {
			queue, job := fmt.Sprint("queue", i), fmt.Sprint("job", i)
			var popped sync.WaitGroup
			popped.Go(func() {
				check(t, consumer.BLPop(background, 0, queue).Err())
				early.Add(1 - consumer.Exists(background, job).Val())
			})
			time.Sleep(100 * time.Millisecond)
			p := producer.Pipeline()
			if i%2 == 1 {
				p = producer.TxPipeline()
			}
			p.HSet(background, job, "data", "payload")
			p.RPush(background, queue, job)
			_, err := p.Exec(background)
			check(t, err)
			popped.Wait()
		}
		if n := early.Load(); n > 0 {
			t.Errorf("%d IDs were visible before their payloads", n)
		}
	})
}
