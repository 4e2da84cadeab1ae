//go:build unix

package sites

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"shoal/internal/sleep"
	"shoal/test/apps/drivers"
)

const (
	lockCount   = 3
	lockPause   = 100 * time.Millisecond
	lockLife    = 1500 * time.Millisecond
	lease       = lockLife - time.Millisecond // from when a request is sent; a node rounds its clock down
	extendEvery = 400 * time.Millisecond
	shortWork   = 100 * time.Millisecond
	longWork    = 3 * time.Second // outlasts a lease, so a holder that is cut off goes on trying to extend it
)

const extendScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
return 0`

const releaseScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`

// hold is the time in which a client was entitled to believe that it had a lock.
type hold struct {
	key, holder string
	from, to    time.Time
}

func (h hold) String() string {
	return fmt.Sprintf("%s from %s to %s", h.holder, clock(h.from), clock(h.to))
}

// locker takes a lock, works, and releases it.
type locker struct {
	*client
	holds []hold
}

func (l *locker) run(ctx context.Context, random *rand.Rand) {
	for sleep.For(ctx, jitter(random, lockPause)) {
		work := shortWork
		if random.IntN(8) == 0 {
			work = longWork
		}
		l.try(ctx, fmt.Sprint("lock:", random.IntN(lockCount)), jitter(random, work))
	}
}

func (l *locker) try(ctx context.Context, key string, work time.Duration) {
	token := fmt.Sprint(l, " ", len(l.calls))
	life := strconv.FormatInt(lockLife.Milliseconds(), 10)
	taken := l.do(drivers.SetNX, key, token, life)
	if taken.reply != "1" {
		return
	}
	h := hold{key: key, holder: l.String(), from: taken.to, to: taken.from.Add(lease)}
	done := taken.to.Add(work)
	for sleep.For(ctx, min(extendEvery, time.Until(done))) && time.Now().Before(done) {
		extended := l.do(drivers.Script, key, "extend", token, life)
		if extended.reply == "1" {
			h.to = extended.from.Add(lease)
		}
		if extended.reply == "0" {
			if extended.to.Before(h.to) {
				l.wrong = append(l.wrong, fmt.Sprintf("%s: the lock of %s is gone", l.describe(extended), h))
			}
			break
		}
	}
	if now := time.Now(); now.Before(h.to) {
		h.to = now
	}
	l.holds = append(l.holds, h)
	l.do(drivers.Script, key, "release", token)
}

// judgeHolds reports each hold that began during another of the same lock.
func judgeHolds(holds []hold, report *Report) {
	slices.SortFunc(holds, func(a, b hold) int { return a.from.Compare(b.from) })
	latest := map[string]hold{}
	for _, h := range holds {
		if !h.from.Before(h.to) { // the reply came after the end of the lease
			continue
		}
		other := latest[h.key]
		if h.from.Before(other.to) {
			report.violate(twoHolders, "%s: %s, and %s", h.key, other, h)
		}
		if h.to.After(other.to) {
			latest[h.key] = h
		}
	}
}
