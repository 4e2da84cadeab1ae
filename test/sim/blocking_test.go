package sim

import (
	"slices"
	"testing"
)

// A command on several keys sends deltas of large collections to the owners. A hint must hold the full state: replayed
// as one, a delta would delete all elements that it does not mention.
func TestAHintOfAMultiKeyWriteHoldsTheFullState(t *testing.T) {
	h := newHistory(t, func(c *Config) {
		c.members, c.strict, c.grown, c.contexts, c.hintMax, c.hintLate = 4, false, true, false, 1<<20, 200
	})
	a, b, c, key := h.owner(0), h.owner(1), h.owner(2), h.keys[0]
	fallback := 0 + 1 + 2 + 3 - a - b - c
	for _, owner := range []int{b, c} {
		h.part(a, owner, 10_000)
		h.part(fallback, owner, 2000)
	}
	h.advance(h.now + 600)
	h.finish(a, h.newCommand("rpush", key, "v1", "v2", "v3"))
	h.finish(a, h.newCommand("blpop", key, "0"))
	h.advance(h.now + 4000) // the other owners get the hint, and nothing from the coordinator
	got := linesOf(&h.finish(b, h.newCommand("lrange", key, "0", "-1")).result)
	if !slices.Equal(got, []string{"v2", "v3"}) {
		t.Fatalf("the list is %q after one pop", got)
	}
}
