package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

const scriptClients = 64

// tallyScript adds 1 to a total and to one of 100 keys whose name it computes from that total.
var tallyScript = redis.NewScript(`local n = redis.call('incr', 'total')
	redis.call('incr', 'share:' .. n % 100)
	return n`)

// slowScript computes for ARGV[1] rounds between reading the total and writing it back. Unless it is atomic, it erases
// increments of tallyScript.
var slowScript = redis.NewScript(`local before = redis.call('get', 'total')
	local x = 0
	for i = 1, tonumber(ARGV[1]) do x = x + i % 7 end
	redis.call('set', 'total', before)
	return redis.call('incr', 'slow')`)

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
	leader, err := awaitSettledLeader(ctx, founders)
	if err != nil {
		return err
	}
	s, err := stock(ctx, h.some(100_000), founders...)
	if err != nil {
		return err
	}
	staying := slices.Delete(slices.Clone(founders), leader, leader+1)
	load := startScriptLoad(ctx, h, staying) // a node that leaves closes its connections
	defer load.stop()
	err = errors.Join(
		load.during("alone", func() error { sleep(ctx, h.round); return nil }),
		load.during("beside long scripts", func() error { return runSlowScripts(ctx, h, staying[0]) }),
		load.during("while a fourth node joins", func() error {
			joiner.Args = append(joiner.Args, "--join", staying[0].peer)
			if err := joiner.Start(); err != nil {
				return err
			}
			_, err := live(ctx, len(nodes), 5*time.Minute, nodes...)
			return errors.Join(err, h.operate(ctx, staying[0], nil, "status", "--wait", "--nodes", "4"))
		}),
		load.during("while the leader leaves", func() error {
			if err := h.operate(ctx, staying[0], nil, "leave", founders[leader].Name, "--wait"); err != nil {
				return err
			}
			_, err := awaitSettledLeader(ctx, append(staying, joiner))
			return err
		}))
	load.stop()
	for _, bad := range s.readAll(ctx, joiner) {
		h.fault("through %s: %s", joiner.Name, bad)
	}
	if total, err := joiner.client.Get(ctx, "total").Int64(); err != nil || total != load.acknowledged.Load() {
		h.fault("the total is %d (%v) after %d acknowledged scripts", total, err, load.acknowledged.Load())
	}
	return err
}

// runSlowScripts runs ever longer scripts, until three have taken 200 ms.
func runSlowScripts(ctx context.Context, h *house, at *node) error {
	const long = 200 * time.Millisecond
	for rounds, runs, longRuns := 100_000, 1, 0; longRuns < 3; runs++ {
		from := time.Now()
		if n, err := slowScript.Run(ctx, at.client, nil, rounds).Int(); err != nil || n != runs {
			return fmt.Errorf("long script %d returned %d: %w", runs, n, err)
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
	stop         func()
	acknowledged atomic.Int64

	mu      sync.Mutex
	errors  map[string]int // of the current phase, by text
	slowest time.Duration
}

func startScriptLoad(ctx context.Context, h *house, nodes []*node) *scriptLoad {
	t := &scriptLoad{house: h, errors: map[string]int{}}
	var stopped atomic.Bool
	var all sync.WaitGroup
	for i := range scriptClients {
		all.Go(func() {
			for !stopped.Load() && ctx.Err() == nil {
				from := time.Now()
				err := tallyScript.Run(ctx, nodes[i%len(nodes)].client, nil).Err()
				t.note(time.Since(from), err)
			}
		})
	}
	t.stop = func() {
		stopped.Store(true)
		all.Wait()
	}
	return t
}

func (t *scriptLoad) note(took time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.slowest = max(t.slowest, took); err != nil {
		t.errors[err.Error()]++
	} else {
		t.acknowledged.Add(1)
	}
}

// during runs work, and reports what the clients saw meanwhile.
func (t *scriptLoad) during(phase string, work func() error) error {
	from, before := time.Now(), t.acknowledged.Load()
	if err := work(); err != nil {
		return fmt.Errorf("%s: %w", phase, err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.say("%d clients %s: %d scripts in %.1f s, the slowest took %s", scriptClients, phase,
		t.acknowledged.Load()-before, time.Since(from).Seconds(), ms(t.slowest))
	for text, n := range t.errors {
		t.fault("%s, %d times: %s", phase, n, text)
	}
	clear(t.errors)
	t.slowest = 0
	return nil
}
