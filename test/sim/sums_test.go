package sim

import (
	"strconv"
	"testing"

	"shoal/internal/causal"
)

// The first two owners both coordinate, and get each other's increments through the third.
func TestTwoCoordinatorsLoseNoIncrementOfAField(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.strict = false })
	a, b, key := h.owner(0), h.owner(1), h.keys[0]
	h.part(a, b, 20_000)
	h.advance(h.now + 1000)
	const rounds = 30
	for range rounds {
		h.start(a, h.newCommand("hincrby", key, "f", "1"))
		h.finish(b, h.newCommand("hincrby", key, "f", "1"))
		h.advance(h.now + 200)
	}
	both := causal.Merge(h.nodes[a].disk.live[0].rows[key], h.nodes[b].disk.live[0].rows[key])
	if n := both.LiveCount(0); n != 2 {
		t.Fatalf("the field has %d versions, so the increments were not concurrent", n)
	}
	h.advance(h.now + 20_000)
	h.holds()
	if got := h.finish(a, h.newCommand("hget", key, "f")).result.Value; string(got) != strconv.Itoa(2*rounds) {
		t.Fatalf("the field is %s after %d increments", got, 2*rounds)
	}
}
