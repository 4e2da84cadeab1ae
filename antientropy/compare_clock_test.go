package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// An owner has lost a row, and cannot tell which versions have expired, as after its boot. If it restored only the
// value without a TTL, its row would say that the other value was deleted.
func TestASkewedClockRestoresAllVersionsOfARow(t *testing.T) {
	mendedWithAnEnd(t, func(s *hashStore) { s.corrupt["k"] = true })
	mendedWithAnEnd(t, func(s *hashStore) { delete(s.rows, "k") })
}

func mendedWithAnEnd(t *testing.T, lose func(*hashStore)) {
	x := newCompareWorld(t, 2, nil)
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
