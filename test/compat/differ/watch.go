package main

import (
	"fmt"
	"slices"
	"strconv"
	"time"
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
	idleWrite bool // Redis may have reported a write that changed nothing
	missing   bool // one of the keys did not exist
	excused   bool // the manual permits a needless abort, whatever the cluster's state
	began     time.Time
}

// handoverTime is how long after a change of the cluster its coordinators may still change.
const handoverTime = 3 * time.Second

const electionsField = "strong_elections_won"

// mayAbort reports whether the manual permits EXEC to return nil without a write.
func (t *trial) mayAbort(w watching) bool {
	disturbed := t.change != nil || w.began.Before(t.cluster.changedAt.Add(handoverTime))
	if !disturbed && t.strong { // a leader also hands over to spread the load
		elections, _ := t.cluster.sum(electionsField) // without the number, nothing is excused
		disturbed = elections > t.elections
	}
	return w.excused || w.missing && (disturbed || t.adoptsClocks()) || t.blameEviction(w.keys)
}

// adoptsClocks reports whether a healthy coordinator may learn of dots only from another site's clock or log: those of
// copies that were left out, and those that the write of a heavy collection has skipped.
func (t *trial) adoptsClocks() bool {
	return t.congested || t.otherNodes > 0 && !t.strong && t.values.heavy
}

// noteEvictions records the keys that an eviction has removed. A strong database keeps no record of them.
func (t *trial) noteEvictions(before, after []string) {
	for _, key := range before {
		if !t.strong && !slices.Contains(after, key) && !slices.Contains(t.evicted, key) {
			t.evicted = append(t.evicted, key)
		}
	}
}

// blameEviction reports whether clearing the record of an eviction may have aborted a transaction. That happens once
// for each eviction, so a key that is the only possible cause excuses no further abort.
func (t *trial) blameEviction(watched []string) bool {
	others := slices.DeleteFunc(slices.Clone(t.evicted), func(key string) bool { return slices.Contains(watched, key) })
	causes := len(t.evicted) - len(others)
	if causes == 0 {
		return false
	}
	if causes == 1 {
		t.evicted = others
	}
	t.counts[evictionAborts]++
	return true
}

// beginWatch records a WATCH.
func (t *trial) beginWatch(c *client, a answer) error {
	keys := a.keys()
	existing, err := ask(t.oracle, append([]string{"exists"}, keys...)...)
	if err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	if c.watch.keys == nil {
		c.watch.began = time.Now()
	}
	c.watch.keys = append(c.watch.keys, keys...)
	c.watch.missing = c.watch.missing || existing.Text != strconv.Itoa(len(keys))
	hasExpiredField := slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(t.expiredIn, key) })
	c.watch.excused = c.watch.excused || a.outcome != applied || hasExpiredField
	return nil
}

// trimmedLengths returns the lengths in Redis of the lists that a unit trims.
func (t *trial) trimmedLengths(u unit) map[string]string {
	lengths := map[string]string{}
	for _, c := range u.calls {
		if c.name() == "ltrim" {
			length, _ := ask(t.oracle, "llen", c.key()) // the key may have another type
			lengths[c.key()] = length.Text
		}
	}
	return lengths
}

// noteExceptions records the commands that only one of the two sides takes for a write. Redis does so for PFCOUNT, and
// for an LTRIM that removes nothing. before holds the trimmedLengths from before the unit.
func (t *trial) noteExceptions(u unit, before map[string]string) {
	after := t.trimmedLengths(u)
	for _, call := range u.calls {
		idle := call.name() == "pfcount" || call.name() == "ltrim" && before[call.key()] == after[call.key()]
		for _, c := range t.clients {
			for _, key := range call.keys() {
				watched := slices.Contains(c.watch.keys, key)
				c.watch.idleWrite = c.watch.idleWrite || watched && idle
				c.watch.excused = c.watch.excused || watched && call.name() == "xsetid"
				if idle {
					c.cache.invalidated[key] = true
					c.cache.uncached = append(c.cache.uncached, key) // the same pipeline may read it again
				}
			}
		}
	}
}

// followWatch ends the WATCH in Redis when shoal has ended a transaction, and compares the two verdicts.
func (t *trial) followWatch(c *client, a answer) error {
	if a.has("watch") {
		return t.beginWatch(c, a)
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
	if !written && slices.ContainsFunc(watch.keys, func(key string) bool { return slices.Contains(t.evicted, key) }) {
		t.counts[evictionWatches]++
	}
	committed := a.outcome == applied && a.results(a.replies) != nil
	switch {
	case written && committed && !watch.idleWrite:
		return failf("missed write", watch.keys, "EXEC succeeded, although Redis saw a write to %v", watch.keys)
	case written:
		t.counts["watches of a written key"]++
	case a.outcome == aborted && !t.mayAbort(watch):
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
	quietWatches    = "watches without a write"
	needlessAborts  = "needless aborts"
	evictionWatches = "watches without a write, after an eviction"
	evictionAborts  = "needless aborts, after an eviction"
)
