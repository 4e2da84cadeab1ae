package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	renewScript = `if redis.call('get', KEYS[1]) == ARGV[1] then
		return redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end`
	releaseScript = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end`

	// A renewal asks for more time than SET did, so that PTTL shows its effect.
	firstLease, renewedLease = 5 * time.Second, 15 * time.Second
	leaseSlack               = 10 * time.Millisecond // for rounding
)

// renewedLock is a lock that a client takes with SET NX through its own node, renews through every node, and releases.
// It may have only one holder, only the holder may renew it, and the holder's renewals must take effect.
type renewedLock struct {
	name string

	mu     sync.Mutex
	holder string    // its token
	until  time.Time // its lease does not end before this

	grants, renewals int
	// An attempt with an unknown outcome can hide the token of the holder, whose renewals then fail.
	doubtfulAttempts, failedHolders int
}

func (l *renewedLock) key() string { return l.name }

func (l *renewedLock) prepare(*redis.Client) error { return nil }

func (l *renewedLock) play(nodes []*redis.Client, through int) (bool, error) {
	c, token, sent := nodes[through], rand.Text(), time.Now()
	err := c.Do(context.Background(), "SET", l.name, token, "NX", "PX", firstLease.Milliseconds()).Err()
	switch {
	case err == nil:
		if err := l.grant(token, sent.Add(firstLease)); err != nil {
			return false, err
		}
		won, err := l.hold(nodes, through, token)
		return won, errors.Join(err, l.release(nodes, through, token))
	case errors.Is(err, redis.Nil):
		renewed, err := l.sendRenewal(c, token)
		if renewed {
			return false, fmt.Errorf("%s renews the lock for a client that it has refused", c.Options().Addr)
		}
		return false, ifUnexpected(c, "a renewal", err)
	case outcomeOf(err) == uncertain:
		l.count(&l.doubtfulAttempts)
		return false, l.release(nodes, through, token)
	}
	return false, ifUnexpected(c, "SET NX", err)
}

// hold renews the lock once through each node, and reports whether that worked through the holder's own.
func (l *renewedLock) hold(nodes []*redis.Client, own int, token string) (won bool, _ error) {
	for i, c := range nodes {
		renewed, err := l.renew(c, token)
		switch {
		case err != nil:
			if err := ifUnexpected(c, "a renewal", err); err != nil {
				return false, err
			}
		case renewed:
			l.count(&l.renewals)
			won = won || i == own
		default:
			if l.holds(token) {
				l.count(&l.failedHolders)
			}
			return false, nil
		}
	}
	return won, nil
}

// renew reports whether the script returned 1 and the lock then had the longer TTL.
func (l *renewedLock) renew(c *redis.Client, token string) (bool, error) {
	until := time.Now().Add(renewedLease)
	renewed, err := l.sendRenewal(c, token)
	if !renewed {
		return false, err
	}
	l.extend(token, until)
	left, err := c.PTTL(context.Background(), l.name).Result()
	return left+leaseSlack >= time.Until(until), err
}

func (l *renewedLock) sendRenewal(c *redis.Client, token string) (bool, error) {
	n, err := c.Eval(context.Background(), renewScript, []string{l.name}, token, renewedLease.Milliseconds()).Int()
	return n == 1, err
}

// release tries one node after the other until one answers. If none does, the lock expires.
func (l *renewedLock) release(nodes []*redis.Client, first int, token string) error {
	l.extend(token, time.Time{})
	for i := range 2 * len(nodes) {
		c := nodes[(first+i)%len(nodes)]
		err := c.Eval(context.Background(), releaseScript, []string{l.name}, token).Err()
		if err == nil || outcomeOf(err) == unexpected {
			return ifUnexpected(c, "a release", err)
		}
	}
	return nil
}

func (l *renewedLock) grant(token string, until time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Until(until) <= leaseSlack { // the reply came so late that the next holder may be known already
		return nil
	}
	if left := time.Until(l.until); left > leaseSlack {
		return fmt.Errorf("the lock has two holders: SET NX succeeded %v before the end of a lease", left)
	}
	l.holder, l.until = token, until
	l.grants++
	return nil
}

// extend sets the end of the lease, unless the lock has passed to another client.
func (l *renewedLock) extend(token string, until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.holder == token {
		l.until = until
	}
}

func (l *renewedLock) holds(token string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.holder == token && time.Until(l.until) > leaseSlack
}

func (l *renewedLock) count(events *int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	*events++
}

func (l *renewedLock) judge(*redis.Client) error {
	if l.failedHolders > l.doubtfulAttempts {
		return fmt.Errorf("%d holders could not renew the lock, and only %d attempts had an unknown outcome",
			l.failedHolders, l.doubtfulAttempts)
	}
	return nil
}

func (l *renewedLock) summary() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return fmt.Sprintf("%d holders, %d renewals, %d failed renewals, %d unknown attempts",
		l.grants, l.renewals, l.failedHolders, l.doubtfulAttempts)
}
