package cluster

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

const evictionLimit = 200_000 // bytes of data for each node

func Limited(policy string) Change {
	return func(o *node.Options) { o.MaxMemory, o.MemoryPolicy = evictionLimit, policy }
}

// Below waits until every node holds no more than it may.
func (w *World) Below(all ...*Machine) {
	w.T.Helper()
	w.Eventually(20*time.Second, "all are below maxmemory", func() string {
		for _, m := range all {
			if held := m.Status().DataBytes; held > evictionLimit {
				return fmt.Sprintf("%s holds %d bytes", m.Name, held)
			}
		}
		return ""
	})
}

const CacheLimit = 500_000 // bytes of data for each node

func AsCache(o *node.Options) { o.MaxMemory, o.MemoryPolicy = CacheLimit, "allkeys-lru" }

// Flood has 12 clients write new keys, in pipelines that together exceed the limit. Every fourth value is large. After
// each pipeline it checks that no node holds more than 1.1 times the limit, and one large value for each further
// thread that admits writes.
func (w *World) Flood(prefix string, limit int64, entries []*Machine, all ...*Machine) {
	w.T.Helper()
	const large = 4000
	allowed := limit + limit/10
	for _, m := range entries {
		allowed += int64(max(0, m.Opts.Threads-1)) * large
	}
	var writers sync.WaitGroup
	for i := range 12 {
		c := entries[i%len(entries)].Client()
		writers.Go(func() {
			for round := range 3 {
				_, err := c.Pipelined(Background, func(p redis.Pipeliner) error {
					for k := range 40 {
						value := strings.Repeat("x", []int{large, 300, 300, 50}[k%4])
						p.Set(Background, fmt.Sprint(prefix, i, ":", round, ":", k), value, 0)
					}
					return nil
				})
				if err != nil {
					w.T.Errorf("%s: %v", prefix, err)
				}
				for _, m := range all {
					if held := m.Status().DataBytes; held > allowed {
						w.T.Errorf("%s: %s holds %d bytes, and the limit is %d", prefix, m.Name, held, limit)
					}
				}
			}
		})
	}
	writers.Wait()
}

// Full waits until every node holds a little less than the limit.
func (w *World) Full(limit int64, all ...*Machine) {
	w.T.Helper()
	w.Eventually(10*time.Second, "all are just below maxmemory", func() string {
		for _, m := range all {
			if held := m.Status().DataBytes; held > limit || held < limit*85/100 {
				return fmt.Sprintf("%s holds %d bytes of %d", m.Name, held, limit)
			}
		}
		return ""
	})
}
