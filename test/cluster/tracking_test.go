package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/test/resptest"
)

// cacher is a client that caches the values that it reads until they are invalidated.
type cacher struct {
	t    *testing.T
	conn *resptest.Client
	kept map[string]string
	told int // keys that have changed
}

func (m *machine) cacher(options string) *cacher {
	m.w.t.Helper()
	conn, err := m.w.net.Host(inside).Dial(context.Background(), clientAddr(m.name))
	if err != nil {
		m.w.t.Fatal(err)
	}
	m.w.atEnd(func() { conn.Close() })
	c := &cacher{t: m.w.t, conn: resptest.NewClient(conn), kept: map[string]string{}}
	c.conn.Timeout = 5 * time.Second
	c.ask("HELLO 3")
	if got := c.ask("CLIENT TRACKING ON " + options); got != "OK" {
		m.w.t.Fatal(got)
	}
	return c
}

// ask sends an inline command, applies the push messages that precede its reply, and returns the reply's plain value.
func (c *cacher) ask(line string) any {
	c.t.Helper()
	if err := c.conn.SendInline(line); err != nil {
		c.t.Fatal(err)
	}
	reply, err := c.conn.Receive()
	if err != nil {
		c.t.Fatal(err)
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

// get reads a key, from the cache if possible.
func (c *cacher) get(key string) string {
	value, ok := c.kept[key]
	if !ok {
		value = fmt.Sprint(c.ask("GET " + key))
		c.kept[key] = value
		c.ask("PING") // reads invalidations that followed the value
	}
	return value
}

// invalidate drops the keys of a push message, or all keys if it names none.
func (c *cacher) invalidate(push resptest.Reply) {
	keys := push.Items[1]
	if keys.Kind != '*' {
		clear(c.kept)
	}
	for _, key := range keys.Items {
		delete(c.kept, key.Text)
		c.told++
	}
}

// A moment after each write, clients' caches match the stored data, whichever nodes they and the writers use.
func TestClientSideCaching(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		writers := clients(n1, n2, n3)
		cachers := []*cacher{n1.cacher(""), n2.cacher("BCAST"), n3.cacher("NOLOOP")}
		for i := range 300 {
			key := fmt.Sprint("key", i%10)
			do(t, writers[i%3], "SET", key, fmt.Sprint(i))
			time.Sleep(2 * time.Millisecond)
			for k, c := range cachers {
				c.ask("PING")
				if got := c.get(key); got != fmt.Sprint(i) {
					t.Fatalf("client %d has %s of write %d", k+1, got, i)
				}
				before := c.told
				c.ask("PING")
				if c.told != before || len(c.kept) < min(i, 9) {
					t.Fatalf("client %d keeps %d values after write %d", k+1, len(c.kept), i)
				}
			}
		}
		do(t, writers[0], "FLUSHALL")
		time.Sleep(5 * time.Millisecond)
		for k, c := range cachers {
			c.ask("PING")
			if len(c.kept) > 0 {
				t.Errorf("client %d keeps %d values after FLUSHALL", k+1, len(c.kept))
			}
		}
		do(t, writers[0], "SET", "ends", "v", "PX", "100")
		cachers[2].get("ends")
		time.Sleep(3 * time.Second)
		cachers[2].ask("PING")
		if len(cachers[2].kept) > 0 {
			t.Error("a value is kept that has expired")
		}
	})
}

// A node that cannot reach an owner lets its clients cache nothing, because that owner may be writing. Caching resumes
// when the network partition heals.
func TestClientSideCachingDuringNetworkPartition(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n1.client(), "SET", "k", "old")
		time.Sleep(2 * time.Millisecond) // the third copy is postponed, and would be told as a change
		c := n3.cacher("")
		c.get("k")
		if len(c.kept) != 1 {
			t.Fatal("nothing is kept")
		}
		w.net.CutBoth(n1.ip, n3.ip)
		w.eventually(5*time.Second, "nothing is kept", func() string {
			c.ask("PING")
			if len(c.kept) > 0 {
				return fmt.Sprint(c.kept)
			}
			return ""
		})
		for _, value := range []string{"new", "newer"} {
			do(t, n2.client(), "SET", "k", value)
			if got := c.get("k"); got != value || len(c.kept) > 0 {
				t.Errorf("behind the cut it is %s, and %v is kept", got, c.kept)
			}
		}
		w.net.HealAll()
		w.eventually(20*time.Second, "values are kept again", func() string {
			c.get("k")
			if len(c.kept) == 0 {
				return "none"
			}
			return ""
		})
		do(t, n1.client(), "SET", "k", "newest")
		time.Sleep(5 * time.Millisecond)
		c.ask("PING")
		if c.get("k") != "newest" {
			t.Errorf("after the cut %v is kept", c.kept)
		}
	})
}

// A node sees no writes to a key that it does not own, so it invalidates such a key as soon as it is read.
func TestKeysOwnedByOtherNodesAreNotCached(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		small := func(o *node.Options) { o.N, o.R, o.W = 1, 1, 1 }
		n1, n2, n3 := w.three(small)
		do(t, n1.client(), "SET", "k", "v")
		kept := 0
		for _, n := range []*machine{n1, n2, n3} {
			c := n.cacher("")
			if got := c.get("k"); got != "v" {
				t.Error(got)
			}
			kept += len(c.kept)
		}
		if kept != 1 {
			t.Errorf("%d nodes let it be kept", kept)
		}
	})
}
