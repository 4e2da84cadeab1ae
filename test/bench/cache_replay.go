//go:build linux

package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"shoal/internal/sleep"
)

// A replay is paced, so that a key stays cached for several seconds. Valkey could not order faster uses.
const (
	cacheRate  = 1500 // lookups per second
	cacheBatch = 150
)

// cache is the running nodes of a system, with a client for each database of each.
type cache struct {
	clients [][cacheDatabases]*redis.Client
	limit   int64 // maxmemory
}

func newCache(addrs []string) *cache {
	c := &cache{clients: make([][cacheDatabases]*redis.Client, len(addrs))}
	for i, addr := range addrs {
		for db := range cacheDatabases {
			c.clients[i][db] = redis.NewClient(&redis.Options{
				Addr: addr, DB: db, Protocol: 2, DisableIdentity: true, MaxRetries: -1, ReadTimeout: time.Minute,
			})
		}
	}
	return c
}

func (c *cache) close() {
	for _, node := range c.clients {
		for _, client := range node {
			_ = client.Close() // the servers are killed next
		}
	}
}

func (c *cache) configure(ctx context.Context, policy string, limit int64) (err error) {
	c.limit = limit
	for _, node := range c.clients {
		err = errors.Join(err, node[0].Do(ctx, "CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", limit).Err())
	}
	return err
}

// keys counts the keys of all databases.
func (c *cache) keys(ctx context.Context) (sum int64, _ error) {
	for _, client := range c.clients[0] {
		n, err := client.DBSize(ctx).Result()
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

// fullest returns the data of the node that has the most.
func (c *cache) fullest(ctx context.Context) (most float64, _ error) {
	for _, node := range c.clients {
		n, err := infoNumber(ctx, node[0], "used_memory_dataset")
		if err != nil {
			return 0, err
		}
		most = max(most, n)
	}
	return most, nil
}

// replay sends one workload to a cache.
type replay struct {
	*cache
	workload cacheWorkload
	rng      *rand.Rand
	sent     int
}

// second sends the lookups of one second, in batches that take turns among the nodes, and returns the hits.
func (r *replay) second(ctx context.Context) (int64, error) {
	var hits atomic.Int64
	for range cacheRate / cacheBatch {
		next := time.Now().Add(time.Second * cacheBatch / cacheRate)
		node := r.clients[r.sent/cacheBatch%len(r.clients)]
		var byDatabase [cacheDatabases][]lookup
		for range cacheBatch {
			l := r.workload.nth(r.rng, r.sent)
			byDatabase[l.db] = append(byDatabase[l.db], l)
			r.sent++
		}
		var g errgroup.Group
		for db, lookups := range byDatabase {
			g.Go(func() error {
				n, err := lookUp(ctx, node[db], lookups)
				hits.Add(n)
				return err
			})
		}
		if err := g.Wait(); err != nil {
			return 0, err
		}
		sleep.For(ctx, time.Until(next))
	}
	return hits.Load(), ctx.Err()
}

// lookUp sends the reads in one pipeline, and the writes in another.
func lookUp(ctx context.Context, client *redis.Client, lookups []lookup) (hits int64, _ error) {
	reads, writes := client.Pipeline(), client.Pipeline()
	for _, l := range lookups {
		reads.Do(ctx, l.read()...)
	}
	replies, err := reads.Exec(ctx)
	if err != nil && !errors.Is(err, redis.Nil) {
		return 0, err
	}
	for i, reply := range replies {
		hit := reply.Err() == nil
		if !hit && !errors.Is(reply.Err(), redis.Nil) {
			return 0, reply.Err()
		}
		if hit {
			hits++
		}
		for _, w := range lookups[i].writes(hit) {
			writes.Do(ctx, w...)
		}
	}
	_, err = writes.Exec(ctx)
	return hits, err
}
