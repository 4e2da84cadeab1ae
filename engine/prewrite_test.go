package engine

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"syscall"
	"testing"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/golden"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// newHash returns a hash that replaces the stored one, and its dots.
func (x *pagedStore) newHash(fields, round int) (row causal.Row, dots []causal.Dot) {
	for i := range fields {
		dots = append(dots, x.Replica(0).Next())
		row.Versions = append(row.Versions, causal.Version{
			Dot: dots[i], Kind: causal.KindHash, HLC: 1,
			Payload: causal.ElementPayload(fieldName(i), fieldValue(i, round)),
		})
	}
	row.Vector = slices.Clone(x.look().Vector).With(dots[fields-1])
	return row.ToLarge(1), dots
}

// putFiled stores a new hash by way of a row file.
func (x *pagedStore) putFiled(fields, round int) causal.Row {
	row, dots := x.newHash(fields, round)
	x.Prewrite(hashRef, row)
	x.Put(hashRef, row, dots)
	must(x.t, x.EndTick())
	return row
}

func (x *pagedStore) rowFilePaths() (paths []string) {
	names, err := x.fs.List("data/log")
	must(x.t, err)
	for _, name := range names {
		if path.Ext(name) == files.RowSuffix {
			paths = append(paths, "data/log/"+name)
		}
	}
	return paths
}

func (x *pagedStore) awaitRowFiles(n int) {
	x.t.Helper()
	settle(x.t, x.Store, func() bool { return len(x.rowFilePaths()) == n })
}

func (x *pagedStore) expectSame(want causal.Row) {
	x.t.Helper()
	if !bytes.Equal(x.look().Flat().Append(nil), want.Flat().Append(nil)) {
		x.t.Fatal("the stored row differs")
	}
}

func TestAPrewrittenCollectionLogsOnlyWhatChangedSince(t *testing.T) {
	for _, fields := range []int{5_000, 50_000} {
		for changes, most := range []int64{300, 2500} {
			x := newPagedStore(t, ring.Level3, 0)
			row, dots := x.newHash(fields, 0)
			x.Prewrite(hashRef, row)
			if changes > 0 {
				e, d := row.Edit(), x.Replica(0).Next()
				e.Put(fieldName(7), causal.Version{Dot: d, Kind: causal.KindHash, HLC: 2}, fieldValue(7, 1))
				row.Vector, dots = slices.Clone(row.Vector).With(d), append(dots, d)
				row.Edited(e)
			}
			before := x.wal.Bytes()
			x.Put(hashRef, row, dots)
			must(t, x.EndTick())
			if logged := x.wal.Bytes() - before; logged > most {
				t.Errorf("%d fields, %d changed: the tick logs %d bytes", fields, changes, logged)
			}
			x.restart(true)
			x.expectSame(row)
			if !x.Replica(0).Clock.Equal(new(causal.ClockOf(dots))) {
				t.Errorf("the clock has %d of %d dots", x.Replica(0).Clock.Len(), len(dots))
			}
		}
	}
}

func TestARowFileSurvivesAPowerFailureAndEndsWithItsSegment(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 0)
	x.putFiled(2000, 0)
	x.write(5, 6, 1, 1)
	want := x.look()
	must(t, x.Sync())
	x.fs = x.fs.CrashClone(vfs.CrashCloneCfg{})
	for range 2 {
		x.restart(false)
		x.expectSame(want)
	}
	want = x.putFiled(2000, 2) // a new file must not take the number of the old one
	x.restart(true)
	x.expectSame(want)
	x.awaitRowFiles(2)
	x.checkpointAll()
	x.awaitRowFiles(0)
	if x.rowFiles.Bytes() != 0 {
		t.Errorf("%d bytes of row files are still counted", x.rowFiles.Bytes())
	}
	x.restart(true)
	x.expectSame(want)
}

func TestRowFilesCountAgainstTheLog(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 0)
	x.opt.LogBytes = 1 // the least
	x.restart(false)
	for round := range 12 {
		x.putFiled(2000, round)
		turned(t, x.Store)
		x.endCheckpoints()
		if x.rowFiles.Bytes() > 5*int64(x.look().Size()) {
			t.Fatalf("round %d: %d bytes of row files", round, x.rowFiles.Bytes())
		}
	}
}

func TestUnusedRowFilesAreRemoved(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 0)
	now := x.opt.Now()
	x.opt.Now = func() int64 { return now }
	x.restart(false)
	row, _ := x.newHash(100, 0)
	for range 3 {
		x.Prewrite(hashRef, row)
	}
	x.awaitRowFiles(1)
	other, dots := x.newHash(100, 1)
	x.Put(hashRef, other, dots) // it shares nothing with the file
	for i := range 40 {
		x.Prewrite(refOf(0, fmt.Sprint("key", i)), row)
	}
	x.awaitRowFiles(16)
	now += 61_000
	x.awaitRowFiles(0)

	x.Prewrite(hashRef, row)
	x.restart(true)
	if len(x.rowFilePaths()) > 0 {
		t.Errorf("left after a crash: %v", x.rowFilePaths())
	}
	x.expectSame(other)
}

func TestWithoutARowFileTheLogTakesTheWholeRow(t *testing.T) {
	old := newPagedStore(t, ring.Level2, 0)
	full := newPagedStore(t, ring.Level3, 0)
	disk := &fullRowFilesFS{full.fs}
	must(t, full.Close())
	full.opt.FS = disk
	full.Store = mustOpen(t, full.opt)
	for _, x := range []*pagedStore{old, full} {
		want := x.putFiled(2000, 0)
		if left := x.rowFilePaths(); len(left) > 0 {
			t.Errorf("row files: %v", left)
		}
		x.restart(true)
		x.expectSame(want)
	}
}

// fullRowFilesFS is a disk on which row files can be created but not written.
type fullRowFilesFS struct{ vfs.FS }

type fullFile struct{ vfs.File }

func (fs *fullRowFilesFS) Unwrap() vfs.FS { return fs.FS }

func (fs *fullRowFilesFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, c)
	if err == nil && path.Ext(name) == files.RowSuffix {
		f = fullFile{f}
	}
	return f, err
}

func (fullFile) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestALostRowFileMakesItsRowUnreadableUntilItIsReplaced(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 5))
	for name, lose := range map[string]func(x *pagedStore, file string){
		"missing": func(x *pagedStore, file string) { must(x.t, x.fs.Remove(file)) },
		"corrupt": func(x *pagedStore, file string) { flip(x.t, x.fs, file, rng) },
		"empty": func(x *pagedStore, file string) {
			must(x.t, files.Replace(x.fs, "data/log", path.Base(file), nil))
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newPagedStore(t, ring.Level3, 0)
			x.write(0, 2000, 1, 0) // this state must not come back
			x.checkpointAll()
			x.putFiled(2000, 1)
			x.write(3000, 3001, 1, 1)
			intact := x.look().Flat()
			set(t, x.Store, 0, "later", "value", 0)
			lose(x, x.rowFilePaths()[0])
			for range 2 {
				x.restart(false)
				if _, err := x.Look(hashRef); !errors.Is(err, ErrUnreadable) || len(x.TakeCorrupt()) != 1 {
					t.Fatalf("Look answers %v", err)
				}
				if get(t, x.Store, 0, "later", 1) != "value" {
					t.Fatal("a later write is lost")
				}
			}
			repaired := intact.ToLarge(1)
			x.Prewrite(hashRef, repaired)
			x.Put(hashRef, repaired, nil)
			x.restart(false)
			x.expectSame(intact)
			x.checkpointAll()
			x.awaitRowFiles(0)
			auditPages(t, x.Store)
		})
	}
}

// The golden file holds the value of a log entry and the row file that it refers to.
func TestRowFilesOfAllVersionsAreRead(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 0)
	want := x.putFiled(60, 0)
	var e format.Entry
	num, end := x.wal.At(0)
	_, err := x.wal.Read(num, end, func(rec *wal.Record) error {
		_, err := e.Decode(rec.Body, true)
		return err
	})
	must(t, err)
	f, err := x.fs.Open(x.rowFilePaths()[0])
	must(t, err)
	content, err := wal.ReadFile(f)
	must(t, errors.Join(err, f.Close()))
	today := append(format.AppendBlock(nil, e.Block), content...)
	for _, b := range golden.Open(t, "testdata/rowfile").Forms("hash", today) {
		value, content, err := format.TakeBlock(b)
		must(t, err)
		filed, err := format.DecodeFiled(value)
		must(t, err)
		value, err = filed.Join(e.Name, content)
		must(t, err)
		row, err := causal.DecodeRow(value[format.SealSize:])
		must(t, err)
		if !causal.Same(row, want) {
			t.Error("the row differs")
		}
	}
}

func FuzzFiled(f *testing.F) {
	seed := format.Filed{File: 1, Rest: []byte("rest"), Parts: []format.FilePart{{At: 2}}}
	seed.Parts[0].To = 3
	f.Add(seed.Sealed(nil), []byte("file"))
	f.Fuzz(func(t *testing.T, value, file []byte) {
		if !format.IsFiled(value) {
			return
		}
		filed, err := format.DecodeFiled(value)
		filed.Sum = format.FileSum(0, file)
		if err == nil {
			value, err = filed.Join(nil, file)
		}
		if err == nil {
			_, err = format.Unseal(nil, value)
			must(t, err)
		} else if !errors.Is(err, ErrUnreadable) {
			t.Fatal(err)
		}
	})
}
