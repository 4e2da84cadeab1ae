package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// Keys stop counting toward maxmemory when they expire, whether or not they can be garbage-collected. The nodes are
// idle by then, and only the write that must succeed follows.
func TestExpiredKeysMakeRoomAtOnce(t *testing.T) {
	for _, mode := range []string{"merging", "strong"} {
		t.Run(mode, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				changes := []Change{Limited("noeviction")}
				if mode == "strong" {
					changes = append(changes, Standalone)
				}
				n1, n2, n3 := w.Three(changes...)
				w.AwaitReadiness(n1, n2, n3)
				expireAtTheLimit(t, "all up", n1, n2, n3)
				n3.Kill()
				time.Sleep(10 * time.Second)
				expireAtTheLimit(t, "one down", n1, n2)
			})
		})
	}
}

// expireAtTheLimit fills the nodes with keys of several kinds that expire at the same time, and then writes.
func expireAtTheLimit(t *testing.T, prefix string, all ...*Machine) {
	c, deadline := all[0].Client(), time.Now().Add(7321*time.Millisecond)
	err := error(nil)
	for i := 0; err == nil && i < 1000; i++ {
		err = writeExpiring(t, c, fmt.Sprint(prefix, i, strings.Repeat("k", 2000)), i, deadline)
	}
	if err == nil || !strings.HasPrefix(err.Error(), "OOM") {
		t.Fatalf("%s: the last write got %v", prefix, err)
	}
	time.Sleep(time.Until(deadline) - 3*time.Second)
	WantError(t, c, "OOM", "SET", prefix, "v")
	time.Sleep(time.Until(deadline) + 200*time.Millisecond)
	Want(t, c, "OK", "SET", prefix, "v")
	for _, m := range all {
		if held := m.Status().DataBytes; held > 1000 {
			t.Errorf("%s: %s counts %d bytes", prefix, m.Name, held)
		}
	}
}

func writeExpiring(t *testing.T, c *redis.Client, key string, kind int, deadline time.Time) error {
	commands := [][]any{
		{"SET", key, "v", "PXAT", deadline.UnixMilli()}, {"SET", key, "v"}, {"HSET", key, "f", "v"}, {"INCR", key},
		{"HSET", key, "expiring", "v"},
	}
	kind %= len(commands)
	if err := c.Do(t.Context(), commands[kind]...).Err(); err != nil || kind == 0 {
		return err
	}
	if kind == len(commands)-1 {
		return c.HPExpireAt(t.Context(), key, deadline, "expiring").Err()
	}
	return c.PExpireAt(t.Context(), key, deadline).Err()
}
