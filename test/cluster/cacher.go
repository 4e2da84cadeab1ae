package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"shoal/test/resptest"
)

// Cacher is a client that caches the values that it reads until they are invalidated.
type Cacher struct {
	T    *testing.T
	conn *resptest.Client
	Kept map[string]string
	Told int // keys that have changed
}

func (m *Machine) Cacher(options string) *Cacher {
	m.W.T.Helper()
	conn, err := m.W.Net.Host(Inside).Dial(context.Background(), ClientAddr(m.Name))
	if err != nil {
		m.W.T.Fatal(err)
	}
	m.W.AtEnd(func() { conn.Close() })
	c := &Cacher{T: m.W.T, conn: resptest.NewClient(conn), Kept: map[string]string{}}
	c.conn.Timeout = 5 * time.Second
	c.Ask("HELLO 3")
	if got := c.Ask("CLIENT TRACKING ON " + options); got != "OK" {
		m.W.T.Fatal(got)
	}
	return c
}

// Ask sends an inline command, applies the push messages that precede its reply, and returns the reply's plain value.
func (c *Cacher) Ask(line string) any {
	c.T.Helper()
	if err := c.conn.SendInline(line); err != nil {
		c.T.Fatal(err)
	}
	reply, err := c.conn.Receive()
	if err != nil {
		c.T.Fatal(err)
	}
	for _, push := range c.conn.TakePushes() {
		c.invalidate(push)
	}
	return plainValue(reply)
}

// plainValue drops the types of a reply: the result is nil, a string or a list.
func plainValue(reply resptest.Reply) any {
	switch {
	case reply.Kind == '_':
		return nil
	case reply.Items == nil:
		return reply.Text
	}
	list := make([]any, len(reply.Items))
	for i, item := range reply.Items {
		list[i] = plainValue(item)
	}
	return list
}

// Get reads a key, from the cache if possible.
func (c *Cacher) Get(key string) string {
	value, ok := c.Kept[key]
	if !ok {
		value = fmt.Sprint(c.Ask("GET " + key))
		c.Kept[key] = value
		c.Ask("PING") // reads invalidations that followed the value
	}
	return value
}

// invalidate drops the keys of a push message, or all keys if it names none.
func (c *Cacher) invalidate(push resptest.Reply) {
	keys := push.Items[1]
	if keys.Kind != '*' {
		clear(c.Kept)
	}
	for _, key := range keys.Items {
		delete(c.Kept, key.Text)
		c.Told++
	}
}
