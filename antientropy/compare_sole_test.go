package antientropy

import (
	"errors"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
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

func TestOnlyAReplicaThatIsAloneGivesUpCorruptRows(t *testing.T) {
	for _, alone := range []bool{true, false} {
		x := newCompareWorld(t, 1, nil)
		s, m := x.stores[0], x.comparers[0]
		keys := x.fill(250)
		s.corrupt[keys[0]], s.corrupt[keys[249]] = true, true
		stillAlone := true
		m.GiveUp(-1, func(ring.Partition) bool { return stillAlone })
		stillAlone = alone
		x.pass(1000)
		givenUp := m.TakeLastResorts()
		if alone != (len(givenUp) == 2) || len(givenUp)+len(s.corrupt) != 2 || m.Busy(x.now) {
			t.Errorf("alone: %v; it gave up %q, and %v are corrupt", alone, givenUp, s.corrupt)
		}
		for _, key := range keys[1:249] {
			if s.rows[key].Empty() {
				t.Fatalf("the intact key %q was given up", key)
			}
		}
	}
}
