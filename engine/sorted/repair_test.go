package sorted

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"shoal/engine/files"
	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2/vfs"
)

var repairSeeds = flag.Uint64("repair-seeds", 300, "the number of stores that TestNoScanMeetsARemovedBlock corrupts")

const repairRows = 24

func rowName(i int) []byte { return fmt.Appendf([]byte{format.SpaceData}, "%02d-row", 3*i) }

func anyRoom(int64) error { return nil }

// Pebble reads a block beyond a bound if it sees no name at which to stop. Which names it sees depends on deletions and
// snapshots, so the stores have a random history.
func TestNoScanMeetsARemovedBlock(t *testing.T) {
	for seed := range *repairSeeds {
		check := func(err error) {
			if err != nil {
				t.Helper()
				t.Fatalf("seed %d: %v", seed, err)
			}
		}
		r := rand.New(rand.NewPCG(seed, 0))
		fs := files.New(vfs.NewMem(), "ballast", check)
		check(files.MakeDirs(fs, ".", "rows", "spill"))
		x := New(fs, "rows", "spill", slog.New(slog.DiscardHandler), check)
		check(x.Open(1<<20, 0))
		rows := map[int][]byte{}
		check(writeHistory(x, r, rows))
		check(x.Close())
		names, err := fs.List("rows")
		check(err)
		var paths []string
		for _, name := range slices.Sorted(slices.Values(names)) {
			if strings.HasSuffix(name, ".sst") {
				paths = append(paths, fs.PathJoin("rows", name))
				for range r.IntN(4) {
					check(flipBit(fs, fs.PathJoin("rows", name), r))
				}
			}
		}

		x = New(fs, "rows", "spill", slog.New(slog.DiscardHandler), check)
		if x.Open(1<<20, 0) != nil { // the header is unreadable
			continue
		}
		x.EnableRepair()
		for _, path := range paths {
			x.Suspect(path)
		}
		check(x.Repair(anyRoom, nil))
		for i := range repairRows {
			var payload []byte
			err := x.Read(rowName(i), func(b []byte) { payload = slices.Clone(b) })
			if !x.Holes.Spans().Has(rowName(i)) && (err != nil || !slices.Equal(payload, rows[i])) {
				t.Fatalf("seed %d: row %d is in no hole, and has %d of %d bytes: %v",
					seed, i, len(payload), len(rows[i]), err)
			}
			for _, to := range [][]byte{rowName(i + 1), rowName(repairRows)} {
				it, err := x.Iter(rowName(i), to)
				check(err)
				for ok := it.First(); ok; {
					ok = it.Next()
				}
				check(it.Close())
			}
		}
		check(x.Close())
	}
}

// writeHistory sets, deletes and erases rows, and compacts them beside snapshots. rows gets the payloads that remain.
func writeHistory(x *Store, r *rand.Rand, rows map[int][]byte) error {
	for range 1 + r.IntN(5) {
		tables := x.NewTables(anyRoom, nil)
		if from := r.IntN(2 * repairRows); from < repairRows {
			to := from + 1 + r.IntN(repairRows-from)
			tables.Erase(rowName(from), rowName(to))
			maps.DeleteFunc(rows, func(i int, _ []byte) bool { return from <= i && i < to })
		}
		for i := range repairRows {
			switch r.IntN(5) {
			case 0:
				tables.Set(rowName(i), nil)
				delete(rows, i)
			case 1, 2:
				value := make([]byte, format.SealSize+1+r.IntN(2)*r.IntN(8000))
				for j := range value {
					value[j] = byte(r.Uint32())
				}
				format.Seal(rowName(i), value)
				tables.Set(rowName(i), value)
				rows[i], _ = format.Unseal(rowName(i), value) // it has just been sealed
			}
		}
		if err := tables.Ingest(); err != nil {
			return err
		}
		if r.IntN(2) == 0 {
			x.Snapshot()
		}
		if r.IntN(2) == 0 {
			if err := x.DB.Compact(context.Background(), allNames.From, allNames.To, false); err != nil {
				return err
			}
		}
	}
	return nil
}

// flipBit corrupts the first three quarters of a table, where its data blocks are.
func flipBit(fs vfs.FS, path string, r *rand.Rand) error {
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer f.Close()
	var content strings.Builder
	if _, err := io.Copy(&content, f); err != nil {
		return err
	}
	at := r.IntN(content.Len() * 3 / 4)
	_, err = f.WriteAt([]byte{content.String()[at] ^ 1}, int64(at))
	return err
}

// Pebble tries to open such a table again for every read, so a repair must not try to read the rows below it.
func TestATableThatCannotBeOpenedIsRemovedWithFewFailedReads(t *testing.T) {
	check := func(err error) {
		if err != nil {
			t.Helper()
			t.Fatal(err)
		}
	}
	fs := files.New(vfs.NewMem(), "ballast", check)
	check(files.MakeDirs(fs, ".", "rows", "spill"))
	x := New(fs, "rows", "spill", slog.New(slog.DiscardHandler), check)
	check(x.Open(1<<20, 0))
	const rows, from, to = 3000, 1000, 2000 // the corrupt table has a third of the range
	name := func(i int) []byte { return fmt.Appendf([]byte{format.SpaceData}, "%04d", i) }
	write := func(from, to, step int) {
		tables := x.NewTables(anyRoom, nil)
		for i := from; i <= to; i += step {
			value := append(make([]byte, format.SealSize), byte(step))
			format.Seal(name(i), value)
			tables.Set(name(i), value)
		}
		check(tables.Ingest())
	}
	write(0, rows, 1)
	check(x.DB.Compact(context.Background(), allNames.From, allNames.To, false))
	x.compactions.pause(true)
	write(from, to, 2)
	all, err := x.listTables()
	check(err)
	path := all[slices.IndexFunc(all, func(t table) bool { return slices.Equal(t.bounds.From, name(from)) })].path
	write(0, rows, 5)
	check(x.Close())
	check(corruptFooter(fs, path))

	x = New(fs, "rows", "spill", slog.New(slog.DiscardHandler), check)
	check(x.Open(1<<20, 0))
	defer x.Close()
	x.EnableRepair()
	x.Suspect(path)
	check(x.Repair(anyRoom, nil))
	if failed := x.Corruption.Total(); failed > 50 {
		t.Errorf("%d reads have failed", failed)
	}
	for i := range rows {
		found, hidden := false, from <= i && i <= to
		_ = x.Read(name(i), func([]byte) { found = true }) // found shows the result
		if found != (!hidden || i%5 == 0) || x.Holes.Spans().Has(name(i)) != hidden {
			t.Fatalf("row %d is found: %v, and the holes are %q", i, found, x.Holes.Spans())
		}
	}
}

func corruptFooter(fs vfs.FS, path string) error {
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	_, err = f.WriteAt([]byte("none"), info.Size()-4)
	return err
}
