package member

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// A member that trusted the first executor's word would grant locks before it has those of a takeover.
func TestAPeerHasReturnedOnlyOnceAllItsExecutorsSaySo(t *testing.T) {
	b := newFixture(t)
	b.SetExecutors(peer, 2)
	for i, x := range []struct {
		executor   int
		says, want uint32
	}{{0, 0, wire.StateReturning}, {1, wire.StateReturning, wire.StateReturning}, {1, 0, 0}, {0, 0, 0}} {
		got := b.FromConnection(peer, ring.SpanAt(x.executor, 2), wire.Header{State: x.says}, nil)
		if got.State != x.want {
			t.Errorf("frame %d gives the state %b, want %b", i, got.State, x.want)
		}
	}
}
