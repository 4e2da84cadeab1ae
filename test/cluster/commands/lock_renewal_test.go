package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/ring"
	. "shoal/test/cluster"
)

const (
	lockTTL       = 8 * time.Second
	renewalScript = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) ` +
		`end return 0`
	fencedScript = `if redis.call('exists', KEYS[1]) == 1 then return 0 end ` +
		`redis.call('set', KEYS[1], ARGV[1], 'ex', 60) return redis.call('incr', KEYS[2])`
	limiterScript = `local n = tonumber(redis.call('get', KEYS[1]) or 0) ` +
		`if n < tonumber(ARGV[1]) then redis.call('incr', KEYS[1]) end redis.call('expire', KEYS[1], 600) return n`
)

// renewalsOfALock are the ways to renew a lock that the token "me" holds. Each returns nil if the lock is renewed.
var renewalsOfALock = []func(c *redis.Client, key string) error{
	func(c *redis.Client, key string) error {
		return c.Eval(Background, renewalScript, []string{key}, "me", time.Minute.Milliseconds()).Err()
	},
	func(c *redis.Client, key string) error {
		return c.Do(Background, "SET", key, "me", "IFEQ", "me", "EX", 60).Err()
	},
	func(c *redis.Client, key string) error { return renewUnderWatch(c, key, key+"{"+key+"}") },
	func(c *redis.Client, key string) error { return renewUnderWatch(c, key, "in another slot") },
}

func renewUnderWatch(c *redis.Client, key, alsoWritten string) error {
	var renewal *redis.BoolCmd
	err := c.Watch(Background, func(tx *redis.Tx) error {
		_, err := tx.TxPipelined(Background, func(p redis.Pipeliner) error {
			renewal = p.Expire(Background, key, time.Minute)
			return p.Set(Background, alsoWritten, 1, 0).Err()
		})
		return err
	}, key)
	if renewal == nil {
		return err
	}
	return renewal.Err()
}

const worldPartitions = 16

// lockName returns a name such that each way of renewing gets one lock in every partition.
func lockName(i int) string {
	for n := 0; ; n++ {
		name := fmt.Sprint("lock", i, "/", n)
		if int(ring.SlotOf([]byte(name)))*worldPartitions/ring.Slots == i/len(renewalsOfALock) {
			return name
		}
	}
}

// Four nodes split evenly, so each side has a majority of the owners of some keys, and one owner of the others.
func TestARenewedLockNeverHasTwoHolders(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := []*Machine{w.Machine("n1").Up()}
		for i := 2; i <= 4; i++ {
			all = append(all, w.Machine(fmt.Sprint("n", i), Joining("n1")).Up())
		}
		w.Together(30*time.Second, all...)
		holder, rival := all[0].Client(), all[2].Client()
		locks := worldPartitions * len(renewalsOfALock)
		for i := range locks {
			Want(t, holder, "OK", "SET", lockName(i), "me", "NX", "PX", lockTTL.Milliseconds())
			Want(t, holder, 0, "EVAL", limiterScript, 1, fmt.Sprint("limit", i), 1)
			Do(t, holder, "INCR", fmt.Sprint("{", i, "}fence"))
		}
		time.Sleep(time.Second)
		for _, left := range all[:2] {
			for _, right := range all[2:] {
				w.Net.CutBoth(left.IP, right.IP)
			}
		}
		time.Sleep(3 * time.Second)

		renewed, refusals := make([]bool, locks), make([]int, len(renewalsOfALock))
		for i := range locks {
			way := i % len(renewalsOfALock)
			err := renewalsOfALock[way](holder, lockName(i))
			renewed[i] = err == nil
			if err != nil && strings.Contains(err.Error(), "NOREPLICAS") {
				refusals[way]++
			} else if err != nil {
				t.Errorf("lock %d: %v", i, err)
			}
			winners, fenced := 0, []string{fmt.Sprint("{", i, "}lock"), fmt.Sprint("{", i, "}fence")}
			for s, side := range []*redis.Client{holder, rival} {
				Want(t, side, 0, "EVAL", limiterScript, 1, fmt.Sprint("new", i, "/", s), 1)
				Want(t, side, 1, "EVAL", limiterScript, 1, fmt.Sprint("limit", i), 1)
				if side.Eval(Background, fencedScript, fenced, s).Err() == nil {
					winners++
				}
			}
			if winners != 1 {
				t.Errorf("the lock %s with a fencing counter has %d winners", fenced[0], winners)
			}
		}
		time.Sleep(lockTTL)
		for i := range locks {
			taken := rival.SetNX(Background, lockName(i), "rival", lockTTL).Val()
			if taken == renewed[i] {
				t.Errorf("lock %d is renewed: %v, and taken by the other side: %v", i, renewed[i], taken)
			}
		}
		for way, n := range refusals {
			if n == 0 || n == locks/len(renewalsOfALock) {
				t.Errorf("renewal %d was refused %d times, so it was not tried on both kinds of side", way, n)
			}
		}
	})
}
