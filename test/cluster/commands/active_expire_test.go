package commands

import (
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestActiveExpiryStopsAndResumesOnAllNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		Do(t, nodes[0], "CONFIG", "SET", "enable-debug-command", "yes", "notify-keyspace-events", "Ex")
		const channel, keys = "__keyevent@0__:expired", 20
		events := Subscribed(t, nodes[1].Subscribe(Background, channel), channel)
		if err := nodes[0].Do(Background, "RING", "CONFIG", "set-active-expire", "0").Err(); err == nil {
			t.Error("RING CONFIG stops active expiry, which needs the right to use DEBUG")
		}
		Do(t, nodes[0], "DEBUG", "SET-ACTIVE-EXPIRE", "0")
		for i := range keys {
			Do(t, nodes[0], "SET", i, "v", "PX", 10)
		}
		expired := func() (n int) {
			time.Sleep(5 * time.Second)
			Do(t, nodes[0], "PUBLISH", channel, "end")
			for Next(t, events) != channel+" end" {
				n++
			}
			return n
		}
		if n := expired(); n != 0 {
			t.Errorf("%d keys were reclaimed while active expiry was off", n)
		}
		Do(t, nodes[0], "DEBUG", "SET-ACTIVE-EXPIRE", "1")
		if n := expired(); n != keys {
			t.Errorf("%d keys were reclaimed after active expiry resumed, want %d", n, keys)
		}
	})
}
