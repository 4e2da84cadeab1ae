//go:build linux

package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"shoal/test/resptest"
)

// target is a running system in a comparison, with a go-redis client for its first node.
type target struct {
	*cluster
	bench  *bench
	system system
	client *redis.Client
}

// request is a command and its arguments, as go-redis takes them.
type request = []any

const targetClients = 50

func newTarget(ctx context.Context, b *bench, s system) (*target, error) {
	c, err := b.launcher.launch(ctx, s)
	if err != nil {
		return nil, err
	}
	return &target{c, b, s, newClient(c.addrs[0])}, nil
}

func newClient(addr string) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: addr, Protocol: 2, DisableIdentity: true, MaxRetries: -1, PoolSize: targetClients,
		ReadTimeout: time.Minute,
	})
}

func (t *target) stop() {
	_ = t.client.Close() // the servers are killed next
	t.cluster.stop()
}

// fill sends the requests 0 to n-1 in order, in pipelines of the given length.
func (t *target) fill(ctx context.Context, n, pipeline int, nth func(i int) request) error {
	for first := 0; first < n; first += pipeline {
		p := t.client.Pipeline()
		for i := first; i < min(n, first+pipeline); i++ {
			p.Do(ctx, nth(i)...)
		}
		if _, err := p.Exec(ctx); err != nil {
			return err
		}
	}
	return nil
}

// load sends random requests from many clients for -seconds, and returns their number. It fails at an error reply, and
// at an empty one, which shows that the data is missing.
func (t *target) load(ctx context.Context, clients, pipeline int, next func() request) (int, error) {
	var sent atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	end := time.Now().Add(t.bench.seconds)
	for range clients {
		g.Go(func() error {
			for time.Now().Before(end) {
				if err := t.fill(ctx, pipeline, pipeline, func(int) request { return next() }); err != nil {
					return err
				}
				sent.Add(int64(pipeline))
			}
			return nil
		})
	}
	err := g.Wait()
	return int(sent.Load()), err
}

// unitCost is what all servers spent on one operation, including the background work that followed.
type unitCost struct {
	cpu     float64 // µs
	written float64 // bytes, to files and sockets
}

// cost measures work, which returns its number of operations.
func (t *target) cost(ctx context.Context, work func() (int, error)) (c unitCost, err error) {
	idle, err := t.settle(ctx)
	if err != nil {
		return c, err
	}
	before, err1 := t.usage()
	wrote, err2 := t.written()
	ops, err3 := work()
	after, err4 := t.usage()
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return c, errors.Join(t.Check(), err)
	}
	later, err1 := t.quiet(ctx, after, idle)
	written, err2 := t.written()
	cpu := float64(after.servers-before.servers+later) / float64(time.Microsecond)
	return unitCost{cpu / float64(ops), float64(written-wrote) / float64(ops)}, errors.Join(err1, err2)
}

func (t *target) written() (total int64, err error) {
	for _, p := range t.Processes {
		n, err := bytesWritten(p.PID())
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}

// watch calls sample again and again for each node that has clients while work runs, and returns the largest result.
func (t *target) watch(ctx context.Context, work func() error, sample func(*redis.Client) (float64, error)) (
	largest float64, err error,
) {
	var g errgroup.Group
	var done atomic.Bool
	byNode := make([]float64, len(t.addrs))
	for i, addr := range t.addrs {
		g.Go(func() error {
			client := newClient(addr)
			defer client.Close()
			for ; !done.Load() && ctx.Err() == nil; time.Sleep(time.Millisecond) {
				x, err := sample(client)
				if err != nil {
					return err
				}
				byNode[i] = max(byNode[i], x)
			}
			return nil
		})
	}
	err = work()
	done.Store(true)
	err = errors.Join(err, g.Wait())
	return spreadOf(byNode).max, err
}

// longestWait returns the longest time, in ms, that a read of some other key takes during work and shortly after it.
func (t *target) longestWait(ctx context.Context, work func() error) (float64, error) {
	replicated := func() error {
		if err := work(); err != nil {
			return err
		}
		_, err := t.settle(ctx)
		return err
	}
	return t.watch(ctx, replicated, func(client *redis.Client) (float64, error) {
		begun := time.Now()
		err := client.Exists(ctx, "other:"+strconv.Itoa(rand.IntN(1000))).Err()
		return float64(time.Since(begun)) / float64(time.Millisecond), err
	})
}

// infoNumber returns a numeric field of INFO memory.
func infoNumber(ctx context.Context, client *redis.Client, name string) (float64, error) {
	info, err := client.Info(ctx, "memory").Result()
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(resptest.InfoField(info, name), 64)
}
