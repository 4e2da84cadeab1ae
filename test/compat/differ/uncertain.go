package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"shoal/test/resptest"
)

// Databases of Redis in which resolve keeps copies of keys
const (
	beforeDatabase  = 14
	matchedDatabase = 15
)

// maxUnknown bounds the parts of a request whose outcomes are combined freely. Further ones share the last outcome.
const maxUnknown = 9

// resolve brings Redis in step after a request with unknown outcomes. It tries on Redis every combination of applied
// and omitted units, and keeps the one that gives shoal's replies and contents. If a unit is not atomic, each key may
// instead match a different combination. It is a failure if nothing matches.
func (t *trial) resolve(c *client, answers []answer) error {
	t.counts["unknown outcomes"]++
	if err := t.awaitChange(); err != nil {
		return err
	}
	if waiting := t.abandonBlocked(); waiting != nil {
		answers = append(answers, *waiting)
	}
	if err := t.reconnectAll(); err != nil { // the attempts would disturb watches and caches
		return err
	}
	t.awaitExpiry()
	ours, err := t.contentsAt(t.cluster.serving()[0])
	if err != nil {
		return err
	}
	if err := t.copyDatabase(t.database, beforeDatabase); err != nil {
		return err
	}
	parts, atomic := t.split(answers)
	var keys []string
	for _, a := range answers {
		keys = append(keys, a.keys()...)
	}
	if _, err := t.oracle.Do([][]string{selectDB(matchedDatabase), {"flushdb"}, selectDB(t.database)}); err != nil {
		return err
	}
	unmatched := maps.Clone(ours)
	for mask := range 1 << min(maxUnknown, countUnknown(parts)) {
		sameReplies, err := t.attempt(c, parts, mask)
		if err != nil {
			return err
		}
		t.awaitExpiry()
		theirs, err := readContents(t.oracle)
		if err != nil {
			return err
		}
		if sameReplies && theirs.differs(ours) == nil {
			t.logf(keys, "the unknown outcomes were %b, from the last to the first", mask)
			return t.dropCopies()
		}
		if err := t.keepMatches(theirs, ours, unmatched, mask == 0); err != nil {
			return err
		}
	}
	if atomic || len(unmatched) > 0 {
		return failf("unknown outcome", keys, "no outcome of the request explains its replies and the contents; "+
			"keys that match none: %v", slices.Sorted(maps.Keys(unmatched)))
	}
	t.logf(keys, "the request was applied in part")
	if err := t.copyDatabase(matchedDatabase, t.database); err != nil {
		return err
	}
	return t.dropCopies()
}

// dropCopies ends the attempts. Redis tracks keys by name alone, so evicting a copy would invalidate the original.
func (t *trial) dropCopies() error {
	_, err := askAll(t.oracle, [][]string{
		selectDB(beforeDatabase), {"flushdb"}, selectDB(matchedDatabase), {"flushdb"}, selectDB(t.database),
	})
	if err != nil {
		return err
	}
	return t.reconnectAll()
}

// split divides transactions that have an unknown outcome and are not atomic into their commands.
func (t *trial) split(answers []answer) (parts []answer, atomic bool) {
	atomic = true
	for _, a := range answers {
		if a.outcome != unknown || a.atomicIn(t.scenario) {
			parts = append(parts, a)
			continue
		}
		atomic = false
		for _, c := range a.calls {
			parts = append(parts, answer{unit: unit{wrapper: inMulti, calls: []call{c}}, outcome: unknown})
		}
	}
	return parts, atomic
}

func countUnknown(answers []answer) (n int) {
	for _, a := range answers {
		if a.outcome == unknown {
			n++
		}
	}
	return n
}

// attempt resets Redis to its state before the request, and runs the applied units and the unknown ones in the mask.
func (t *trial) attempt(c *client, answers []answer, mask int) (sameReplies bool, _ error) {
	if err := t.copyDatabase(beforeDatabase, t.database); err != nil {
		return false, err
	}
	sameReplies, seen := true, 0
	for _, a := range answers {
		chosen := a.outcome == applied
		if a.outcome == unknown {
			chosen = mask>>min(seen, maxUnknown-1)&1 == 1
			seen++
		}
		if !chosen || a.has("watch") {
			continue
		}
		commands := a.commands()
		if a.has("flushall") {
			commands = [][]string{{"flushdb"}} // which spares the copies
		}
		theirs, err := c.redis.Do(commands)
		if err != nil {
			return false, fmt.Errorf("redis-server: %w", err)
		}
		if a.outcome == applied && t.compare(a, theirs) != nil {
			sameReplies = false
		}
	}
	return sameReplies, nil
}

// keepMatches saves the keys that have shoal's value in this attempt, and removes them from unmatched. The first
// attempt adds the keys that only Redis has.
func (t *trial) keepMatches(theirs, ours, unmatched contents, first bool) error {
	for key := range theirs {
		if first && ours[key] == nil {
			unmatched[key] = nil
		}
	}
	for key := range unmatched {
		if !theirs[key].equal(ours[key]) {
			continue
		}
		delete(unmatched, key)
		if _, err := ask(t.oracle, "copy", key, key, "db", strconv.Itoa(matchedDatabase)); err != nil {
			return err
		}
	}
	return nil
}

// copyDatabase replaces one database of Redis with a copy of another.
func (t *trial) copyDatabase(from, to int) error {
	const script = "redis.call('select', ARGV[2]) redis.call('flushdb') redis.call('select', ARGV[1]) " +
		"for _, key in ipairs(redis.call('keys', '*')) do redis.call('copy', key, key, 'db', ARGV[2]) end"
	_, err := ask(t.oracle, "eval", script, "0", strconv.Itoa(from), strconv.Itoa(to))
	return err
}

func selectDB(database int) []string { return []string{"select", strconv.Itoa(database)} }

// ask sends one command, and turns an error reply into an error.
func ask(c *resptest.Client, args ...string) (resptest.Reply, error) {
	replies, err := askAll(c, [][]string{args})
	if err != nil {
		return resptest.Reply{}, err
	}
	return replies[0], nil
}

// askAll sends a pipeline, and turns the first error reply into an error.
func askAll(c *resptest.Client, commands [][]string) ([]resptest.Reply, error) {
	replies, err := c.Do(commands)
	if i := slices.IndexFunc(replies, resptest.Reply.Failed); i >= 0 && err == nil {
		err = replyError{call{args: commands[i]}, replies[i]}
	}
	return replies, err
}

// replyError is an error reply to a command that has to succeed.
type replyError struct {
	call  call
	reply resptest.Reply
}

func (e replyError) Error() string {
	return abbreviated(e.call.String(), 100) + ": " + e.reply.String()
}
