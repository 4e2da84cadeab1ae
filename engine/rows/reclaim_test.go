package rows

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// Overwriting at random, the slabs stay within what reclaim.go says, with much memory free and with little.
func TestGarbageIsBounded(t *testing.T) {
	for _, budget := range []int64{256 << 20, 40 << 20, 16 << 20} {
		m := New(nil, func() int64 { return 0 }, budget, MinLarge)
		m.SetComplete(true)
		m.BeginSegment(1)
		r, rng := m.Part(0), rand.New(rand.NewPCG(1, 1))
		row := causal.Row{}.Add(causal.Version{
			Dot: causal.Dot{Actor: 1, Seq: 1}, Kind: causal.KindString, Payload: make([]byte, 1000),
		})
		const keys, perTick = 5000, 16
		most := int64(0)
		for i := range 60_000 {
			k := uint32(i)
			if i >= keys {
				k = rng.Uint32N(keys)
			}
			name := format.AppendRow(nil, wire.Ref{Key: binary.BigEndian.AppendUint32(nil, k)})
			m.Put(r, name, row, format.Sealed(name, row), m.Segment())
			if i%perTick == perTick-1 {
				m.Reclaim(2 * perTick) // rows and dots
				most = max(most, m.slabs.held)
			}
		}
		if live := m.slabs.live; most > max(reclaimFloor, min(4*live, budget/2), 2*live)+4*slabBytes {
			t.Errorf("budget %d: the slabs held up to %d bytes, %d live", budget, most, live)
		}
		if r.Len() != keys {
			t.Errorf("%d rows", r.Len())
		}
	}
}
