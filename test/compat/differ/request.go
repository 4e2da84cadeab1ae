package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"shoal/test/resptest"
)

// request is a step in which a client sends a pipeline. shoal gets it first, and Redis then gets what shoal applied.
type request struct {
	client int
	units  []unit
}

// answer is what shoal replied to a unit.
type answer struct {
	unit
	replies  []resptest.Reply
	outcome  outcome
	inherits bool // it ran on keys in which the two sides had parted
}

type outcome int

const (
	applied outcome = iota // Redis must give the same replies
	refused                // nothing was written
	aborted                // by WATCH
	unknown
)

// clusterError matches the errors that depend on the cluster's state, and so have no counterpart in the oracle.
var clusterError = regexp.MustCompile(`\b(NOREPLICAS|CLUSTERDOWN|TRYAGAIN|LOADING|MISCONF|OOM|UNCERTAIN)\b`)

// errorPrefix returns the prefix of a reply that is a cluster error, or "".
func errorPrefix(r resptest.Reply) string {
	if !r.Failed() {
		return ""
	}
	if corruptionError.MatchString(r.Text) {
		return corruptCopy
	}
	return clusterError.FindString(r.Text)
}

var corruptionError = regexp.MustCompile(`copy of the key is corrupt|cannot read its copy of a key|has corrupt rows`)

// These stand among the prefixes of errors for a missing reply, and for the errors about a corrupt row.
const (
	brokenConnection = "no reply"
	corruptCopy      = "corrupt copy"
)

func (r request) run(t *trial) error {
	c, err := t.ready(r.client)
	if err != nil {
		return err
	}
	// A blocked client is served after the push returns, so a pipeline could take the element first.
	if t.blocked != nil && len(r.units) > 1 {
		for _, u := range r.units {
			if err := (request{r.client, []unit{u}}).run(t); err != nil {
				return err
			}
		}
		return nil
	}
	u := r.units[0]
	inSteps := u.wrapper == inMulti && !u.atomicIn(t.scenario) // a blocked client could be served in its middle
	if inSteps || t.blocked != nil && slices.ContainsFunc(u.calls, t.blocked.losesConsumerTo) {
		if err := t.unblock(); err != nil {
			return err
		}
	}
	answers, err := t.askShoal(c, r.units)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(answers, func(a answer) bool { return a.outcome == unknown }) {
		return t.resolve(c, answers)
	}
	if err := t.followAll(c, answers); err != nil {
		return err
	}
	return t.checkOthers()
}

// followAll follows the units of a pipeline. If the two sides part for a permitted reason, shoal has already run the
// later units on its own values, so the keys are discarded only at the end.
func (t *trial) followAll(c *client, answers []answer) error {
	var parted []string
	for _, a := range answers {
		a.inherits = len(parted) > 0 && a.dependsOn(parted)
		err := t.follow(c, a)
		if err == errParted {
			parted = append(parted, a.keys()...)
		} else if err != nil {
			return err
		}
	}
	if len(parted) == 0 {
		return nil
	}
	slices.Sort(parted)
	return t.discard(slices.Compact(parted))
}

// askShoal sends units to shoal, and checks that the cluster's state permits the errors among the replies.
func (t *trial) askShoal(c *client, units []unit) (answers []answer, _ error) {
	var commands [][]string
	for _, u := range units {
		commands = append(commands, u.commands()...)
	}
	t.counts["commands"] += len(commands)
	replies, broken := c.shoal.Do(commands)
	for _, u := range units {
		n := len(u.commands())
		a := answer{unit: u, replies: replies[:min(n, len(replies))]}
		replies = replies[len(a.replies):]
		if len(a.replies) < n {
			t.logf(u.keys(), "%s: %s => %v", c, u, broken)
			if errors.Is(broken, os.ErrDeadlineExceeded) || !t.permits(brokenConnection, u.calls) {
				return nil, failf("connection", u.keys(), "no reply to %s: %v", u, broken)
			}
			answers = append(answers, answer{unit: u, outcome: unknown})
			continue
		}
		t.logf(u.keys(), "%s: %s => %s", c, u, abbreviated(a.replies[n-1].String(), 200))
		a, err := t.classify(a)
		if err != nil {
			return nil, err
		}
		answers = append(answers, a)
	}
	return answers, nil
}

// classify finds the outcome of a unit. It removes the calls that were refused from one that was otherwise applied.
func (t *trial) classify(a answer) (answer, error) {
	results := a.results(a.replies)
	wrapped := a.wrapper != alone && results != nil
	examined := a.replies
	if wrapped {
		examined = results
	}
	var prefixes []string
	for _, reply := range examined {
		prefix := errorPrefix(reply)
		if prefix == "" {
			continue
		}
		if !t.permits(prefix, a.calls) {
			return a, failf("error "+prefix, a.keys(), "this state does not permit the reply to %s: %s", a.unit, reply)
		}
		prefixes = append(prefixes, prefix)
	}
	switch {
	case len(prefixes) == 0 && a.wrapper == inMulti && isNull(a.replies[len(a.replies)-1]):
		a.outcome = aborted
	case len(prefixes) == 0:
	case slices.Contains(prefixes, "UNCERTAIN") || !a.atomicIn(t.scenario):
		a.outcome = unknown
	case !wrapped || len(prefixes) == len(results):
		a.outcome = refused
	default:
		return a.withoutRefused(), nil
	}
	return a, nil
}

// withoutRefused returns a transaction or script without the calls that got a cluster error.
func (a answer) withoutRefused() answer {
	result := a.replies[len(a.replies)-1]
	kept := answer{unit: unit{wrapper: a.wrapper, declared: a.declared}, replies: []resptest.Reply{{Kind: result.Kind}}}
	for i, item := range result.Items {
		if errorPrefix(item) == "" {
			kept.calls = append(kept.calls, a.calls[i])
			kept.replies[0].Items = append(kept.replies[0].Items, item)
		}
	}
	return kept
}

func isNull(r resptest.Reply) bool { return r.Null || r.Kind == '_' }

// follow makes Redis do what shoal did with a unit, and compares the replies.
func (t *trial) follow(c *client, a answer) error {
	if err := t.followWatch(c, a); err != nil || a.outcome != applied {
		return err
	}
	if a.has("flushdb", "flushall") {
		keys, err := listKeys(t.oracle)
		if err != nil {
			return fmt.Errorf("redis-server: %w", err)
		}
		t.flushed = keys
	}
	lengths := t.trimmedLengths(a.unit)
	theirs, err := c.redis.Do(a.commands())
	if err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	t.noteReads(c, a)
	t.noteExceptions(a.unit, lengths)
	if a.inherits {
		return errParted
	}
	return t.compare(a, theirs)
}

// compare checks shoal's replies to a unit against those of Redis.
func (t *trial) compare(a answer, theirs []resptest.Reply) error {
	calls, want, got := a.calls, a.results(theirs), a.results(a.replies)
	if want == nil || got == nil {
		commands := a.commands()
		calls = []call{{args: commands[len(commands)-1]}}
		want, got = theirs[len(theirs)-1:], a.replies[len(a.replies)-1:]
	}
	for i, c := range calls {
		if same(c.compare, want[i], got[i]) {
			continue
		}
		d := explanation(t.reference, c, want[i], got[i])
		if d != nil && d.last {
			return errParted
		}
		if d == nil {
			theirs, ours := excerpts(want[i].String(), got[i].String())
			return failf("reply of "+c.name(), a.keys(), "%s\n    redis-server: %s\n    shoal:        %s",
				abbreviated(c.String(), 300), theirs, ours)
		}
	}
	return nil
}

// excerpts shortens two texts to the place where they begin to differ.
func excerpts(a, b string) (string, string) {
	equal := 0
	for equal < min(len(a), len(b)) && a[equal] == b[equal] {
		equal++
	}
	if equal > 150 {
		a, b = "..."+a[equal-60:], "..."+b[equal-60:]
	}
	return abbreviated(a, 300), abbreviated(b, 300)
}

// discard deletes keys on both sides, after the two have come to hold different values for a permitted reason.
func (t *trial) discard(keys []string) error {
	t.counts["keys discarded"] += len(keys)
	t.logf(keys, "both sides delete %s", strings.Join(keys, " "))
	if err := t.reconnectAll(); err != nil {
		return err
	}
	for _, key := range keys {
		if _, err := ask(t.oracle, "del", key); err != nil {
			return err
		}
		err := t.eventually("a key can be deleted", func() error {
			_, err := t.cluster.serving()[0].ask(t.database, "del", key)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
