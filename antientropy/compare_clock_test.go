package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// An owner cannot tell what has expired, as after its boot, and has lost a row. Had it taken the lasting value
// alone, its row would say that the other was deleted.
func TestAWrongClockLeavesNothingOutOfARestoredRow(t *testing.T) {
	mendedWithAnEnd(t, func(s *kept) { s.corrupt["k"] = true })
	mendedWithAnEnd(t, func(s *kept) { delete(s.rows, "k") })
}

func mendedWithAnEnd(t *testing.T, lose func(*kept)) {
	x := newCircle(t, 2, nil)
	var row causal.Row
	var dots []causal.Dot
	for i, expiry := range []int64{0, 1 << 50} {
		dots = append(dots, x.stores[i].replica.Next())
		row = row.Add(causal.Version{Dot: dots[i], Kind: causal.KindString, Expiry: expiry, Payload: []byte("v")})
	}
	for _, s := range x.stores {
		s.Put(wire.Ref{Slot: 7, Key: []byte("k")}, row, dots)
	}
	lose(x.stores[0])
	for _, off := range []bool{true, false} {
		x.comparers[0].ClockOff(off)
		x.comparers[0].Repair(x.now, 0)
		x.pass(20_000)
	}
	for i, s := range x.stores {
		if got, err := s.Row(wire.Ref{Slot: 7, Key: []byte("k")}); err != nil || !causal.Same(got, row) {
			t.Errorf("owner %d has %+v, %v", i, got, err)
		}
	}
}
