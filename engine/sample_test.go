package engine

import (
	"fmt"
	"testing"

	"shoal/engine/rows"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// sampled returns the idle time of each key in several samples of a partition.
func sampled(s *Store, expiring bool) map[string]int64 {
	out := map[string]int64{}
	for i := range uint64(400) {
		random := i * 0x9E3779B97F4A7C15
		s.Sampler().Sample(0, ring.Cursor(random>>11), s.opt.Now(), 5, expiring, func(x Sampled) {
			out[string(x.Key)] = x.Idle
		})
	}
	return out
}

// Samples reach every key that holds a value, and report its last use, even after its record is rewritten or moved.
func TestSamplesKnowTheLastUse(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	now := o.Now()
	o.Now = func() int64 { return now }
	s := mustOpen(t, o)
	must(t, s.Create(0))
	s.SetAccessStat(rows.LastUse)
	for i := range 50 {
		set(t, s, 0, fmt.Sprint("key", i), "v", int64(i%2)*(now+1_000_000))
	}
	del(t, s, "key1")
	now += 100_000
	_, err := s.Maintain(0)
	must(t, err)
	get(t, s, 0, "key2", now)
	all, expiring := sampled(s, false), sampled(s, true)
	if len(all) != 49 || len(expiring) != 24 {
		t.Errorf("%d keys, %d that expire", len(all), len(expiring))
	}
	for key, idle := range all {
		if want := map[bool]int64{true: 0, false: 100 * 256}[key == "key2"]; idle != want {
			t.Errorf("%s was used %d 256ths of a second ago, not %d", key, want, idle)
		}
	}
	must(t, s.Close())
}

// Rows that have left memory are the least used ones, so samples must find them.
func TestSamplesOfRowsOutOfMemory(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	s.SetAccessStat(rows.UseRate)
	for i := range 50 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
	}
	must(t, closeSpilled(s))
	tiny(&o)
	o.MemoryBytes, o.scanAtMost = 1, -1
	s = mustOpen(t, o)
	s.SetAccessStat(rows.UseRate)
	if s.rows.Complete() {
		t.Fatal("all rows are in memory")
	}
	for key, idle := range sampled(s, false) {
		if idle != NotInMemory {
			t.Fatalf("%s: %d", key, idle)
		}
	}
	must(t, s.Close())
}

// The counter is Redis's: ten times as many uses for each step or so, and one less each minute.
func TestUsesAreCountedOnALogarithmicScale(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	now := o.Now() / 60_000 * 60_000
	o.Now = func() int64 { return now }
	s := mustOpen(t, o)
	must(t, s.Create(0))
	s.SetAccessStat(rows.UseRate)
	set(t, s, 0, "k", "v", 0)
	rate := func() int {
		r, _ := s.UseOf(refOf(0, "k"))
		return r
	}
	if first := rate(); first != rows.RateFirst {
		t.Errorf("a new key has %d", first)
	}
	for range 1000 {
		get(t, s, 0, "k", now)
	}
	if r := rate(); r < 12 || r > 24 { // Redis's documentation: 18 after 1000
		t.Errorf("%d after 1000 uses", r)
	}
	was := rate()
	now += 3 * 60_000
	_, err := s.Maintain(0)
	must(t, err)
	if r := rate(); r != was-3 {
		t.Errorf("%d after three minutes, %d before", r, was)
	}
	must(t, s.Close())
}

// Reading a key's usage does not count as a use, and the usage can be set.
func TestUsesAreAskedForAndSet(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	now := o.Now() / 60_000 * 60_000
	o.Now = func() int64 { return now }
	s := mustOpen(t, o)
	must(t, s.Create(0))
	set(t, s, 0, "k", "v", 0)
	if _, ok := s.UseOf(refOf(0, "k")); ok {
		t.Error("a use is known that was not remembered")
	}
	for _, c := range []struct {
		kept            rows.AccessStat
		first, set, was int
	}{{rows.LastUse, 120, 1000, 1120}, {rows.UseRate, rows.RateFirst - 2, 200, 198}} {
		s.SetAccessStat(c.kept)
		set(t, s, 0, "new"+fmt.Sprint(c.kept), "v", 0)
		key := "new" + fmt.Sprint(c.kept)
		use := func() int {
			_, err := s.Maintain(0)
			must(t, err)
			s.Overlook(true)
			get(t, s, 0, key, now)
			s.Overlook(false)
			n, ok := s.UseOf(refOf(0, key))
			if !ok {
				t.Errorf("%s: nothing is known", key)
			}
			return n
		}
		now += 120_000
		if n := use(); n != c.first {
			t.Errorf("%s: %d, not %d", key, n, c.first)
		}
		s.SetUse(refOf(0, key), c.set)
		now += 120_000
		if n := use(); n != c.was {
			t.Errorf("%s: %d, not %d", key, n, c.was)
		}
	}
	must(t, s.Close())
}

// RandomKey reaches the keys of one database, in memory or not, and sorts nothing however many there are.
func TestRandomKeyNeedsNoOrder(t *testing.T) {
	for _, keys := range []int{200, 2000} {
		o := testOptions(vfs.NewMem(), 1, EverySec)
		s := mustOpen(t, o)
		must(t, s.Create(0))
		for i := range keys {
			set(t, s, 0, string(ring.InDatabase(i%2, fmt.Appendf(nil, "key%04d", i))), "v", 0)
		}
		check := func(where string) {
			for db := range 2 {
				seen, slot := map[string]bool{}, slotOf(string(ring.InDatabase(db, []byte("key0000"))))
				for i := range uint64(100) {
					from := ring.Cursor(i * 0x9E3779B97F4A7C15 >> 11)
					if db > 0 {
						from = inSlot(slot, from)
					}
					key := s.Sampler().RandomKey(0, from, db, o.Now())
					if of, _ := ring.DatabaseOf(key); key != nil && of != db {
						t.Fatalf("%s: %q is not in database %d", where, key, db)
					}
					seen[string(key)] = true
				}
				if len(seen) < 40 || s.rows.Orders.Len() > 0 {
					t.Errorf("%d keys %s: %d different ones in database %d, %d orders",
						keys, where, len(seen), db, s.rows.Orders.Len())
				}
			}
		}
		check("in memory")
		must(t, closeSpilled(s))
		tiny(&o)
		o.MemoryBytes, o.scanAtMost = 1, -1
		s = mustOpen(t, o)
		check("on disk")
		must(t, s.Close())
	}
}
