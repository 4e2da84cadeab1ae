package engine

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// shippedWrite makes a random write on a coordinator, and returns its block.
func shippedWrite(t *testing.T, s *Store, rng *rand.Rand, now int64) []byte {
	ref := refOf(0, string(ring.InDatabase(rng.IntN(2), fmt.Appendf(nil, "key\x00%d", rng.IntN(9))[rng.IntN(2)*4:])))
	row, err := s.Row(ref)
	must(t, err)
	v := causal.Version{
		Dot: s.Replica(0).Next(), Kind: causal.KindString, HLC: uint64(now) << 16, Payload: make([]byte, rng.IntN(3)),
	}
	switch rng.IntN(6) {
	case 0:
		v.Expiry = now + int64(rng.IntN(50))
	case 1:
		v.Kind, v.Payload = causal.KindTombstone, nil
	}
	if rng.IntN(8) > 0 { // otherwise it keeps a sibling
		row = row.Discard(row.Context())
	}
	s.Put(ref, row.Add(v), []causal.Dot{v.Dot})
	entry, ok := s.LastEntry()
	if !ok {
		t.Fatal("a small row is not shipped")
	}
	return shipping.Append(nil, 0, 0, &entry, nil)
}

func merge(t *testing.T, s *Store, ref Ref, in causal.Row) {
	row, err := s.Row(ref)
	must(t, err)
	if a := s.Replica(0).Admit(row, in); a.Changed || len(a.Fresh) > 0 {
		s.Put(ref, a.Row, a.Fresh)
	}
}

func loggedDotsOf(t *testing.T, s *Store) (list []string) {
	must(t, s.EndTick())
	must(t, s.Log(0, &causal.Clock{}, 0, func(e wire.LogEntry) bool {
		list = append(list, fmt.Sprint(e.Dot, e.Key))
		return true
	}))
	return list
}

func encodedRows(t *testing.T, s *Store) (list []string) {
	must(t, s.Scan(0, 0, func(row Row) bool {
		list = append(list, fmt.Sprint(row.Key, row.State.Append(nil)))
		return true
	}))
	return list
}

// One replica appends every copy that it may, and another merges all of them. Copies are lost, repeated and late, and
// both replicas have rival writes and flushes.
func TestAppendingAnEntryStoresWhatAMergeWould(t *testing.T) {
	appended, merged := 0, 0
	for seed := range uint64(20) {
		rng, now, disk := rand.New(rand.NewPCG(seed, 1)), int64(1000), vfs.NewMem()
		open := func(fs vfs.FS, seed uint64) *Store {
			o := testOptions(fs, seed, EverySec)
			o.Now, o.largeLeast = func() int64 { return now }, 0
			return mustOpen(t, o)
		}
		coordinator, appender, merger := open(vfs.NewMem(), 1), open(disk, 2), open(vfs.NewMem(), 3)
		for _, s := range []*Store{coordinator, appender, merger} {
			must(t, s.Create(0))
		}
		var blocks [][]byte
		for i := range uint64(300) {
			now += int64(rng.IntN(3))
			blocks = append(blocks, shippedWrite(t, coordinator, rng, now))
			block := blocks[len(blocks)-1]
			if rng.IntN(20) == 0 {
				block = blocks[rng.IntN(len(blocks))]
			}
			var c shipping.Copy
			_, err := c.Decode(block)
			must(t, err)
			msg, err := c.Message(nil)
			must(t, err)
			for _, s := range []*Store{appender, merger} {
				disturb(t, s, c.Ref, rand.New(rand.NewPCG(seed, i)), coordinator.Replica(0).Clock.Clone(), i)
			}
			merge(t, merger, c.Ref, msg.Row)
			if appender.Append(&c) {
				appended++
			} else {
				merge(t, appender, c.Ref, msg.Row)
				merged++
			}
			checkCounts(t, appender, 0, now)
		}
		for range 2 {
			if !slices.Equal(encodedRows(t, appender), encodedRows(t, merger)) ||
				!appender.Replica(0).Clock.Equal(&merger.Replica(0).Clock) ||
				!slices.Equal(loggedDotsOf(t, appender), loggedDotsOf(t, merger)) {
				t.Fatalf("seed %d: the replicas differ", seed)
			}
			must(t, appender.Close())
			appender = open(disk, 4)
		}
		for _, s := range []*Store{coordinator, appender, merger} {
			must(t, s.Close())
		}
	}
	if appended < 2000 || merged < 200 {
		t.Errorf("%d copies were appended and %d merged", appended, merged)
	}
}

// The row is missing again, as the entry expects. Only the clock knows that it has been deleted.
func TestALateEntryRevivesNoCollectedRow(t *testing.T) {
	coordinator := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	owner := mustOpen(t, testOptions(vfs.NewMem(), 2, EverySec))
	for _, s := range []*Store{coordinator, owner} {
		must(t, s.Create(0))
		defer func() { must(t, s.Close()) }()
	}
	var c shipping.Copy
	_, err := c.Decode(shippedWrite(t, coordinator, rand.New(rand.NewPCG(1, 1)), 1000))
	must(t, err)
	if !owner.Append(&c) {
		t.Fatal("a new entry is not appended")
	}
	owner.Collect(c.Ref, causal.Row{}, nil)
	if owner.Append(&c) {
		t.Error("the entry is appended again")
	}
}

// disturb rarely stores a write or a flush of a third owner.
func disturb(t *testing.T, s *Store, ref Ref, rng *rand.Rand, known causal.Clock, step uint64) {
	dot := causal.Dot{Actor: 77, Seq: step + 1}
	switch rng.IntN(250) {
	case 0:
		merge(t, s, ref, causal.Row{}.Add(causal.Version{Dot: dot, Kind: causal.KindString, HLC: 1}))
	case 1:
		s.Flush(0, dot, &known)
	}
}

func TestOnlyAFlatRowOverAFlatRowIsShipped(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	expect := func(what string, shipped bool) {
		if _, ok := s.LastEntry(); ok != shipped {
			t.Errorf("%s is shipped: %v", what, ok)
		}
	}
	fillHash(t, s, "", 1000)
	setField(t, s, "", 5)
	expect("a large hash", false)
	set(t, s, 0, "", "value", 0)
	expect("a string over a large hash", false)
	set(t, s, 0, "", "value", 0)
	expect("a string over a string", true)
}
