package engine

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/causal"
)

// Storing a collection in full logs one dot for each actor, whatever its size. The clock has all, also after a restart.
func TestAWriteOfManyDotsLogsTheNewest(t *testing.T) {
	for _, size := range []uint64{manyDots, 10 * manyDots} {
		o := testOptions(vfs.NewMem(), 1, EverySec)
		o.LogBytes, o.MemoryBytes = 16<<20, 32<<20
		s := mustOpen(t, o)
		must(t, s.Create(0))
		var row causal.Row
		var dots []causal.Dot
		for i := range size {
			d := causal.Dot{Actor: causal.Actor(1 + 2*i/size), Seq: 2 * (i + 1)}
			payload := causal.ElementPayload(fmt.Append(nil, i), nil)
			row.Versions = append(row.Versions, causal.Version{Dot: d, Kind: causal.KindSet, HLC: 1, Payload: payload})
			row.Vector, dots = row.Vector.With(d), append(dots, d)
		}
		s.Put(Ref{Key: []byte("set")}, row.ToLarge(1), dots)
		must(t, s.EndTick())
		for range 2 {
			var logged []causal.Dot
			must(t, s.Log(0, nil, 0, func(e LogEntry) bool {
				logged = append(logged, e.Dot)
				return true
			}))
			if fmt.Sprint(logged) != fmt.Sprint(row.Vector) || !s.Replica(0).Clock.Equal(new(causal.ClockOf(dots))) {
				t.Errorf("%d elements: %d dots logged, %d in the clock", size, len(logged), s.Replica(0).Clock.Len())
			}
			must(t, s.Close())
			s = mustOpen(t, o)
		}
		must(t, s.Close())
	}
}
