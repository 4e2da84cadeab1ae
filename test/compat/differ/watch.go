package main

import (
	"fmt"
	"slices"
)

// watchedTransaction is an episode in which a client watches keys, others use them, and the client commits.
func watchedTransaction(g *generator) {
	client, key := g.client(), g.key()
	if g.IntN(5) == 0 {
		g.add(single(g.client(), "del", key))
	}
	watch := single(client, "watch", key)
	if g.IntN(3) == 0 {
		watch = single(client, "watch", key, g.key())
	}
	g.add(watch)
	g.disturb(client, key)
	if g.IntN(8) == 0 {
		aimedRequest(g, client, key)
	}
	g.add(request{client: client, units: []unit{g.transaction(one(g.Rand, key, key, ""))}})
}

// watching is what the test knows about a client's WATCH.
type watching struct {
	keys      []string
	idleWrite bool // a command of idleWrites has named one of the keys
	disturbed bool // the manual permits a needless abort
}

// idleWrites are the commands that abort a WATCH in Redis, and invalidate caches, even if they change nothing.
var idleWrites = []string{"pfcount"}

// noteIdleWrites records the keys for which Redis may have reported a write that changed nothing.
func (t *trial) noteIdleWrites(u unit) {
	for _, call := range u.calls {
		if !slices.Contains(idleWrites, call.name()) {
			continue
		}
		for _, c := range t.clients {
			for _, key := range call.keys() {
				c.watch.idleWrite = c.watch.idleWrite || slices.Contains(c.watch.keys, key)
				c.cache.invalidated[key] = true
			}
		}
	}
}

// followWatch ends the WATCH in Redis when shoal has ended a transaction, and compares the two verdicts.
func (t *trial) followWatch(c *client, a answer) error {
	if a.has("watch") {
		c.watch.keys = append(c.watch.keys, a.keys()...)
		c.watch.disturbed = c.watch.disturbed || t.change != nil || a.outcome != applied
	}
	if a.wrapper != inMulti {
		return nil
	}
	watch := c.watch
	c.watch = watching{}
	if watch.keys == nil && a.outcome != aborted {
		return nil
	}
	verdict, err := c.redis.Do([][]string{{"multi"}, {"exec"}})
	if err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	written := isNull(verdict[1])
	committed := a.outcome == applied && a.results(a.replies) != nil
	switch {
	case written && committed && !watch.idleWrite:
		return failf("missed write", watch.keys, "EXEC succeeded, although Redis saw a write to %v", watch.keys)
	case written:
		t.counts["watches of a written key"]++
	case a.outcome == aborted && !watch.disturbed:
		return failf("needless abort", watch.keys, "EXEC was aborted, although Redis saw no write to %v", watch.keys)
	case a.outcome == aborted:
		t.counts[needlessAborts]++
		fallthrough
	default:
		t.counts[quietWatches]++
	}
	return nil
}

const (
	quietWatches   = "watches without a write"
	needlessAborts = "needless aborts"
)
