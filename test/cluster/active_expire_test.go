package cluster

import (
	"testing"
	"time"
)

func TestActiveExpiryStopsAndResumesOnAllNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := clients(w.three())
		do(t, nodes[0], "CONFIG", "SET", "enable-debug-command", "yes", "notify-keyspace-events", "Ex")
		const channel, keys = "__keyevent@0__:expired", 20
		events := subscribed(t, nodes[1].Subscribe(background, channel), channel)
		if err := nodes[0].Do(background, "RING", "CONFIG", "set-active-expire", "0").Err(); err == nil {
			t.Error("RING CONFIG stops active expiry, which needs the right to use DEBUG")
		}
		do(t, nodes[0], "DEBUG", "SET-ACTIVE-EXPIRE", "0")
		for i := range keys {
			do(t, nodes[0], "SET", i, "v", "PX", 10)
		}
		expired := func() (n int) {
			time.Sleep(5 * time.Second)
			do(t, nodes[0], "PUBLISH", channel, "end")
			for next(t, events) != channel+" end" {
				n++
			}
			return n
		}
		if n := expired(); n != 0 {
			t.Errorf("%d keys were reclaimed while active expiry was off", n)
		}
		do(t, nodes[0], "DEBUG", "SET-ACTIVE-EXPIRE", "1")
		if n := expired(); n != keys {
			t.Errorf("%d keys were reclaimed after active expiry resumed, want %d", n, keys)
		}
	})
}
