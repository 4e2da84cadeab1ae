package antientropy

import (
	"errors"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A sole owner replaces a corrupt row with an older copy, but not a row whose read error is transient.
func TestASoleOwnerKeepsARowAfterATransientReadError(t *testing.T) {
	for _, passing := range []error{nil, errors.New("too many open files")} {
		x := newCompareWorld(t, 1, nil)
		s, m := x.stores[0], x.comparers[0]
		x.write(0, "k")
		older := wire.KeyRow{Slot: 7, Key: []byte("k"), Row: s.rows["k"]}
		x.write(0, "k")
		s.corrupt["k"], s.passing = true, passing
		m.active = &exchange{peer: 2}
		m.repair(x.now, &s.replica, &older, &causal.Clock{}, false, nil)
		if taken := causal.Same(s.rows["k"], older.Row); taken != (passing == nil) {
			t.Errorf("after the error %v the older row is taken: %v", passing, taken)
		}
	}
}
