package commands

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// Workers of one group wait at every node, and so does a reader that wants all: each job is done once, and the reader
// sees them in order.
func TestAStreamOfJobs(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Three()
		machines := w.All
		const jobs = 60
		Do(t, machines[0].Client(), "XGROUP", "CREATE", "jobs", "workers", "$", "MKSTREAM")
		var all sync.WaitGroup
		var did tally
		for n, m := range machines {
			for i := range 3 {
				c, name := m.Client(), fmt.Sprint(n, ":", i)
				all.Go(func() {
					for {
						streams, err := c.XReadGroup(Background, &redis.XReadGroupArgs{
							Group: "workers", Consumer: name, Streams: []string{"jobs", ">"}, Count: 1,
							Block: 3 * time.Second,
						}).Result()
						if errors.Is(err, redis.Nil) {
							return
						} else if err != nil {
							t.Error(err)
							return
						}
						job := streams[0].Messages[0]
						did.done(job.Values["n"].(string))
						if got := c.XAck(Background, "jobs", "workers", job.ID).Val(); got != 1 {
							t.Errorf("XACK of %s: %d", job.ID, got)
						}
					}
				})
			}
			c := m.Client()
			all.Go(func() {
				next, last := "$", "0"
				for i := 0; i < jobs; {
					streams, err := c.XRead(Background, &redis.XReadArgs{
						Streams: []string{"other", "jobs"}, ID: next, Block: 0,
					}).Result()
					if err != nil {
						t.Error(err)
						return
					}
					for _, job := range streams[0].Messages {
						if job.Values["n"] != fmt.Sprint(i) {
							t.Errorf("%v came instead of %d, after %s", job, i, last)
						}
						i++
						next, last = job.ID, job.ID
					}
				}
			})
		}
		time.Sleep(time.Second)
		for i := range jobs {
			Do(t, machines[i%3].Client(), "XADD", "jobs", "*", "n", i)
			time.Sleep(time.Duration(i%4) * 5 * time.Millisecond)
		}
		all.Wait()
		if len(did.jobs) != jobs {
			t.Errorf("%d jobs done of %d", len(did.jobs), jobs)
		}
		for job, times := range did.jobs {
			if times != 1 {
				t.Errorf("%s was done %d times", job, times)
			}
		}
		if left := machines[1].Client().XPending(Background, "jobs", "workers").Val(); left.Count != 0 {
			t.Errorf("pending: %+v", left)
		}
	})
}

// Both sides of a network partition write to a stream and read it as one group. Afterwards the group gets the entries
// that it missed, whatever their IDs, and none that either side acknowledged.
func TestConsumerGroupMissesNothingAcrossNetworkPartition(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.W, o.R = 1, 3 })
		here, there := n1.Client(), n2.Client()
		Do(t, here, "XGROUP", "CREATE", "s", "g", "0", "MKSTREAM")
		time.Sleep(3 * time.Second)
		w.Net.Isolate(n1.IP)
		time.Sleep(3 * time.Second)
		few := n1.Client(func(o *redis.Options) { o.Dialer = w.Dialer(n1.IP) })
		var did tally
		work := func(c *redis.Client, most int64) {
			streams, err := c.XReadGroup(Background, &redis.XReadGroupArgs{
				Group: "g", Consumer: "c", Streams: []string{"s", ">"}, Count: most, Block: -1,
			}).Result()
			if err != nil && !errors.Is(err, redis.Nil) {
				t.Fatal(err)
			}
			for _, stream := range streams {
				for _, job := range stream.Messages {
					did.done(job.Values["n"].(string))
					Do(t, c, "XACK", "s", "g", job.ID)
				}
			}
		}
		const each = 20
		for i := range each {
			Do(t, few, "XADD", "s", "*", "n", fmt.Sprint("few ", i))
			Do(t, there, "XADD", "s", "*", "n", fmt.Sprint("many ", i))
			if i%3 == 0 {
				work(few, 2)
				work(there, 1)
			}
		}
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		work(n3.Client(), 1000)
		if len(did.jobs) != 2*each {
			t.Errorf("%d of %d entries were given", len(did.jobs), 2*each)
		}
		for job, times := range did.jobs {
			if times != 1 {
				t.Errorf("%s was given %d times", job, times)
			}
		}
	})
}
