package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// These scripts call the commands that those of the libraries call, in their order.
var (
	releaseScript = redis.NewScript(
		`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end`)
	addScript = redis.NewScript(`return redis.call('exists', KEYS[1]) < 1 and redis.call('setex', KEYS[1], ` +
		`ARGV[2] / 1000, ARGV[1]) and 1 or 0`)
	extendScript = redis.NewScript(`if redis.call('get', KEYS[1]) ~= ARGV[1] or redis.call('pttl', KEYS[1]) < 0 then return 0 end
		return redis.call('pexpire', KEYS[1], ARGV[2])`)
	takeAll = redis.NewScript(`for _, k in ipairs(KEYS) do if redis.call('exists', k) == 1 then return 0 end end
		for _, k in ipairs(KEYS) do redis.call('set', k, ARGV[1], 'PX', ARGV[2]) end return 1`)
	extendAll = redis.NewScript(`for _, k in ipairs(KEYS) do if redis.call('get', k) ~= ARGV[1] then return 0 end end
		for _, k in ipairs(KEYS) do redis.call('set', k, ARGV[1], 'PX', ARGV[2]) end return 1`)
	releaseAll = redis.NewScript(`local n = 0
		for _, k in ipairs(KEYS) do if redis.call('get', k) == ARGV[1] then n = n + redis.call('del', k) end end return n`)
)

// lockKind is how a library takes a lock (nil: by SET NX), extends it (nil: it does not) and releases it.
type lockKind struct {
	name                  string
	keys                  []string // what follows the lock's name
	take, extend, release *redis.Script
}

var lockKinds = []lockKind{
	{"Redlock", []string{"a", "b"}, takeAll, extendAll, releaseAll},
	{"redis-py", []string{""}, nil, extendScript, releaseScript},
	{"Laravel", []string{""}, addScript, nil, releaseScript},
}

// limiters answer 1 to ARGV[1] requests an hour. ARGV[2] names the request.
var limiters = map[string]*redis.Script{
	"fixed window": redis.NewScript(`local n = redis.call('incr', KEYS[1])
		if n == 1 then redis.call('expire', KEYS[1], 3600) end
		return n <= tonumber(ARGV[1]) and 1 or 0`),
	"sliding window": redis.NewScript(`local now = redis.call('time')[1]
		redis.call('zremrangebyscore', KEYS[1], '-inf', now - 3600)
		if redis.call('zcard', KEYS[1]) >= tonumber(ARGV[1]) then return 0 end
		redis.call('zadd', KEYS[1], now, ARGV[2])
		return redis.call('expire', KEYS[1], 3600)`),
	"token bucket": redis.NewScript(`local now, b = redis.call('time')[1], redis.call('hmget', KEYS[1], 'tokens', 'at')
		local tokens = math.min(ARGV[1], (b[1] or ARGV[1]) + math.max(0, now - (b[2] or now)) * ARGV[1] / 3600)
		if tokens < 1 then return 0 end
		redis.call('hset', KEYS[1], 'tokens', tokens - 1, 'at', now)
		return 1`),
	"leaky bucket": redis.NewScript(`local now = redis.call('time')[1]
		local due = math.max(now, redis.call('get', KEYS[1]) or 0) + 3600 / ARGV[1]
		if due - now > 3600 then return 0 end
		redis.call('set', KEYS[1], due, 'EX', 3600)
		return 1`),
}

const (
	lockTime    = 3 * time.Second
	lockPause   = 20 * time.Millisecond
	locksOfKind = 3
	rateLimit   = 20
)

// locksUnderFaults lets a client at each node compete for each lock and each limit, while one node after the other is
// killed, cut off, or loses one link, for --hold each.
func locksUnderFaults(ctx context.Context, h *house) error {
	f, err := h.newFleet(ctx, 3)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	load, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer stop()
	for _, kind := range lockKinds {
		all.Go(func() { f.compete(load, kind) })
	}
	for name, s := range limiters {
		all.Go(func() { f.throttle(load, name, s) })
	}
	for turn := range 3 * h.turns {
		i, others := turn%3, []int{(turn + 1) % 3, (turn + 2) % 3}
		sleep.For(ctx, h.hold)
		f.kill(i)
		sleep.For(ctx, h.hold)
		if err := f.start(i); err != nil {
			return err
		}
		for _, from := range [][]int{others, others[:1]} {
			if _, err := f.together(ctx, time.Minute); err != nil {
				return err
			}
			for _, change := range []func(from, to int){f.net.Cut, f.net.Heal} {
				sleep.For(ctx, h.hold)
				for _, j := range from {
					change(i, j)
					change(j, i)
				}
			}
		}
	}
	f.alarms(ctx)
	return ctx.Err()
}

// compete takes, extends and releases locks of one kind. A holder's time is counted from when it asked.
func (f *fleet) compete(ctx context.Context, kind lockKind) {
	var until [locksOfKind]atomic.Pointer[time.Time] // nil: nobody holds it
	var taken atomic.Int64
	var all sync.WaitGroup
	for worker := range locksOfKind * len(f.nodes) {
		c, lock := f.hasty[worker%len(f.nodes)], worker/len(f.nodes)
		var keys []string
		for _, k := range kind.keys {
			keys = append(keys, fmt.Sprint("{", kind.name, lock, "}", k))
		}
		all.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				token, mine := fmt.Sprint(worker, "-", n), time.Now().Add(lockTime)
				got, err := kind.try(ctx, c, keys, token)
				if got && time.Now().Before(mine) {
					taken.Add(1)
					if other := until[lock].Swap(&mine); other != nil && time.Now().Before(*other) &&
						time.Now().Before(mine) {
						f.fault("%s has two holders", keys[0])
					}
					if kind.extend != nil {
						kind.extend.Run(ctx, c, keys, token, lockTime.Milliseconds())
					}
					sleep.For(ctx, lockPause)
					until[lock].CompareAndSwap(&mine, nil)
				}
				if got || err != nil {
					kind.release.Run(ctx, c, keys, token) // where that fails the lock expires
				}
				sleep.For(ctx, lockPause)
			}
		})
	}
	all.Wait()
	f.say("%s: %d locks were taken", kind.name, taken.Load())
	if taken.Load() < 100 {
		f.fault("%s: so few locks prove nothing", kind.name)
	}
}

func (k lockKind) try(ctx context.Context, c *redis.Client, keys []string, token string) (bool, error) {
	if k.take == nil {
		return c.SetNX(ctx, keys[0], token, lockTime).Result()
	}
	return k.take.Run(ctx, c, keys, token, lockTime.Milliseconds()).Bool()
}

// throttle uses up one limit after the other. A limiter overwrites, so it is no claim: while a key has two coordinators
// each may let a request through that the other has not seen. But every client sees its own, so that the limit holds
// for each, and nobody is refused before it is reached.
func (f *fleet) throttle(ctx context.Context, name string, s *redis.Script) {
	type usage struct {
		allowed [ownersOf]int // by node
		maybe   int           // allowed, under way, or without an answer
	}
	var mu sync.Mutex
	limits := []*usage{{}}
	var all sync.WaitGroup
	for i, c := range f.hasty {
		all.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				mu.Lock()
				at := len(limits) - 1
				u := limits[at]
				u.maybe++
				mu.Unlock()
				ok, err := s.Run(ctx, c, []string{fmt.Sprint(name, at)}, rateLimit, fmt.Sprint(i, "-", n)).Bool()
				mu.Lock()
				if ok {
					u.allowed[i]++
				} else if outcomeOf(err) != unknown {
					u.maybe--
				}
				if !ok && err == nil && at == len(limits)-1 {
					limits = append(limits, &usage{})
					if u.maybe < rateLimit {
						f.fault("%s refuses after %d of %d requests", name, u.maybe, rateLimit)
					}
				}
				mu.Unlock()
				sleep.For(ctx, lockPause)
			}
		})
	}
	all.Wait()
	exceeded, most := 0, 0
	for _, u := range limits {
		sum := 0
		for _, n := range u.allowed {
			sum += n
			if n > rateLimit {
				f.fault("%s allows one client %d requests of %d", name, n, rateLimit)
			}
		}
		most = max(most, sum)
		if sum > rateLimit {
			exceeded++
		}
	}
	f.say("%s: %d limits of %d were used up, %d exceeded, at most to %d",
		name, len(limits)-1, rateLimit, exceeded, most)
	if len(limits) < 10 {
		f.fault("%s: so few limits prove nothing", name)
	}
}
