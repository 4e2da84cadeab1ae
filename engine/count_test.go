package engine

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// slowCounts computes the counts by reading every row.
func slowCounts(t *testing.T, s *Store, p ring.Partition, now int64) (live, rows, tombstones, siblings int64) {
	must(t, s.Scan(p, 0, func(r Row) bool {
		must(t, r.Err)
		rows++
		if r.State.Visible(now) != nil {
			live++
		}
		sum := summarize(r.State)
		if sum.values > 1 {
			siblings++
		}
		if sum.values == 0 && sum.tombstones > 0 {
			tombstones++
		}
		return true
	}))
	return
}

func checkCounts(t *testing.T, s *Store, p ring.Partition, now int64) {
	t.Helper()
	live, rows, tombstones, siblings := slowCounts(t, s, p, now)
	data, databases := int64(0), map[int]int64{}
	must(t, s.Scan(p, 0, func(row Row) bool {
		if db, _ := ring.DatabaseOf(row.Key); row.State.Visible(now) != nil {
			databases[db]++
		}
		if summarize(row.State).dataUntil() > now {
			data += int64(len(format.AppendRow(nil, Ref{Key: row.Key})) + len(row.State.Append(nil)))
		}
		return true
	}))
	s.Expire(now)
	agreesWithRecount(t, s, p)
	if s.Data() != data || s.Sampler().Bytes(p) != data {
		t.Fatalf("at %d: %d bytes of data are counted, the rows say %d", now, s.Data(), data)
	}
	for db := range ring.Databases {
		if got, _, _ := s.CountDatabase(p, db, now); got != databases[db] {
			t.Fatalf("at %d: %d keys of database %d are counted, the rows say %d", now, got, db, databases[db])
		}
	}
	st := s.Stats()
	if got := s.Count(p, now); got != live || st.Rows != rows || st.Tombstones != tombstones ||
		st.SiblingsKeys != siblings {
		t.Fatalf("at %d: count %d stats %+v, the rows say live %d rows %d tombstones %d siblings %d",
			now, got, st, live, rows, tombstones, siblings)
	}
}

// step does something random to a random key, as writes, deletes, merges from others and flushes would.
func step(t *testing.T, s *Store, rng *rand.Rand, now int64) {
	n := rng.IntN(20)
	key := string(ring.InDatabase(max(0, n%5-2), fmt.Append(nil, "key", n)))
	slot := slotOf(key)
	r := s.Replica(0)
	row, err := s.Row(Ref{Slot: slot, Key: []byte(key)})
	must(t, err)
	v := causal.Version{Kind: causal.KindString, HLC: uint64(now) << 16, Payload: []byte("v")}
	switch rng.IntN(10) {
	case 0, 1, 2:
		v.Expiry = now + int64(rng.IntN(50))
	case 3, 4:
		v.Kind, v.Payload = causal.KindTombstone, nil
	}
	switch rng.IntN(12) {
	case 0: // a concurrent write of another owner
		v.Dot = causal.Dot{Actor: causal.Actor(2 + rng.IntN(3)), Seq: uint64(1 + rng.IntN(100))}
		in := r.Admit(row, causal.Row{}.Add(v))
		s.Put(Ref{Slot: slot, Key: []byte(key)}, in.Row, in.Fresh)
	case 1:
		if rng.IntN(8) > 0 {
			return
		}
		dropped := r.Clock.Clone()
		if rng.IntN(2) == 0 { // the flush knew less than this replica
			known := causal.Clock{}
			for e := range dropped.Entries() {
				for seq := uint64(1); seq <= e.Base/2; seq++ {
					known.Add(causal.Dot{Actor: e.Actor, Seq: seq})
				}
			}
			dropped = known
		}
		s.Flush(0, r.Next(), &dropped)
	default:
		v.Dot = r.Next()
		s.Put(Ref{Slot: slot, Key: []byte(key)}, row.Discard(row.Context()).Add(v), []causal.Dot{v.Dot})
	}
}

func TestCountsAreExact(t *testing.T) {
	for seed := range uint64(8) {
		rng := rand.New(rand.NewPCG(seed, 9))
		fs := vfs.NewMem()
		s := mustOpen(t, testOptions(fs, seed*100, EverySec))
		must(t, s.Create(0))
		now := int64(1000)
		for i := range 600 {
			step(t, s, rng, now)
			now += int64(rng.IntN(3))
			switch rng.IntN(20) {
			case 0:
				must(t, s.EndTick())
			case 1:
				_, err := s.Maintain(1 + rng.IntN(5))
				must(t, err)
			case 2:
				checkCounts(t, s, 0, now)
			}
			if i%200 == 199 {
				must(t, s.Close())
				s = mustOpen(t, testOptions(fs, seed*100+uint64(i), EverySec))
				checkCounts(t, s, 0, now)
			}
		}
		checkCounts(t, s, 0, now+100)
		must(t, s.Close())
	}
}

func TestExpiredKeysLeaveTheCountByThemselves(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	for i := range 100 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 1000+int64(i/10))
	}
	set(t, s, 0, "stays", "v", 0)
	for _, c := range []struct{ now, want int64 }{{0, 101}, {999, 101}, {1000, 91}, {1004, 51}, {1009, 1}, {5000, 1}} {
		if got := s.Count(0, c.now); got != c.want {
			t.Errorf("at %d: %d keys, want %d", c.now, got, c.want)
		}
	}
	set(t, s, 0, "key3", "again", 0)
	if got := s.Count(0, 5000); got != 2 {
		t.Errorf("after an expired key was set again: %d", got)
	}
}

// Each expired key is counted once, whether the counters or an overwrite notices it first.
func TestExpiredKeysAreCountedOnce(t *testing.T) {
	o, clock := testOptions(vfs.NewMem(), 1, EverySec), int64(0)
	o.Now = func() int64 { return clock }
	s := mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	expired := func(now, want int64) {
		t.Helper()
		if got := s.Expired(0, now); got != want {
			t.Errorf("at %d: %d keys have expired, want %d", now, got, want)
		}
	}
	for i := range 10 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 1000+100*int64(i))
	}
	set(t, s, 0, "stays", "v", 0)
	if _, keys, left := s.CountDatabase(0, 0, 500); keys != 10 || left != 10*500+4500 {
		t.Errorf("%d keys that end, %d ms all together", keys, left)
	}
	clock = 999
	expired(999, 0)
	expired(1150, 2)
	clock = 1350
	set(t, s, 0, "key2", "again", 5000) // it had expired, unnoticed
	set(t, s, 0, "key9", "again", 5000) // it had not
	set(t, s, 0, "key0", "again", 0)    // it was counted before
	expired(1350, 2)                    // key2 and key3
	expired(1350, 0)
	if _, keys, left := s.CountDatabase(0, 0, 2000); keys != 2 || left != 2*3000 {
		t.Errorf("%d keys that end, %d ms all together", keys, left)
	}
	clock = 9000
	expired(9000, 5+2)
}

func TestFlushCountsAtOnceAndMaintainRemovesTheBytes(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0))
	for i := range 100 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
	}
	dropped := s.Replica(0).Clock.Clone()
	late := set(t, s, 0, "late", "kept", 0)
	s.Flush(0, s.Replica(0).Next(), &dropped)
	if n := s.Count(0, 0); n != 1 {
		t.Fatalf("count after the flush %d", n)
	}
	if get(t, s, 0, "key7", 0) != "" || get(t, s, 0, "late", 0) != "kept" {
		t.Fatal("the flush dropped the wrong versions")
	}
	must(t, s.EndTick())
	must(t, s.Close())

	s = mustOpen(t, testOptions(fs, 2, EverySec)) // the removal goes on after a restart
	defer func() { must(t, s.Close()) }()
	if n := s.Count(0, 0); n != 1 || s.Stats().Rows != 101 {
		t.Fatalf("after reopen: count %d, %+v", n, s.Stats())
	}
	slices := 0
	for more := true; more; slices++ {
		var err error
		more, err = s.Maintain(30)
		must(t, err)
		must(t, s.EndTick())
	}
	if slices < 4 || s.Stats().Rows != 1 {
		t.Fatalf("%d slices left %+v", slices, s.Stats())
	}
	if get(t, s, 0, "key7", 0) != "" || get(t, s, 0, "late", 0) != "kept" || !s.Replica(0).Clock.Contains(late) {
		t.Fatal("the removal changed what is read")
	}
}

// A row that was flushed stays as a bare vector while its vector covers a dot that no flush dropped: that dot was
// superseded here, and must not come back when it arrives late.
func TestAFlushedRowKeepsTheVectorThatGuardsALateDot(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	r := s.Replica(0)
	d := causal.Dot{Actor: 5, Seq: 6} // seq 5 was its predecessor, never seen here
	row := causal.Row{}.Add(causal.Version{Dot: d, Kind: causal.KindString, Payload: []byte("new")})
	s.Put(Ref{Slot: 1, Key: []byte("k")}, row, []causal.Dot{d})
	var dropped causal.Clock
	dropped.Add(d)
	s.Flush(0, r.Next(), &dropped)
	_, err := s.Maintain(100)
	must(t, err)
	must(t, s.EndTick())
	left, err := s.Row(Ref{Slot: 1, Key: []byte("k")})
	must(t, err)
	in := r.Admit(left, causal.Row{}.Add(causal.Version{
		Dot: causal.Dot{Actor: 5, Seq: 5}, Kind: causal.KindString, Payload: []byte("old"),
	}))
	if len(in.Row.Versions) != 0 || s.Count(0, 0) != 0 {
		t.Fatalf("an overwritten value came back: %+v", in.Row)
	}
}

// The increments of a counter are not a sibling of its string.
func TestACountIsNoSibling(t *testing.T) {
	row := causal.Row{}.Add(causal.Version{Dot: causal.Dot{Actor: 1, Seq: 1}, Kind: causal.KindCount})
	if n := summarize(row).values; n != 1 {
		t.Errorf("alone: %d values", n)
	}
	row = row.Add(causal.Version{Dot: causal.Dot{Actor: 1, Seq: 2}, Kind: causal.KindString})
	if n := summarize(row).values; n != 1 {
		t.Errorf("beside a string: %d values", n)
	}
}

// The answers derived from a row's flag must match its versions.
func TestAPlainRowIsOneValue(t *testing.T) {
	kinds := []causal.Kind{causal.KindTombstone, causal.KindString, causal.KindCount, causal.KindHash, causal.KindHash}
	plain := 0
	for _, a := range kinds {
		for _, b := range append(kinds, 99) { // 99: no second version
			for _, expiry := range []int64{0, 7} {
				row := causal.Row{}.Add(causal.Version{
					Dot: causal.Dot{Actor: 1, Seq: 1}, Kind: a, Expiry: expiry,
				})
				if b != 99 {
					row = row.Add(causal.Version{Dot: causal.Dot{Actor: 1, Seq: 2}, Kind: b})
				}
				if !rows.IsPlain(row) {
					continue
				}
				plain++
				if got := summarize(row); got.values != 1 || got.tombstones != 0 || got.until != forever ||
					row.GarbageAt() != forever {
					t.Errorf("kinds %d and %d: %+v, due %d", a, b, got, row.GarbageAt())
				}
			}
		}
	}
	if plain < 5 {
		t.Errorf("%d", plain)
	}
}

func TestAKeyWhoseTTLWasRemovedDoesNotExpire(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	for range 10 {
		set(t, s, 0, "key", "v", 1_000_000)
	}
	set(t, s, 0, "key", "v", 0)
	if n, expired := s.Count(0, 2_000_000), s.Expired(0, 2_000_000); n != 1 || expired != 0 {
		t.Errorf("%d keys, and %d expired, after the TTL was removed", n, expired)
	}
}
