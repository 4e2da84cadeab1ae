package strong

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// failOver kills the leader of database 0, and returns the other nodes once they serve again.
func failOver(w *World, leader *Machine, all []*Machine) (others []*Machine) {
	w.T.Helper()
	leader.Kill()
	for _, m := range all {
		if m != leader {
			others = append(others, m)
			Becomes(w, m.Client(), "0", "EXISTS", "never written")
		}
	}
	return others
}

func TestAnExpiredKeyStaysGoneUnderALeaderWhoseClockIsBehind(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone()
		leader := w.AwaitStrongLeader(0, 3, all...)
		c := leader.Client()
		RunAll(t, c, "CONFIG SET enable-debug-command yes; DEBUG SET-ACTIVE-EXPIRE 0")
		RunAll(t, c, "SET seen v EX 2; SET unseen v EX 2")
		time.Sleep(2100 * time.Millisecond)
		Want(t, c, 0, "EXISTS", "seen")
		for _, m := range all {
			m.SetClock(-time.Hour)
		}
		for _, m := range failOver(w, leader, all) {
			Want(t, m.Client(), 1, "EXISTS", "unseen") // so the clock alone would not keep a key away
			Want(t, m.Client(), 0, "EXISTS", "seen")
		}
	})
}

func TestAnEvictedKeyStaysGoneAfterAFailover(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone(AsCache)
		leader := w.AwaitStrongLeader(0, 3, all...)
		c, value := leader.Client(), strings.Repeat("v", CacheLimit/100)
		const keys = 150
		for i := range keys {
			Do(t, c, "SET", fmt.Sprint("k", i), value)
		}
		evicted := []any{"EXISTS"}
		for i := range keys {
			if key := fmt.Sprint("k", i); Do(t, c, "EXISTS", key) == int64(0) {
				evicted = append(evicted, key)
			}
		}
		if len(evicted) < keys/4 {
			t.Fatalf("only %d keys were evicted", len(evicted)-1)
		}
		for _, m := range failOver(w, leader, all) {
			Want(t, m.Client(), 0, evicted...)
		}
	})
}
