package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Wherever an unreadable row is found, its partition is reported once.
func TestCorruptPartitionsAreReported(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, EverySec)
	s := mustOpen(t, o)
	must(t, s.Create(0, 3, 5))
	for i := range 50 {
		set(t, s, 3, fmt.Sprint("key", i), "v", 0)
		set(t, s, 5, fmt.Sprint("key", i), "v", 0)
	}
	must(t, closeSpilled(s))
	s = mustOpen(t, o)
	if s.TakeCorrupt() != nil {
		t.Fatal("told without corruption")
	}
	salvaged := func(how, want string) {
		t.Helper()
		if got := fmt.Sprint(s.TakeCorrupt()); got != want || s.TakeCorrupt() != nil {
			t.Fatalf("%s: told %s, want %s, once", how, got, want)
		}
	}
	must(t, s.Corrupt(refOf(3, "key1"))) // in memory too
	w := s.Walk(3, false)
	for !w.Next(100, func(Row) {}) {
	}
	salvaged("walk", "[3]")
	_, err := s.Row(refOf(3, "key1"))
	if err == nil {
		t.Fatal("read")
	}
	salvaged("row", "[3]")
	must(t, s.Corrupt(refOf(5, "key1")))
	must(t, s.sorted.DB.Flush())
	must(t, s.Close())
	s = mustOpen(t, o)
	salvaged("open", "[3 5]")
	must(t, s.Scan(5, 0, func(Row) bool { return true }))
	salvaged("scan", "[5]")
	must(t, s.Close())
}

// A corrupt block is reported too.
func TestCorruptBlocksAreReported(t *testing.T) {
	clean := filled(t)
	rng := rand.New(rand.NewPCG(3, 4))
	salvaged := 0
	for range 20 {
		fs := clean.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng})
		for _, name := range largeTablesIn(t, fs) {
			flip(t, fs, name, rng)
		}
		s, err := Open(testOptions(fs, 2, EverySec))
		if err != nil {
			continue
		}
		n, rows := 0, s.Stats().Rows
		if err := s.Scan(0, 0, func(r Row) bool {
			if r.Err == nil {
				n++
			}
			return true
		}); err != nil && !errors.Is(err, ErrUnreadable) {
			t.Fatal(err)
		}
		if d := fmt.Sprint(s.TakeCorrupt()); d == "[0]" {
			salvaged++
		} else if rows != 2000 || n != 2000 {
			t.Fatalf("%d rows, %d read, told %s", rows, n, d)
		}
		must(t, s.Close())
	}
	if salvaged == 0 {
		t.Error("no flip hit a block of rows")
	}
}
