package cluster

import (
	"fmt"
	"testing"
	"time"
)

// The copies that no client waits for share few frames in a heavy stream of writes, and still arrive within 5 ms. A
// lone write after the stream gets the short delay again.
func TestThirdCopiesShareFramesWithinABound(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		time.Sleep(3 * time.Second)
		coordinator, forwarder, third := n1, n2, n3
		for range 3 {
			before := coordinator.status().Coord.Forwarded
			do(t, coordinator.client(), "SET", "{k}", "v")
			if coordinator.status().Coord.Forwarded == before {
				break
			}
			coordinator, forwarder, third = forwarder, third, coordinator
		}
		c := forwarder.client()
		expectCopies := func(within time.Duration) {
			t.Helper()
			time.Sleep(within)
			if got, want := third.status().OwnKeys, coordinator.status().OwnKeys; got != want {
				t.Fatalf("the third owner has %d of %d keys after %v", got, want, within)
			}
		}

		const pipelines, length = 60, 16
		began, before := time.Now(), coordinator.status().FramesSent
		for i := range pipelines {
			pipe := c.Pipeline()
			for j := range length {
				pipe.Set(t.Context(), fmt.Sprint("{k}", i*length+j), "v", 0)
			}
			if _, err := pipe.Exec(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		took, copies := time.Since(began), int64(coordinator.status().FramesSent-before)-pipelines
		if copies > took.Milliseconds()/3 {
			t.Errorf("the coordinator sent %d frames besides its replies in %v", copies, took)
		}
		expectCopies(5 * time.Millisecond)

		time.Sleep(5 * time.Millisecond)
		do(t, c, "SET", "{k}last", "v")
		expectCopies(time.Millisecond)
	})
}
