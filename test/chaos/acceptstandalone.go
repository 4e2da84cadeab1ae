package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

const scriptClients = 64

// tallyScript adds 1 to a total and to one of 100 keys whose name it computes from that total.
var tallyScript = redis.NewScript(`local n = redis.call('incr', 'total')
	redis.call('incr', 'share:' .. n % 100)
	return n`)

// slowScript computes for ARGV[1] rounds between reading the total and writing it back. Unless it is atomic, it erases
// increments of tallyScript.
var slowScript = redis.NewScript(`local before = redis.call('get', 'total') or 0
	local x = 0
	for i = 1, tonumber(ARGV[1]) do x = x + i % 7 end
	return redis.call('set', 'total', before)`)

// standaloneWithoutFaults keeps a --standalone cluster fully loaded with a contended script, while long scripts run and
// while a fourth node replaces the leader. No client may get an error.
func standaloneWithoutFaults(ctx context.Context, h *house) error {
	var nodes []*node
	for i := range ownersOf + 1 {
		nodes = append(nodes, h.node(i, names[i], "--standalone"))
	}
	founders, joiner := nodes[:ownersOf], nodes[ownersOf]
	if err := cluster(ctx, founders...); err != nil {
		return err
	}
	if _, err := awaitSettledLeader(ctx, founders); err != nil {
		return err
	}
	s, err := stock(ctx, h.some(100_000), founders...)
	if err != nil {
		return err
	}
	load := &scriptLoad{house: h}
	joiner.Args = append(joiner.Args, "--join", founders[0].Peer)
	err = errors.Join(
		load.during(ctx, "alone", founders, func() error { sleep.For(ctx, h.round); return nil }),
		load.during(ctx, "beside long scripts", founders, func() error { return runSlowScripts(ctx, h, founders[0]) }),
		load.during(ctx, "while a fourth node joins", founders, func() error {
			if err := joiner.Start(); err != nil {
				return err
			}
			return h.operate(ctx, founders[0], nil, "status", "--wait", "--nodes", strconv.Itoa(len(nodes)))
		}))
	if err != nil {
		return err
	}
	leader, err := awaitSettledLeader(ctx, nodes)
	if err != nil {
		return err
	}
	staying := slices.Delete(slices.Clone(nodes), leader, leader+1) // a node that leaves closes its connections
	err = load.during(ctx, "while the leader leaves", staying, func() error {
		if err := h.operate(ctx, staying[0], nil, "leave", nodes[leader].Name, "--wait"); err != nil {
			return err
		}
		_, err := awaitSettledLeader(ctx, staying)
		return err
	})
	for _, bad := range s.readAll(ctx, staying[0]) {
		h.fault("through %s: %s", staying[0].Name, bad)
	}
	if total, err := staying[0].client.Get(ctx, "total").Int(); err != nil || total != load.acknowledged {
		h.fault("the total is %d (%v) after %d acknowledged scripts", total, err, load.acknowledged)
	}
	return err
}

// runSlowScripts runs ever longer scripts, until three have taken 200 ms.
func runSlowScripts(ctx context.Context, h *house, at *node) error {
	const long = 200 * time.Millisecond
	for rounds, longRuns := 100_000, 0; longRuns < 3; {
		from := time.Now()
		if err := slowScript.Run(ctx, at.client, nil, rounds).Err(); err != nil {
			return err
		}
		if took := time.Since(from); took < long {
			rounds *= 2
		} else {
			longRuns++
			h.say("a script of %d rounds finished in %s", rounds, ms(took))
		}
	}
	return nil
}

// scriptLoad is clients that run tallyScript as fast as they can.
type scriptLoad struct {
	*house
	acknowledged int
}

// during keeps the clients running at some nodes until work has returned, and reports what they saw.
func (l *scriptLoad) during(ctx context.Context, phase string, nodes []*node, work func() error) error {
	var (
		clients  sync.WaitGroup
		over     atomic.Bool
		mu       sync.Mutex
		times    []time.Duration // of the acknowledged scripts
		failures = map[string]int{}
	)
	from := time.Now()
	for i := range scriptClients {
		clients.Go(func() {
			for !over.Load() {
				sent := time.Now()
				err := tallyScript.Run(ctx, nodes[i%len(nodes)].client, nil).Err()
				mu.Lock()
				if err != nil {
					failures[err.Error()]++
				} else {
					times = append(times, time.Since(sent))
				}
				mu.Unlock()
			}
		})
	}
	err := work()
	over.Store(true)
	clients.Wait()
	if err != nil {
		return fmt.Errorf("%s: %w", phase, err)
	}
	s := summary(times)
	l.acknowledged += s.Count
	l.say("%d clients %s: %d scripts in %.1f s; p99 %s, the slowest %s", scriptClients, phase, s.Count,
		time.Since(from).Seconds(), ms(s.P99), ms(s.Worst))
	for text, n := range failures {
		l.fault("%s, %d times: %s", phase, n, text)
	}
	return nil
}
