package cluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

const cacheLimit = 500_000 // bytes of data for each node

func asCache(o *node.Options) { o.MaxMemory, o.MemoryPolicy = cacheLimit, "allkeys-lru" }

// flood has 12 clients write new keys, in pipelines that together exceed the limit. Every fourth value is large. After
// each pipeline it checks that no node holds more than 1.1 times the limit.
func (w *world) flood(prefix string, limit int64, entries []*machine, all ...*machine) {
	w.t.Helper()
	var writers sync.WaitGroup
	for i := range 12 {
		c := entries[i%len(entries)].client()
		writers.Go(func() {
			for round := range 3 {
				_, err := c.Pipelined(background, func(p redis.Pipeliner) error {
					for k := range 40 {
						value := strings.Repeat("x", []int{4000, 300, 300, 50}[k%4])
						p.Set(background, fmt.Sprint(prefix, i, ":", round, ":", k), value, 0)
					}
					return nil
				})
				if err != nil {
					w.t.Errorf("%s: %v", prefix, err)
				}
				for _, m := range all {
					if held := m.status().DataBytes; held > limit+limit/10 {
						w.t.Errorf("%s: %s holds %d bytes, and the limit is %d", prefix, m.name, held, limit)
					}
				}
			}
		})
	}
	writers.Wait()
}

// full waits until every node holds a little less than the limit.
func (w *world) full(limit int64, all ...*machine) {
	w.t.Helper()
	w.eventually(10*time.Second, "all are just below maxmemory", func() string {
		for _, m := range all {
			if held := m.status().DataBytes; held > limit || held < limit*85/100 {
				return fmt.Sprintf("%s holds %d bytes of %d", m.name, held, limit)
			}
		}
		return ""
	})
}

func TestMaxmemoryHoldsUnderPipelinedWrites(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(asCache)
		all := []*machine{n1, n2, n3}
		w.flood("spread", cacheLimit, all, all...)
		w.flood("at one node", cacheLimit, all[:1], all...)
		w.full(cacheLimit, all...)
		w.flood("{one slot}", cacheLimit, all, all...)
		w.full(cacheLimit, all...)
		w.eventually(30*time.Second, "the tombstones are collected", func() string {
			for _, m := range all {
				if n := infoField(t, m.client(), "everything", "tombstones"); n != "0" {
					return m.name + " has " + n
				}
			}
			return ""
		})

		n3.kill()
		time.Sleep(3 * time.Second)
		w.flood("one node down", cacheLimit, all[:2], all[:2]...)
		w.full(cacheLimit, all[:2]...)
		n3.up()
		w.full(cacheLimit, all...)
	})
}

// All coordinators evict for the node with the lowest limit, so that no partition is emptied.
func TestLowestMaxmemoryAppliesToAllPartitions(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(asCache)
		all := []*machine{n1, n2, n3}
		w.flood("before", cacheLimit, all, all...)
		do(t, n3.client(), "CONFIG", "SET", "maxmemory", cacheLimit/2)
		w.full(cacheLimit/2, all...)
		w.flood("after", cacheLimit/2, all[:1], all...)
		w.full(cacheLimit/2, all...)
		sum := n1.status().Evicted + n2.status().Evicted + n3.status().Evicted
		for _, m := range all {
			if n := m.status().Evicted; n < sum/5 {
				t.Errorf("%s evicted %d keys of %d", m.name, n, sum)
			}
		}
	})
}
