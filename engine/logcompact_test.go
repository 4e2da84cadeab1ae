package engine

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/causal"
)

// While nothing is trimmed, the log grows with the number of changed keys rather than writes. It therefore stays below
// a cap that the writes would reach, also after a restart. Reading it in pieces yields each actor's last write of each
// key.
func TestTheLogIsCompacted(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	o.LogBytes, o.MemoryBytes, o.LogKeepBytes = 256<<10, 32<<20, 600<<10
	const writes = 30_000
	last := map[string]causal.Dot{}
	for actorID := range 2 {
		s := mustOpen(t, o)
		if actorID == 0 {
			must(t, s.Create(0))
		}
		wrote := 0
		settle(t, s, func() bool {
			turned(t, s)
			for range 100 {
				key := fmt.Sprint("key", wrote/5000, "-", wrote%20)
				set(t, s, 0, key, "v", 0)
				last[fmt.Sprint(actorID, key)] = causal.Dot{Actor: s.Replica(0).ActorID, Seq: s.Replica(0).Seq}
				wrote++
			}
			return wrote >= writes
		})
		var salvaged causal.Clock
		for more := true; more; {
			asked := salvaged.Clone()
			more = false
			must(t, s.Log(0, &asked, 128, func(e LogEntry) bool { more = salvaged.Add(e.Dot); return true }))
		}
		if trimmed := s.Stats().LogTrimmed; salvaged.Len() > writes/2 || trimmed != 0 {
			t.Errorf("life %d: %d entries are left, %d were trimmed", actorID, salvaged.Len(), trimmed)
		}
		for key, d := range last {
			if !salvaged.Contains(d) {
				t.Errorf("life %d: the last write of %s has no entry", actorID, key)
			}
		}
		must(t, s.Close())
	}
}
