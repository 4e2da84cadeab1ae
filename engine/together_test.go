package engine

import (
	"bytes"
	"testing"

	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Rows that are put together are in one log record, even if the tick is large enough to be split.
func TestACrashLeavesAllOrNone(t *testing.T) {
	for _, together := range []bool{true, false} {
		fs := vfs.NewCrashableMem()
		o := testOptions(fs, 1, Always)
		o.LogBytes = 1 << 30
		s := mustOpen(t, o)
		must(t, s.Create(0))
		r := s.Replica(0)
		puts := func() {
			for _, key := range []string{"a", "b"} {
				v := causal.Version{
					Dot: r.Next(), Kind: causal.KindString, HLC: 1, Payload: bytes.Repeat([]byte(key), maxTick),
				}
				s.Put(Ref{Key: []byte(key)}, causal.Row{}.Add(v), []causal.Dot{v.Dot})
			}
		}
		if together {
			s.Together(puts)
		} else {
			puts()
		}
		must(t, s.EndTick())
		b := content(t, fs, onlySegment)
		torn := with(t, fs, b[:s.wal.End()-1])
		must(t, s.Close())
		o.FS = torn
		s = mustOpen(t, o)
		left := 0
		for _, key := range []string{"a", "b"} {
			row, err := s.Row(Ref{Key: []byte(key)})
			must(t, err)
			left += len(row.Versions)
		}
		if want := map[bool]int{true: 0, false: 1}[together]; left != want {
			t.Errorf("together %v: %d rows are left", together, left)
		}
		must(t, s.Close())
	}
}
