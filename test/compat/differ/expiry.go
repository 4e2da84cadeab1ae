package main

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// shortTTL is the TTL of what expires during a seed. No other step runs until it has passed.
const shortTTL = 5 * time.Millisecond

// expiry is an episode in which a key or some of its fields expire.
func expiry(g *generator, client int, key string) {
	ttl := strconv.Itoa(int(shortTTL.Milliseconds()))
	switch {
	case key[0] == 'h' && g.IntN(2) == 0:
		field := "f" + strconv.Itoa(g.IntN(12))
		g.add(expiring{single(client, "hpexpire", key, ttl, "fields", "1", field), []string{"hexists", key, field}})
	case g.IntN(2) == 0:
		g.add(expiring{single(client, "set", key, "brief", "px", ttl), []string{"exists", key}})
	default:
		g.add(expiring{single(client, "pexpire", key, ttl), []string{"exists", key}})
	}
}

// expiring is a step that sets a short TTL and waits for its end.
type expiring struct {
	request
	probe []string // makes Redis notice the expiry
}

func (e expiring) run(t *trial) error {
	if t.blocked != nil && t.blocked.call.name()[0] == 'x' { // it could wake before or after the expiry
		if err := t.unblock(); err != nil {
			return err
		}
	}
	t.expiring = true
	err := e.request.run(t)
	t.expiring = false
	if err != nil {
		return err
	}
	if e.probe[0] == "hexists" {
		t.expiredIn = append(t.expiredIn, e.probe[1])
	}
	t.pause(2 * shortTTL)
	if _, err := t.oracle.Do([][]string{e.probe}); err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	return t.checkOthers()
}

// awaitExpiry lets the TTL pass that the current request may have set, so that no key expires while it is read.
func (t *trial) awaitExpiry() {
	if t.expiring {
		t.pause(2 * shortTTL)
	}
}

// memoryLimit is an episode in which the nodes are above maxmemory and may not evict. Redis has no limit, and does not
// get the writes that shoal refuses.
func memoryLimit(g *generator) {
	g.add(limitMemory{})
	for range 5 {
		one(g.Rand, g.episodes...)(g)
	}
	g.add(liftMemoryLimit{})
}

type (
	limitMemory     struct{}
	liftMemoryLimit struct{}
)

func (limitMemory) run(t *trial) error { return t.limitMemory("noeviction") }

func (t *trial) limitMemory(policy string) error {
	if err := t.unblock(); err != nil {
		return err
	}
	if err := t.awaitChange(); err != nil {
		return err
	}
	t.logf(nil, "maxmemory is 1 byte, with %s", policy)
	t.memoryLimited = true
	return t.cluster.askEach("config", "set", "maxmemory-policy", policy, "maxmemory", "1")
}

func (liftMemoryLimit) run(t *trial) error {
	if !t.memoryLimited {
		return nil
	}
	t.logf(nil, "maxmemory is 0")
	if err := t.cluster.askEach("config", "set", "maxmemory", "0", "maxmemory-policy", "noeviction"); err != nil {
		return err
	}
	err := t.awaitWrites()
	t.memoryLimited = false
	return err
}

// eviction is an episode in which everything that a policy allows is evicted, while a client watches a key.
func eviction(g *generator) {
	client, key := g.client(), g.key()
	policy := one(g.Rand, "allkeys-", "volatile-") + one(g.Rand, "lru", "lfu", "random")
	g.add(single(client, "watch", key), evict{policy}, request{client, []unit{g.transaction(key)}})
	g.fillAll()
}

// evict is a step that lowers maxmemory on both sides until nothing is left to evict.
type evict struct{ policy string }

func (e evict) run(t *trial) error {
	if err := t.limitMemory(e.policy); err != nil {
		return err
	}
	existing, err := listKeys(t.oracle)
	if err != nil {
		return err
	}
	if _, err := ask(t.oracle, "config", "set", "maxmemory-policy", e.policy, "maxmemory", "1"); err != nil {
		return err
	}
	var left []string
	err = t.eventually("Redis evicts", func() error {
		before, _ := listKeys(t.oracle)
		t.pause(5 * time.Millisecond)
		var err error
		if left, err = listKeys(t.oracle); err == nil && !slices.Equal(before, left) {
			err = fmt.Errorf("%v are left", left)
		}
		return err
	})
	if err != nil {
		return err
	}
	t.noteEvictions(existing, left)
	if _, err := ask(t.oracle, "config", "set", "maxmemory", "0"); err != nil {
		return err
	}
	err = t.eventually("shoal evicts the same keys as Redis", func() error {
		listed, err := t.cluster.serving()[0].ask(t.database, "keys", "*")
		if ours := texts(listed.Sorted(1)); err == nil && len(ours) != len(left) {
			err = fmt.Errorf("redis-server keeps %v, and shoal %v", left, ours)
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := (liftMemoryLimit{}).run(t); err != nil {
		return err
	}
	return t.checkOthers()
}
