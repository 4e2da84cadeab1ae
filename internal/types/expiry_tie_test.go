package types

import (
	"testing"

	"shoal/internal/causal"
)

// Two coordinators set a TTL in the same millisecond, and each receives the other's delta.
func TestTTLsOfTheSameMillisecondConverge(t *testing.T) {
	for _, seconds := range [][2]string{{"10", "1000"}, {"1000", "10"}} {
		a, b := sides(t)
		a.large, b.large = true, true
		a.say("hset k f 1")
		meet("k", a, b)
		var told [2]causal.Row
		for i, s := range []*store{a, b} {
			s.now++
			s.do("expire", "k", seconds[i])
			told[i], _ = s.call.After.ToDelta()
		}
		for i, s := range []*store{a, b} {
			got := s.r.Admit(s.rows["k"], told[1-i])
			s.rows["k"] = got.Row.Settled()
			s.r.Mark(got.Fresh)
		}
		if x, y := a.say("ttl k"), b.say("ttl k"); x != "1000" || y != "1000" {
			t.Errorf("%s and %s; the rows count as the same: %v", x, y, causal.Same(a.rows["k"], b.rows["k"]))
		}
		a.say("del k")
		if x := causal.NewestTTL(a.rows["k"].Versions); x.Expiry != a.now+1_000_000 {
			t.Errorf("DEL keeps the end in %d ms", x.Expiry-a.now)
		}
	}
}
