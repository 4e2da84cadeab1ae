package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// failOver kills the leader of database 0, and returns the other nodes once they serve again.
func (w *world) failOver(leader *machine, all []*machine) (others []*machine) {
	w.t.Helper()
	leader.kill()
	for _, m := range all {
		if m != leader {
			others = append(others, m)
			becomes(w, m.client(), "0", "EXISTS", "never written")
		}
	}
	return others
}

func TestAnExpiredKeyStaysGoneUnderALeaderWhoseClockIsBehind(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := w.threeStandalone()
		leader := w.awaitStrongLeader(0, 3, all...)
		c := leader.client()
		runAll(t, c, "CONFIG SET enable-debug-command yes; DEBUG SET-ACTIVE-EXPIRE 0")
		runAll(t, c, "SET seen v EX 2; SET unseen v EX 2")
		time.Sleep(2100 * time.Millisecond)
		want(t, c, 0, "EXISTS", "seen")
		for _, m := range all {
			m.setClock(-time.Hour)
		}
		for _, m := range w.failOver(leader, all) {
			want(t, m.client(), 1, "EXISTS", "unseen") // so the clock alone would not keep a key away
			want(t, m.client(), 0, "EXISTS", "seen")
		}
	})
}

func TestAnEvictedKeyStaysGoneAfterAFailover(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := w.threeStandalone(asCache)
		leader := w.awaitStrongLeader(0, 3, all...)
		c, value := leader.client(), strings.Repeat("v", cacheLimit/100)
		const keys = 150
		for i := range keys {
			do(t, c, "SET", fmt.Sprint("k", i), value)
		}
		evicted := []any{"EXISTS"}
		for i := range keys {
			if key := fmt.Sprint("k", i); do(t, c, "EXISTS", key) == int64(0) {
				evicted = append(evicted, key)
			}
		}
		if len(evicted) < keys/4 {
			t.Fatalf("only %d keys were evicted", len(evicted)-1)
		}
		for _, m := range w.failOver(leader, all) {
			want(t, m.client(), 0, evicted...)
		}
	})
}
