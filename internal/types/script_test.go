package types

import (
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// An attempt's writes are kept entirely or not at all. An attempt that read and then only created or only removed keys
// is a conditional write.
func TestAttempt(t *testing.T) {
	key, other := []byte("{k}a"), []byte("{k}b")
	get, set, del := Named("get"), Named("set"), Named("del")
	value := [][]byte{[]byte("v")}
	for _, c := range []struct {
		name    string
		run     func(s *Space)
		stays   bool
		changes int
		claims  bool
	}{
		{"given up", func(s *Space) { s.Do(set, key, value) }, false, 0, false},
		{"created without a look", func(s *Space) { s.Do(set, key, value) }, true, 1, false},
		{"created after a look", func(s *Space) { s.Do(get, key, nil); s.Do(set, key, value) }, true, 1, true},
		{"removed after a look", func(s *Space) { s.Do(get, other, nil); s.Do(del, other, nil) }, true, 1, true},
		{"replaced after a look", func(s *Space) { s.Do(get, other, nil); s.Do(set, other, value) }, true, 1, false},
		{"created and replaced", func(s *Space) { s.Do(get, key, nil); s.Do(set, key, value); s.Do(set, other, value) },
			true, 2, false},
		{"only looked", func(s *Space) { s.Do(get, key, nil) }, true, 0, false},
	} {
		s := &Space{Rules: &Rules{}}
		s.Begin(ring.SlotOf(key), Snapshot{Now: 1, Last: causal.Dot{Actor: 1, Seq: 5}, Clock: new(causal.Clock)})
		s.AddRow(key, causal.Row{})
		there := causal.Dot{Actor: 2, Seq: 1}
		s.AddRow(other, causal.Row{
			Versions: []causal.Version{{Dot: there, Kind: causal.KindString}}, Vector: causal.Vector{there},
		})
		s.Attempt(func() bool { c.run(s); return c.stays })
		if n := len(s.Changes()); n != c.changes || s.Conditional != c.claims {
			t.Errorf("%s: %d changes, claims %v", c.name, n, s.Conditional)
		}
	}
}
