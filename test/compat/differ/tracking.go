package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// trackingClients is the number of clients that use CLIENT TRACKING, counted from the last.
const trackingClients = 2

// cachedRead is an episode in which a tracking client reads a key, and others use it.
func cachedRead(g *generator) {
	client, key := clientCount-1-g.IntN(trackingClients), g.key()
	aimedRequest(g, client, key)
	aimedRequest(g, client, key)
	g.disturb(client, key)
}

// cache is what the test knows about a tracking client. shoal may invalidate more than Redis, and earlier, but a key
// that Redis invalidates must be invalidated after the client last read it.
type cache struct {
	on          bool
	invalidated map[string]bool // by each key that the client has read: whether shoal has invalidated it since
	uncached    []string        // keys that the current request wrote while they were not cached
}

// noteReads records the keys that a client may now have in its cache.
func (t *trial) noteReads(c *client, a answer) {
	for i, reply := range a.results(a.replies) {
		keys := a.calls[i].keys()
		if strings.HasPrefix(a.calls[i].name(), "flush") {
			keys = t.flushed
		}
		for _, key := range keys {
			switch {
			case reply.Failed():
			case t.commands.has(a.calls[i], "readonly"):
				c.cache.invalidated[key] = false
			case c.cache.invalidated[key]:
				c.cache.uncached = append(c.cache.uncached, key)
			}
		}
	}
}

// checkInvalidations waits until shoal has sent a client every invalidation that Redis has sent.
func (t *trial) checkInvalidations(c *client) error {
	if _, err := ask(c.redis, "ping"); err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	var due []string
	for _, push := range c.redis.TakePushes() {
		due = append(due, texts(push.Items[1])...)
		if isNull(push.Items[1]) {
			due = append(due, t.flushed...)
		}
	}
	due = slices.DeleteFunc(due, func(key string) bool { return slices.Contains(c.cache.uncached, key) })
	c.cache.uncached = nil
	t.counts["invalidations"] += len(due)
	for end := time.Now().Add(t.patience); ; t.pause(time.Millisecond) {
		if _, err := c.shoal.Do([][]string{{"ping"}}); err != nil {
			return t.lostConnection(c, err)
		}
		c.takeInvalidations()
		due = slices.DeleteFunc(due, func(key string) bool {
			invalidated, read := c.cache.invalidated[key]
			return invalidated || !read
		})
		if len(due) == 0 {
			return nil
		}
		if time.Now().After(end) {
			return failf("invalidation", due, "%s was not told that %v changed", c, due)
		}
	}
}

func (c *client) takeInvalidations() {
	for _, push := range c.shoal.TakePushes() {
		keys := texts(push.Items[1])
		if isNull(push.Items[1]) {
			keys = slices.Collect(maps.Keys(c.cache.invalidated))
		}
		for _, key := range keys {
			c.cache.invalidated[key] = true
		}
	}
}
