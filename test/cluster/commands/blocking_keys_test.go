package commands

import (
	"sync"
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestInfoCountsTheKeysThatClientsWaitFor(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		c := Clients(w.Three())[0]
		expect := func(want string) {
			t.Helper()
			got := InfoField(t, c, "clients", "total_blocking_keys") + " " +
				InfoField(t, c, "clients", "total_blocking_keys_on_nokey")
			if got != want {
				t.Errorf("all keys and those of groups: got %s, want %s", got, want)
			}
		}
		Do(t, c, "XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM")
		var blocked sync.WaitGroup
		for _, args := range [][]any{
			{"BLPOP", "a", "b", 1}, {"BLPOP", "b", 1}, {"XREAD", "BLOCK", 1000, "STREAMS", "stream", "$"},
			{"XREADGROUP", "GROUP", "group", "me", "BLOCK", 1000, "STREAMS", "stream", ">"},
		} {
			blocked.Go(func() { c.Do(Background, args...) }) // each times out
		}
		time.Sleep(500 * time.Millisecond)
		expect("3 1")
		blocked.Wait()
		expect("0 0")
	})
}
