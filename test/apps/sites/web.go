//go:build unix

package sites

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/test/apps/drivers"
)

const (
	visitPause  = 400 * time.Millisecond
	users       = 4       // of the rate limiter
	longLife    = "86400" // seconds, which outlast a run
	shortLife   = "30"    // seconds, which outlast a visit
	sessionUser = "user"  // the field of a session's hash
)

const limitScript = `
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('EXPIRE', KEYS[1], ARGV[1]) end
return count`

// web serves visits. Each passes the rate limiter and has a session of a string and a hash.
type web struct {
	*client
	sessions map[string]string // the value of each session whose end is certain, or "" if it was deleted
	requests map[string]int    // acknowledged, by key of the rate limiter
}

func (w *web) run(ctx context.Context, random *rand.Rand) {
	for visit := 0; sleep.For(ctx, jitter(random, visitPause)); visit++ {
		window := fmt.Sprintf("%s%d:%d", limiterPrefix, random.IntN(users), time.Now().Unix()/60)
		if !w.do(drivers.Script, window, "limit", longLife).failed() {
			w.requests[window]++
		}
		key := fmt.Sprintf("session:%s:%s:%d", w.site, w.name, visit)
		value := strconv.FormatUint(random.Uint64(), 36)
		switch visit % 3 {
		case 0:
			w.logIn(key, value, shortLife)
		case 1:
			if w.logIn(key, value, longLife) {
				w.sessions[key] = value
			}
		default:
			if w.logIn(key, value, longLife) && w.logOut(key) {
				w.sessions[key] = ""
			}
		}
	}
}

func hashOf(session string) string { return session + ":data" }

func (w *web) logIn(key, value, life string) bool {
	return w.expect("OK", drivers.SetEx, key, value, life) &&
		w.expect(value, drivers.Get, key) &&
		!w.do(drivers.HSet, hashOf(key), sessionUser, value).failed() && // the reply is 0 if the library resent it
		w.expect("1", drivers.Expire, hashOf(key), life) &&
		w.expect(value, drivers.HGet, hashOf(key), sessionUser)
}

func (w *web) logOut(key string) bool {
	return !w.do(drivers.Del, key).failed() &&
		!w.do(drivers.Del, hashOf(key)).failed() &&
		w.expect("", drivers.Get, key)
}

// jitter returns a random time with this mean.
func jitter(random *rand.Rand, mean time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(2 * mean)))
}

// readBack checks the sessions and the rate limiter's counts through one node.
func (r *Run) readBack(ctx context.Context, n Node, report *Report) error {
	c := redis.NewClient(&redis.Options{Addr: n.Addr})
	defer c.Close()
	requests := map[string]int{}
	for _, w := range r.webs {
		for key, count := range w.requests {
			requests[key] += count
		}
		for key, want := range w.sessions {
			for _, read := range []*redis.StringCmd{c.Get(ctx, key), c.HGet(ctx, hashOf(key), sessionUser)} {
				if err := read.Err(); err != nil && !errors.Is(err, redis.Nil) {
					return err
				}
				if read.Val() != want {
					report.violate(wrongData, "in %s, %v is %q, want %q", n.Site, read.Args(), read.Val(), want)
				}
			}
		}
	}
	for key, want := range requests {
		count, err := c.Get(ctx, key).Int()
		if err != nil && !errors.Is(err, redis.Nil) {
			return err
		}
		if count < want {
			report.violate(wrongData, "in %s, %s has counted %d of %d acknowledged requests", n.Site, key, count, want)
		}
	}
	return nil
}
