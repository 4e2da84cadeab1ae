package membership

import (
	"fmt"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// The copies that no client waits for share few frames in a heavy stream of writes, and still arrive within 5 ms. A
// lone write after the stream gets the short delay again.
func TestThirdCopiesShareFramesWithinABound(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		time.Sleep(3 * time.Second)
		coordinator, forwarder, third := n1, n2, n3
		for range 3 {
			before := coordinator.Status().Coord.Forwarded
			Do(t, coordinator.Client(), "SET", "{k}", "v")
			if coordinator.Status().Coord.Forwarded == before {
				break
			}
			coordinator, forwarder, third = forwarder, third, coordinator
		}
		c := forwarder.Client()
		expectCopies := func(within time.Duration) {
			t.Helper()
			time.Sleep(within)
			if got, want := third.Status().OwnKeys, coordinator.Status().OwnKeys; got != want {
				t.Fatalf("the third owner has %d of %d keys after %v", got, want, within)
			}
		}

		const pipelines, length = 60, 16
		began, before := time.Now(), coordinator.Status().FramesSent
		for i := range pipelines {
			pipe := c.Pipeline()
			for j := range length {
				pipe.Set(t.Context(), fmt.Sprint("{k}", i*length+j), "v", 0)
			}
			if _, err := pipe.Exec(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		took, copies := time.Since(began), int64(coordinator.Status().FramesSent-before)-pipelines
		if copies > took.Milliseconds()/3 {
			t.Errorf("the coordinator sent %d frames besides its replies in %v", copies, took)
		}
		expectCopies(5 * time.Millisecond)

		time.Sleep(5 * time.Millisecond)
		Do(t, c, "SET", "{k}last", "v")
		expectCopies(time.Millisecond)
	})
}
