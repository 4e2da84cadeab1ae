package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// listed lists all of partition 0 in pages of the limit, and also returns the number of pages.
func listed(t *testing.T, s *Store, limit int, now int64, between func()) (keys []string, pages int) {
	t.Helper()
	s.rows.Orders.Drop(s.replicas.of(0).rows)
	for from, done := ring.Cursor(0), false; !done; pages++ {
		n := 0
		next, end, err := s.List(0, from, limit, 1<<20, now, func(at ring.Cursor, key []byte, kind causal.Kind) {
			if kind != causal.KindString || at < from || at != ring.CursorOf(at.Slot(), key) {
				t.Fatalf("%s is shown as %d, from %d", key, kind, from)
			}
			keys = append(keys, string(key))
			n++
		})
		must(t, err)
		if next == from && !end { // the rows are being sorted
			_, err := s.Maintain(0)
			must(t, err)
		}
		if n > limit+5 || pages > 100_000 {
			t.Fatalf("page %d has %d keys", pages, n)
		}
		from, done = next, end
		if between != nil {
			between()
		}
	}
	return keys, pages
}

// Every key with a value is listed, wherever its row is, and only once if nothing changes. That includes a slot that
// holds nearly all keys.
func TestAListHasEveryLiveKey(t *testing.T) {
	for _, memory := range []int64{64 << 10, 0}[:repeats(2, 1)] {
		rng := rand.New(rand.NewPCG(7, 7))
		o := testOptions(vfs.NewMem(), 1, EverySec)
		o.MemoryBytes, o.LogBytes = memory, 512<<10
		s := mustOpen(t, o)
		must(t, s.Create(0))
		now := o.Now()
		var want []string
		for i := range 4000 {
			key := fmt.Sprint("key", i)
			if i%7 > 0 { // slotOf goes by the length
				key = fmt.Sprintf("%08d", i)
			}
			expiry := int64(0)
			if i%5 == 0 {
				expiry = now + int64(i%2)*1000
			}
			set(t, s, 0, key, strings.Repeat("v", rng.IntN(900)), expiry)
			if expiry == 0 || expiry > now {
				want = append(want, key)
			}
			if i%10 == 0 {
				must(t, s.EndTick())
				turned(t, s)
			}
		}
		must(t, s.EndTick())
		slices.Sort(want)
		for _, limit := range []int{10, 100, 10_000} {
			got, pages := listed(t, s, limit, now, nil)
			slices.Sort(got)
			if !slices.Equal(got, want) || pages > 4000/limit+20 && memory == 0 {
				t.Fatalf("limit %d: %d keys, want %d, in %d pages", limit, len(got), len(want), pages)
			}
		}
		n := 0 // keys that exist throughout are listed while others change
		got, _ := listed(t, s, 50, now, func() {
			set(t, s, 0, fmt.Sprintf("%08d", 10_000+n), "v", 0)
			n++
		})
		have := map[string]bool{}
		for _, key := range got {
			have[key] = true
		}
		for _, key := range want {
			if !have[key] {
				t.Fatalf("%s is missing", key)
			}
		}
		if evicted := s.Stats().Evicted > 0; evicted != (memory > 0) {
			t.Fatalf("%d rows left memory", s.Stats().Evicted)
		}
		must(t, s.Close())
	}
}

// The cost of a page depends on the rows that it examines and not on the size of the slot, even if no key is live.
func TestAListPageCostsOnlyTheRowsThatItExamines(t *testing.T) {
	const rows = 30_000
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	must(t, s.Create(0))
	for i := range rows {
		set(t, s, 0, fmt.Sprintf("%08d", i), "v", 1) // expired
	}
	must(t, s.EndTick())
	keys, pages := listed(t, s, 100, 2, nil)
	if len(keys) > 0 || pages < rows/101 || s.rows.Orders.Ranged() > rows+3*pages {
		t.Fatalf("%d keys in %d pages, after a look at %d rows", len(keys), pages, s.rows.Orders.Ranged())
	}
	must(t, s.Close())
}

// A corrupt row may hold a value; only other replicas can tell.
func TestAListNamesCorruptRows(t *testing.T) {
	o := testOptions(filled(t), 2, EverySec)
	o.scanAtMost = -1
	s := mustOpen(t, o)
	must(t, s.Corrupt(refOf(0, "key7")))
	n, bad := 0, ""
	for from, done := ring.Cursor(0), false; !done; {
		var err error
		from, done, err = s.List(0, from, 1000, 1<<20, 0, func(_ ring.Cursor, key []byte, kind causal.Kind) {
			n++
			if kind == causal.KindTombstone {
				bad += string(key)
			}
		})
		if err != nil && !errors.Is(err, ErrUnreadable) {
			t.Fatal(err)
		}
	}
	if n != 2000 || bad != "key7" {
		t.Fatalf("%d keys, corrupt: %s", n, bad)
	}
	must(t, s.Close())
}
