package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// A full cache keeps accepting keys. Recently used keys stay, and the least recently used are evicted from every node.
func TestEvictedKeysAreGoneEverywhere(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Limited("allkeys-lru"))
		all := []*Machine{n1, n2, n3}
		value := strings.Repeat("x", 900)
		for i := range 600 { // three times what there is room for
			c := all[i%3].Client()
			Do(t, c, "SET", fmt.Sprint("key", i), value)
			if i%10 == 9 {
				time.Sleep(time.Second)
				for k := range 10 {
					Want(t, c, value, "GET", fmt.Sprint("key", k))
				}
			}
		}
		w.Below(all...)
		evicted := 0
		for i := range 600 {
			key := fmt.Sprint("key", i)
			there := Do(t, n1.Client(), "EXISTS", key)
			for _, c := range Clients(n2, n3) {
				Want(t, c, there, "EXISTS", key)
			}
			if there == int64(0) {
				evicted++
			}
		}
		counted := uint64(0)
		for _, m := range all {
			counted += m.Status().Evicted
		}
		if evicted < 350 || evicted > 500 || counted < uint64(evicted) {
			t.Fatalf("%d keys are gone, %d were evicted", evicted, counted)
		}
		w.Digests(Clients(all...), int64(600-evicted), 20*time.Second)
	})
}

// Only keys that expire may go under a volatile policy. When there are none left writes are refused until something is
// deleted.
func TestOnlyExpiringKeysAreEvicted(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Limited("volatile-ttl"))
		all := []*Machine{n1, n2, n3}
		value := strings.Repeat("x", 900)
		for i := range 100 {
			Do(t, n1.Client(), "SET", fmt.Sprint("lasting", i), value)
		}
		for i := range 300 {
			Do(t, n2.Client(), "SET", fmt.Sprint("session", i), value, "EX", 1000+i)
		}
		w.Below(all...)
		for i := range 100 {
			Want(t, n3.Client(), value, "GET", fmt.Sprint("lasting", i))
		}
		early, late := 0, 0
		for i := range 100 {
			early += int(Do(t, n1.Client(), "EXISTS", fmt.Sprint("session", i)).(int64))
			late += int(Do(t, n1.Client(), "EXISTS", fmt.Sprint("session", 200+i)).(int64))
		}
		if late < 2*early || late == 0 {
			t.Fatalf("%d sessions that end early are left and %d that end late", early, late)
		}
		// Keys are found by samples: the last few may be missed at first, and make room after a write was refused.
		sessions := []any{"DEL"}
		for i := range 300 {
			sessions = append(sessions, fmt.Sprint("session", i))
		}
		Do(t, n1.Client(), sessions...)
		refused := ""
		for i := 0; i < 400 && refused == ""; i++ {
			if err := n3.Client().Do(t.Context(), "SET", fmt.Sprint("more", i), value).Err(); err != nil {
				refused = err.Error()
			}
			time.Sleep(20 * time.Millisecond)
		}
		if refused != "OOM command not allowed when used memory > 'maxmemory'." {
			t.Fatalf("without a key to evict: %q", refused)
		}
		WantError(t, n2.Client(), refused, "EVAL", "return redis.call('set', KEYS[1], 'v')", 1, "more")
		WantError(t, n2.Client(), "OOM command not allowed ", "EVAL", "#!lua\nreturn 1", 1, "more")
		Do(t, n2.Client(), "EVAL", "#!lua flags=allow-oom\nreturn redis.call('set', KEYS[1], 'v')", 1, "more")
		for i := range 100 {
			Do(t, n1.Client(), "DEL", fmt.Sprint("lasting", i))
		}
		w.Eventually(5*time.Second, "there is room again", func() string {
			if err := n2.Client().Do(t.Context(), "SET", "again", "v").Err(); err != nil {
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
		InBubble(t, func(t *testing.T, w *World) {
			n1, n2, n3 := w.Three(Limited(c.policy))
			Do(t, n1.Client(), "SET", "was", "v")
			dump := Do(t, n1.Client(), "DUMP", "was")
			for i := range 10 { // some at each coordinator
				key := fmt.Sprint("key", i)
				Do(t, n2.Client(), "RESTORE", key, 0, dump, c.option, 200)
				for range 3 {
					Want(t, n3.Client(), 200, "OBJECT", c.object, key)
				}
				WantError(t, n1.Client(), "ERR An LFU maxmemory policy is", "OBJECT", c.other, key)
			}
			Want(t, n1.Client(), "v", "GET", "key1")
			if n := Do(t, n1.Client(), "OBJECT", c.object, "key1").(int64); c.option == "IDLETIME" && n != 0 ||
				c.option == "FREQ" && n < 200 {
				t.Errorf("after a use: %d", n)
			}
		})
	}
}

// A key that was sampled as a candidate is not evicted if it has lost its TTL since.
func TestKeyWhoseTTLWasRemovedIsNotEvicted(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		c := Clients(w.Three(Limited("volatile-lru")))[0]
		value := strings.Repeat("x", 900)
		for i := range 300 {
			Do(t, c, "SET", fmt.Sprint("key", i), value, "EX", 1000)
		}
		w.Below(w.All...)
		exists := []any{"EXISTS"}
		for i := range 300 {
			if key := fmt.Sprint("key", i); Do(t, c, "PERSIST", key) == int64(1) {
				exists = append(exists, key)
			}
		}
		// PERSIST makes a row a little larger, so the data may exceed the limit even without this value.
		if err := c.Set(Background, "large", strings.Repeat(value, 100), 0).Err(); err != nil &&
			!strings.HasPrefix(err.Error(), "OOM ") {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if left := Do(t, c, exists...); left != int64(len(exists)-1) {
			t.Fatalf("%d keys without an end are left of %d", left, len(exists)-1)
		}
	})
}
