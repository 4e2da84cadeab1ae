package cluster

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// Workers of one group wait at every node, and so does a reader that wants all: each job is done once, and the reader
// sees them in order.
func TestAStreamOfJobs(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.three()
		machines := w.all
		const jobs = 60
		do(t, machines[0].client(), "XGROUP", "CREATE", "jobs", "workers", "$", "MKSTREAM")
		var all sync.WaitGroup
		var did tally
		for n, m := range machines {
			for i := range 3 {
				c, name := m.client(), fmt.Sprint(n, ":", i)
				all.Go(func() {
					for {
						streams, err := c.XReadGroup(background, &redis.XReadGroupArgs{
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
						if got := c.XAck(background, "jobs", "workers", job.ID).Val(); got != 1 {
							t.Errorf("XACK of %s: %d", job.ID, got)
						}
					}
				})
			}
			c := m.client()
			all.Go(func() {
				next, last := "$", "0"
				for i := 0; i < jobs; {
					streams, err := c.XRead(background, &redis.XReadArgs{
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
			do(t, machines[i%3].client(), "XADD", "jobs", "*", "n", i)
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
		if left := machines[1].client().XPending(background, "jobs", "workers").Val(); left.Count != 0 {
			t.Errorf("pending: %+v", left)
		}
	})
}

// Both sides of a network partition write to a stream and read it as one group. Afterwards the group gets the entries
// that it missed, whatever their IDs, and none that either side acknowledged.
func TestConsumerGroupMissesNothingAcrossNetworkPartition(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.W, o.R = 1, 3 })
		here, there := n1.client(), n2.client()
		do(t, here, "XGROUP", "CREATE", "s", "g", "0", "MKSTREAM")
		time.Sleep(3 * time.Second)
		w.net.Isolate(n1.ip)
		time.Sleep(3 * time.Second)
		few := n1.client(func(o *redis.Options) { o.Dialer = w.dialer(n1.ip) })
		var did tally
		work := func(c *redis.Client, most int64) {
			streams, err := c.XReadGroup(background, &redis.XReadGroupArgs{
				Group: "g", Consumer: "c", Streams: []string{"s", ">"}, Count: most, Block: -1,
			}).Result()
			if err != nil && !errors.Is(err, redis.Nil) {
				t.Fatal(err)
			}
			for _, stream := range streams {
				for _, job := range stream.Messages {
					did.done(job.Values["n"].(string))
					do(t, c, "XACK", "s", "g", job.ID)
				}
			}
		}
		const each = 20
		for i := range each {
			do(t, few, "XADD", "s", "*", "n", fmt.Sprint("few ", i))
			do(t, there, "XADD", "s", "*", "n", fmt.Sprint("many ", i))
			if i%3 == 0 {
				work(few, 2)
				work(there, 1)
			}
		}
		w.net.HealAll()
		w.together(15*time.Second, n1, n2, n3)
		work(n3.client(), 1000)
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
