package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
)

const evictionLimit = 200_000 // bytes of data for each node

func limited(policy string) change {
	return func(o *node.Options) { o.MaxMemory, o.MemoryPolicy = evictionLimit, policy }
}

// below waits until every node holds no more than it may.
func (w *world) below(all ...*machine) {
	w.t.Helper()
	w.eventually(20*time.Second, "all are below maxmemory", func() string {
		for _, m := range all {
			if held := m.status().DataBytes; held > evictionLimit {
				return fmt.Sprintf("%s holds %d bytes", m.name, held)
			}
		}
		return ""
	})
}

// A full cache keeps accepting keys. Recently used keys stay, and the least recently used are evicted from every node.
func TestEvictedKeysAreGoneEverywhere(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(limited("allkeys-lru"))
		all := []*machine{n1, n2, n3}
		value := strings.Repeat("x", 900)
		for i := range 600 { // three times what there is room for
			c := all[i%3].client()
			do(t, c, "SET", fmt.Sprint("key", i), value)
			if i%10 == 9 {
				time.Sleep(time.Second)
				for k := range 10 {
					want(t, c, value, "GET", fmt.Sprint("key", k))
				}
			}
		}
		w.below(all...)
		evicted := 0
		for i := range 600 {
			key := fmt.Sprint("key", i)
			there := do(t, n1.client(), "EXISTS", key)
			for _, c := range clients(n2, n3) {
				want(t, c, there, "EXISTS", key)
			}
			if there == int64(0) {
				evicted++
			}
		}
		counted := uint64(0)
		for _, m := range all {
			counted += m.status().Evicted
		}
		if evicted < 350 || evicted > 500 || counted < uint64(evicted) {
			t.Fatalf("%d keys are gone, %d were evicted", evicted, counted)
		}
		w.digests(clients(all...), int64(600-evicted), 20*time.Second)
	})
}

// Only keys that expire may go under a volatile policy. When there are none left writes are refused until something is
// deleted.
func TestOnlyExpiringKeysAreEvicted(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(limited("volatile-ttl"))
		all := []*machine{n1, n2, n3}
		value := strings.Repeat("x", 900)
		for i := range 100 {
			do(t, n1.client(), "SET", fmt.Sprint("lasting", i), value)
		}
		for i := range 300 {
			do(t, n2.client(), "SET", fmt.Sprint("session", i), value, "EX", 1000+i)
		}
		w.below(all...)
		for i := range 100 {
			want(t, n3.client(), value, "GET", fmt.Sprint("lasting", i))
		}
		early, late := 0, 0
		for i := range 100 {
			early += int(do(t, n1.client(), "EXISTS", fmt.Sprint("session", i)).(int64))
			late += int(do(t, n1.client(), "EXISTS", fmt.Sprint("session", 200+i)).(int64))
		}
		if late < 2*early || late == 0 {
			t.Fatalf("%d sessions that end early are left and %d that end late", early, late)
		}
		// Keys are found by samples: the last few may be missed at first, and make room after a write was refused.
		sessions := []any{"DEL"}
		for i := range 300 {
			sessions = append(sessions, fmt.Sprint("session", i))
		}
		do(t, n1.client(), sessions...)
		refused := ""
		for i := 0; i < 400 && refused == ""; i++ {
			if err := n3.client().Do(t.Context(), "SET", fmt.Sprint("more", i), value).Err(); err != nil {
				refused = err.Error()
			}
			time.Sleep(20 * time.Millisecond)
		}
		if refused != "OOM command not allowed when used memory > 'maxmemory'." {
			t.Fatalf("without a key to evict: %q", refused)
		}
		wantError(t, n2.client(), refused, "EVAL", "return redis.call('set', KEYS[1], 'v')", 1, "more")
		wantError(t, n2.client(), "OOM allow-oom flag is not set ", "EVAL", "#!lua\nreturn 1", 1, "more")
		do(t, n2.client(), "EVAL", "#!lua flags=allow-oom\nreturn redis.call('set', KEYS[1], 'v')", 1, "more")
		for i := range 100 {
			do(t, n1.client(), "DEL", fmt.Sprint("lasting", i))
		}
		w.eventually(5*time.Second, "there is room again", func() string {
			if err := n2.client().Do(t.Context(), "SET", "again", "v").Err(); err != nil {
				return err.Error()
			}
			return ""
		})
	})
}

// RESTORE sets a key's access statistics, and reading them does not count as an access.
func TestRestoreSetsAccessStatistics(t *testing.T) {
	for _, c := range []struct{ policy, option, object, other string }{
		{"allkeys-lru", "IDLETIME", "IDLETIME", "FREQ"}, {"allkeys-lfu", "FREQ", "FREQ", "IDLETIME"},
	} {
		inBubble(t, func(t *testing.T, w *world) {
			n1, n2, n3 := w.three(limited(c.policy))
			do(t, n1.client(), "SET", "was", "v")
			dump := do(t, n1.client(), "DUMP", "was")
			for i := range 10 { // some at each coordinator
				key := fmt.Sprint("key", i)
				do(t, n2.client(), "RESTORE", key, 0, dump, c.option, 200)
				for range 3 {
					want(t, n3.client(), 200, "OBJECT", c.object, key)
				}
				wantError(t, n1.client(), "ERR An LFU maxmemory policy is", "OBJECT", c.other, key)
			}
			want(t, n1.client(), "v", "GET", "key1")
			if n := do(t, n1.client(), "OBJECT", c.object, "key1").(int64); c.option == "IDLETIME" && n != 0 ||
				c.option == "FREQ" && n < 200 {
				t.Errorf("after a use: %d", n)
			}
		})
	}
}

// A key that was sampled as a candidate is not evicted if it has lost its TTL since.
func TestKeyWhoseTTLWasRemovedIsNotEvicted(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		c := clients(w.three(limited("volatile-lru")))[0]
		value := strings.Repeat("x", 900)
		for i := range 300 {
			do(t, c, "SET", fmt.Sprint("key", i), value, "EX", 1000)
		}
		w.below(w.all...)
		exists := []any{"EXISTS"}
		for i := range 300 {
			if key := fmt.Sprint("key", i); do(t, c, "PERSIST", key) == int64(1) {
				exists = append(exists, key)
			}
		}
		// PERSIST makes a row a little larger, so the data may exceed the limit even without this value.
		if err := c.Set(background, "large", strings.Repeat(value, 100), 0).Err(); err != nil &&
			!strings.HasPrefix(err.Error(), "OOM ") {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if left := do(t, c, exists...); left != int64(len(exists)-1) {
			t.Fatalf("%d keys without an end are left of %d", left, len(exists)-1)
		}
	})
}
