package engine

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/causal"
)

// Iterating over the log, as the source of a full sync does, reads a write of many elements once rather than once per
// element. That also holds if the dots of two keys alternate, as a script may issue them.
func TestAWriteOfManyDotsIsReadOnce(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer s.Close()
	must(t, s.Create(0))
	const many = 400
	keys := []string{"a", "b"}
	for range 2 { // the second write is a delta
		var dots [2][]causal.Dot
		for i := range many {
			dots[i%2] = append(dots[i%2], s.Replica(0).Next())
		}
		for i, key := range keys {
			row, err := s.Look(refOf(0, key))
			must(t, err)
			in := causal.Row{Vector: causal.Vector{dots[i][len(dots[i])-1]}}
			if row.Large() {
				in.Delta = &causal.Delta{Kind: causal.KindSet, From: row.Vector}
			}
			for _, d := range dots[i] {
				member := causal.ElementPayload(fmt.Append(nil, d.Seq), nil)
				in.Versions = append(in.Versions, causal.Version{Dot: d, Kind: causal.KindSet, Payload: member})
			}
			s.Put(refOf(0, key), s.Replica(0).Admit(row, in).Row, dots[i])
		}
	}
	allocations := testing.AllocsPerRun(1, func() {
		seq := uint64(0)
		must(t, s.Log(0, nil, 0, func(e LogEntry) bool {
			seq++
			if e.Dot.Seq != seq || string(e.Key) != keys[(seq-1)%2] || (e.Change.Find(e.Dot) != nil) != (seq > many) {
				t.Fatalf("entry %d is %v of %q", seq, e.Dot, e.Key)
			}
			return true
		}))
		if seq != 2*many {
			t.Fatalf("%d entries", seq)
		}
	})
	if allocations > many/2 {
		t.Errorf("%v allocations for four writes", allocations)
	}
}
