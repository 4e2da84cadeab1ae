package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"shoal/test/resptest"
)

// step is one thing that happens in a seed. A step must make sense without the others, so that a failure can be shrunk.
type step interface {
	run(t *trial) error
}

// trial is one run of a scenario's steps, on a cluster and on Redis.
type trial struct {
	*scenario
	*bench
	ctx     context.Context
	oracle  *resptest.Client // the test's own connection to Redis
	clients [clientCount]*client

	change        *change // nil while the cluster is healthy
	memoryLimited bool
	expiring      bool     // the current request sets a shortTTL
	blocked       *block   // nil unless a client waits
	flushed       []string // the keys that the last flush removed
	expiredIn     []string // the hashes in which a field has expired
	evicted       []string // the keys whose record of an eviction may still be cleared
	elections     int      // that the cluster had held before the trial
	userVersion   int      // changes of the restricted user so far
	spoiled       bool     // the cluster must not be used again

	transcript []line
	counts     map[string]int
}

// line is a line of a transcript, with the keys that it concerns.
type line struct {
	keys []string
	text string
}

// failure is a violation that a trial has found, as opposed to an error of the test's own machinery.
type failure struct {
	kind string // shrinking preserves it
	keys []string
	text string
}

func (f *failure) Error() string { return f.kind + ": " + f.text }

func failf(kind string, keys []string, format string, args ...any) error {
	return &failure{kind: kind, keys: keys, text: fmt.Sprintf(format, args...)}
}

func (t *trial) logf(keys []string, format string, args ...any) {
	t.transcript = append(t.transcript, line{keys, fmt.Sprintf(format, args...)})
}

// client is a connection to a node and its twin at Redis.
type client struct {
	number           int // also the index of the node that it prefers
	node             *node
	shoal, redis     *resptest.Client
	shoalID, redisID string
	watch            watching
	cache            cache
}

func (c *client) String() string { return fmt.Sprintf("client %d at %s", c.number, c.node.Name) }

func (c *client) close() {
	if c.shoal != nil {
		c.shoal.Close()
	}
	if c.redis != nil {
		c.redis.Close()
	}
	*c = client{number: c.number, cache: cache{invalidated: map[string]bool{}}}
}

// statePace is the pause between steps while the cluster is not healthy, so that they meet each stage of a change.
const statePace = 8 * time.Millisecond

// play runs steps, and then compares everything through every node.
func (t *trial) play(steps []step) error {
	defer t.close()
	if err := t.prepare(); err != nil {
		return err
	}
	var err error
	for _, s := range append(slices.Clone(steps), endState{}, liftMemoryLimit{}, finish{}) {
		if err = errors.Join(s.run(t), t.ctx.Err()); err != nil {
			break
		}
		if t.change != nil {
			t.pause(statePace)
		}
	}
	if changeErr := t.awaitChange(); changeErr != nil {
		err = changeErr
	}
	if cause := t.cluster.healthy(); cause != nil {
		return cause
	}
	return err
}

func (t *trial) prepare() (err error) {
	for i := range t.clients {
		t.clients[i] = &client{number: i}
		t.clients[i].close()
	}
	if t.oracle, err = t.redis.connect(t.ctx); err != nil {
		return err
	}
	if _, err := askAll(t.oracle, [][]string{{"flushall"}, selectDB(t.database)}); err != nil {
		return err
	}
	if t.hasSites() {
		if err := t.place(); err != nil {
			return err
		}
	}
	err = t.eventually("FLUSHALL succeeds", func() error {
		_, err := t.cluster.serving()[0].ask(0, "flushall")
		return err
	})
	if err == nil && t.cluster.prefers { // as an earlier seed has left it
		err = preference{noNode}.run(t)
	}
	if err == nil && t.strong {
		t.elections, err = t.cluster.sum(electionsField)
	}
	if err != nil || !t.acls {
		return err
	}
	return setPermissions{[]string{"~*", "+@all"}}.run(t)
}

func (t *trial) close() {
	for _, c := range t.clients {
		c.close()
	}
	if t.oracle != nil {
		t.oracle.Close()
	}
}

// finish is the last step of every trial.
type finish struct{}

func (finish) run(t *trial) error {
	if err := t.unblock(); err != nil {
		return err
	}
	if err := t.compareContents(t.cluster.serving()...); err != nil {
		return err
	}
	if err := t.eventually("the replicas converge", t.cluster.converged); err != nil {
		return err
	}
	if err := t.compareContents(inSite(t.cluster.running(), true)...); err != nil { // that site has caught up
		return err
	}
	if alarms, err := t.cluster.sum("alarms_two_values"); alarms > 0 || err != nil {
		return failf("alarm", nil, "alarms_two_values is %d, %v", alarms, err)
	}
	return nil
}

// ready returns a client that is not blocked. It is connected to its preferred node if that is open.
func (t *trial) ready(number int) (*client, error) {
	c := t.clients[number]
	if t.blocked != nil && t.blocked.client == number {
		if err := t.unblock(); err != nil {
			return nil, err
		}
		if err := t.checkOthers(); err != nil {
			return nil, err
		}
	}
	return c, t.eventually("a client connects", func() error {
		n := t.cluster.nodes[number]
		if serving := t.cluster.serving(); !slices.Contains(serving, n) {
			n = serving[number%len(serving)]
		}
		if c.node == n {
			return nil
		}
		return t.connect(c, n)
	})
}

// connect gives a client new connections. It loses what it watched and cached.
func (t *trial) connect(c *client, n *node) (err error) {
	c.close()
	c.cache.on = t.tracking && c.number >= clientCount-trackingClients
	protocol := 2 + (t.seed+uint64(c.number))%2
	if c.cache.on {
		protocol = 3
	}
	greeting := [][]string{{"client", "id"}, {"hello", strconv.FormatUint(protocol, 10)}, selectDB(t.database)}
	if c.cache.on {
		greeting = append(greeting, []string{"client", "tracking", "on"})
	}
	if t.acls && restricted(c.number) {
		greeting = append(greeting, []string{"auth", t.user(), "any"})
	}
	if c.redis, c.redisID, err = t.greet(t.redis, greeting); err != nil {
		return err
	}
	if c.shoal, c.shoalID, err = t.greet(&n.process, greeting); err != nil {
		return err
	}
	c.node = n
	return nil
}

// greet connects to a server and sends commands, of which the first returns the connection's ID.
func (t *trial) greet(p *process, greeting [][]string) (_ *resptest.Client, id string, _ error) {
	c, err := resptest.Connect(t.ctx, p.Addr)
	if err != nil {
		return nil, "", err
	}
	replies, err := askAll(c, greeting)
	if err != nil {
		c.Close()
		return nil, "", err
	}
	return c, replies[0].Text, nil
}

// reconnectAll gives every client new connections.
func (t *trial) reconnectAll() error {
	if err := t.unblock(); err != nil {
		return err
	}
	for i, c := range t.clients {
		c.close()
		if _, err := t.ready(i); err != nil {
			return err
		}
	}
	return nil
}

// lostConnection handles the failure of a connection that has no write in flight, except a blocking one.
func (t *trial) lostConnection(c *client, err error) error {
	if !t.permits(brokenConnection, nil) {
		return failf("connection", nil, "%s: %v", c, err)
	}
	if t.blocked != nil && t.blocked.client == c.number {
		return t.unblock()
	}
	c.close()
	return nil
}

// checkOthers checks what a step has done to the clients that wait or cache.
func (t *trial) checkOthers() error {
	if err := t.checkBlocked(); err != nil {
		return err
	}
	for _, c := range t.clients {
		if !c.cache.on || t.blocked != nil && t.blocked.client == c.number {
			continue
		}
		if err := t.checkInvalidations(c); err != nil {
			return err
		}
	}
	return nil
}

// settleTime is ample for any repair or move of the few keys of a seed.
const settleTime = time.Minute

// eventually waits for something that the manual promises without a time limit.
func (t *trial) eventually(promise string, check func() error) error {
	if err := poll(t.ctx, settleTime, check); err != nil {
		return failf("timeout: "+promise, nil, "%v", err)
	}
	return nil
}

func (t *trial) pause(d time.Duration) {
	select {
	case <-t.ctx.Done():
	case <-time.After(d):
	}
}
