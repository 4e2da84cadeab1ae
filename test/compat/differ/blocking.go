package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"shoal/test/resptest"
)

// blockingForms are indexed by the first letter of the keys that they wait for. None has a timeout.
var blockingForms = map[string][]kind{
	"l": kinds(`
blpop LIST+ 0
brpop LIST 0
blmove LIST LIST (left | right) (left | right) 0
brpoplpush LIST LIST 0
blmpop 0 2 LIST LIST (left | right) [count 2]`),
	"z": kinds(`
bzpopmin ZSET+ 0
bzpopmax ZSET 0
bzmpop 0 2 ZSET ZSET (min | max) [count 2]`),
	"x": kinds(`
xread count 3 block 0 streams STREAM NEARID
xreadgroup group GROUP CONSUMER block 0 streams STREAM >`),
}

// blockingCommand is an episode in which a client waits for a key, usually an empty one, and others use it.
func blockingCommand(g *generator) {
	client := g.client()
	g.useSlotOf("")
	c := g.write(one(g.Rand, blockingForms[g.words.letters[0]]...))
	keys := c.keys()
	if g.IntN(4) != 0 {
		g.add(single(client, append([]string{"del"}, keys...)...))
	}
	if c.name() == "xreadgroup" {
		g.add(single(client, "xgroup", "create", keys[0], c.args[2], "0", "mkstream"))
	}
	g.add(block{client: client, call: c})
	g.disturb(client, keys[0])
	g.disturb(client, one(g.Rand, keys...))
}

// block is a step that sends a blocking command. The client waits until it is served, or until it has its next step.
// Only one client waits at a time, because two nodes cannot tell exactly which has waited longer.
type block struct {
	client int
	call   call
	waited bool // Redis did not answer at once

	released bool // CLIENT UNBLOCK may have ended the wait in shoal
}

func (b block) unit() unit { return unit{calls: []call{b.call}} }

// losesConsumerTo reports whether a command deletes the consumer of a blocked XREADGROUP. The read creates it anew
// whenever it runs again, and shoal runs it after more changes of the stream than Redis does.
func (b block) losesConsumerTo(c call) bool {
	return b.call.name() == "xreadgroup" &&
		slices.Equal(c.args, []string{"xgroup", "delconsumer", b.call.keys()[0], b.call.args[2], b.call.args[3]})
}

func (b block) run(t *trial) error {
	if err := t.unblock(); err != nil {
		return err
	}
	c, err := t.ready(b.client)
	if err != nil || t.mayRefuseGrowth() && t.grows(b.call) {
		return err
	}
	t.logf(b.call.keys(), "%s: %s", c, b.call)
	// Redis has run both commands by the time that it answers the first.
	if err := c.redis.Send([][]string{{"ping"}, b.call.args}); err != nil {
		return err
	}
	if _, err := c.redis.Receive(); err != nil {
		return err
	}
	t.blocked = &b
	if err := c.shoal.Send([][]string{b.call.args}); err != nil {
		return t.lostConnection(c, err)
	}
	if err := t.checkOthers(); err != nil || t.blocked == nil {
		return err
	}
	t.counts["blocked clients"]++
	t.blocked.waited = true
	return t.awaitBlocked(c)
}

// awaitBlocked waits until the client's node reports it as blocked.
func (t *trial) awaitBlocked(c *client) error {
	for end := time.Now().Add(t.patience); time.Now().Before(end); t.pause(time.Millisecond) {
		control, err := c.node.control(t.database)
		blocked := false
		if err == nil {
			blocked, err = isBlocked(control, c.shoalID)
		}
		if err != nil {
			return t.lostConnection(c, err)
		}
		if blocked {
			return nil
		}
	}
	return t.unblock() // which shows what the client got instead
}

func isBlocked(c *resptest.Client, id string) (bool, error) {
	list, err := ask(c, "client", "list", "id", id)
	_, rest, _ := strings.Cut(list.Text, " flags=")
	flags, _, _ := strings.Cut(rest, " ")
	return strings.Contains(flags, "b"), err
}

// checkBlocked expects shoal to serve the blocked client if Redis has.
func (t *trial) checkBlocked() error {
	if t.blocked == nil {
		return nil
	}
	blocked, err := isBlocked(t.oracle, t.clients[t.blocked.client].redisID)
	if blocked && err == nil {
		blocked, err = t.wakeRedisIfReady()
	}
	if blocked || err != nil {
		return err
	}
	return t.compareBlocked()
}

// wakeRedisIfReady repeats a blocked pop on Redis if one of its keys has elements. Unlike shoal, Redis does not notice
// when a command such as ZUNIONSTORE overwrites a key of another type.
func (t *trial) wakeRedisIfReady() (blocked bool, err error) {
	c, pop := t.clients[t.blocked.client], t.blocked.call
	if ready, err := t.canPop(pop); !ready || err != nil {
		return true, err
	}
	if _, err := ask(t.oracle, "client", "unblock", c.redisID); err != nil {
		return true, err
	}
	if _, err := c.redis.Receive(); err != nil {
		return true, err
	}
	return false, c.redis.Send([][]string{pop.args})
}

// canPop reports whether a blocking command is a pop for which Redis has elements.
func (t *trial) canPop(pop call) (bool, error) {
	sources := pop.keys()
	switch pop.name() {
	case "xread", "xreadgroup":
		return false, nil
	case "blmove", "brpoplpush":
		sources = sources[:1]
	}
	for _, key := range sources {
		kind, err := ask(t.oracle, "type", key)
		if err != nil || kind.Text == poppedType(pop) {
			return err == nil, err
		}
	}
	return false, nil
}

func poppedType(pop call) string {
	if strings.HasPrefix(pop.name(), "bz") {
		return "zset"
	}
	return "list"
}

// unblock ends the wait of the blocked client, if there is one.
func (t *trial) unblock() error {
	if t.blocked == nil {
		return nil
	}
	c := t.clients[t.blocked.client]
	if _, err := ask(t.oracle, "client", "unblock", c.redisID); err != nil {
		return err
	}
	t.blocked.released = t.unblockShoal(c)
	return t.compareBlocked()
}

// unblockShoal repeats CLIENT UNBLOCK for a moment, because the command may be between two waits. If the client was
// served or its node has failed, its reply shows that. It reports whether it may have ended the wait.
func (t *trial) unblockShoal(c *client) bool {
	for end := time.Now().Add(t.patience); time.Now().Before(end); t.pause(time.Millisecond) {
		reply, err := c.node.ask(t.database, "client", "unblock", c.shoalID)
		if err != nil || reply.Text == "1" {
			return true
		}
		if c.shoal.HasInput() {
			break
		}
	}
	return false
}

// compareBlocked reads the replies to the blocking command.
func (t *trial) compareBlocked() error {
	c, u := t.clients[t.blocked.client], t.blocked.unit()
	waited, released := t.blocked.waited, t.blocked.released
	theirs, err := c.redis.Receive()
	if err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	ours, err := c.shoal.Receive()
	t.blocked = nil
	t.logf(u.keys(), "%s: the reply to %s is %s", c, u, abbreviated(ours.String(), 200))
	prefix := errorPrefix(ours)
	if err != nil {
		prefix = brokenConnection
	}
	if prefix != "" && t.permits(prefix, u.calls) {
		return t.discard(u.keys()) // Redis cannot take back what it has served
	}
	if err != nil {
		return failf("blocked client", u.keys(), "Redis answered %s with %s, and shoal did not: %v", u, theirs, err)
	}
	if isNull(ours) && !released {
		return failf("blocked client", u.keys(), "%s timed out in shoal, although it has no timeout", u)
	}
	if waited && strings.HasPrefix(theirs.Text, "WRONGTYPE") && !ours.Failed() {
		if theirs, err = t.popPastOtherTypes(c, u.calls[0]); err != nil {
			return fmt.Errorf("redis-server: %w", err)
		}
	}
	a := answer{unit: u, replies: []resptest.Reply{ours}}
	t.noteReads(c, a)
	return t.compare(a, []resptest.Reply{theirs})
}

// popPastOtherTypes repeats a blocking pop on Redis without the keys that got another type during the wait. Redis
// checks all keys again when one is ready, and shoal passes over those.
func (t *trial) popPastOtherTypes(c *client, pop call) (resptest.Reply, error) {
	wanted, args := poppedType(pop), slices.Clone(pop.args)
	for i, arg := range args {
		if !strings.Contains(pop.name(), "pop") || pop.name() == "brpoplpush" || !slices.Contains(pop.keys(), arg) {
			continue
		}
		has, err := ask(t.oracle, "type", arg)
		if err != nil {
			return resptest.Reply{}, err
		}
		if has.Text != wanted {
			args[i] = "absent"
		}
	}
	replies, err := c.redis.Do([][]string{{"multi"}, args, {"exec"}}) // so that it does not block
	if err != nil {
		return resptest.Reply{}, err
	}
	return replies[2].Items[0], nil
}

// abandonBlocked ends the wait before Redis has caught up. It returns the command in a form that does not wait.
func (t *trial) abandonBlocked() *answer {
	if t.blocked == nil {
		return nil
	}
	c, b := t.clients[t.blocked.client], t.blocked
	t.unblockShoal(c)
	ours, err := c.shoal.Receive()
	t.blocked = nil
	a := &answer{unit: unit{wrapper: inMulti, calls: []call{b.call}}, outcome: unknown}
	if err == nil && isNull(ours) {
		a.outcome = refused
	}
	_, _ = ask(t.oracle, "client", "unblock", c.redisID) // the next command reports a failure of Redis
	return a
}
