package engine

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// addRival gives a key a string that is concurrent with its value.
func addRival(t *testing.T, s *Store, p ring.Partition, key string) {
	row, err := s.Look(refOf(p, key))
	must(t, err)
	v := causal.Version{Dot: s.Replica(p).Next(), Kind: causal.KindString, Payload: []byte("rival")}
	s.Put(refOf(p, key), row.Add(v), []causal.Dot{v.Dot})
	must(t, s.EndTick())
}

func TestASearchForConflictsReadsOnlyTheirPartitions(t *testing.T) {
	x := newColdStore(t)
	var reported []string
	x.Store.OnConflict(func(_ ring.Partition, key []byte, before, after causal.Row) {
		reported = append(reported, fmt.Sprint(string(key), len(before.Versions), len(after.Versions)))
	})
	x.write(1000, 0)
	search := func() (keys []string) {
		for from, done := ring.Cursor(0), false; !done; x.Maintain(1000) {
			var err error
			from, done, err = x.Store.ListConflicts(0, 0, from, 100, 1<<20, func(_ ring.Cursor, key []byte) {
				keys = append(keys, string(key))
			})
			must(t, err)
		}
		return keys
	}
	x.withoutBlocking("a search of a partition without conflicts", func() { search() })

	addRival(t, x.Store, 0, "key7")
	x.evictAll()
	if keys := search(); !slices.Equal(keys, []string{"key7"}) || x.Store.CountConflicts(0, 0) != 1 ||
		!slices.Equal(reported, []string{"key71 2"}) {
		t.Errorf("found %v, counted %d, reported %v", keys, x.Store.CountConflicts(0, 0), reported)
	}
	set(t, x.Store, 0, "key7", "resolved", 0)
	x.withoutBlocking("a search after the conflict is resolved", func() { search() })
}

func TestAPagedCollectionKeepsItsNumberOfConflicts(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 64<<20)
	x.write(0, 5000, 1, 0)
	rival := causal.Version{
		Dot: x.Replica(0).Next(), Kind: causal.KindHash, HLC: 2, Payload: causal.ElementPayload(fieldName(7), nil),
	}
	x.Put(hashRef, x.look().Flat().Add(rival), []causal.Dot{rival.Dot})
	x.checkpointAll()
	x.restart(true)
	read := x.loaded(func() { new(x.look()).MayHaveConflict() })
	if x.Store.CountConflicts(0, 0) != 1 || read > 0 {
		t.Errorf("%d keys are counted, and %d bytes of pages read", x.Store.CountConflicts(0, 0), read)
	}
	x.write(7, 8, 1, 1)
	if x.Store.CountConflicts(0, 0) != 0 {
		t.Error("the hash is counted after its field was written again")
	}
}
