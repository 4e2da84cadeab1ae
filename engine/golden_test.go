package engine

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// goldenStore names a file to create from a small store in this version's format. Existing files are never regenerated.
var goldenStore = flag.String("golden-store", "", "write a folder as this version leaves it to testdata/`NAME`.zip")

// fillGolden writes an entry of each kind into the log, and rows into the sorted store.
func fillGolden(t *testing.T, fs vfs.FS) {
	o := testOptions(fs, 1, EverySec)
	o.LogBytes = 1 // the least
	s := mustOpen(t, o)
	must(t, s.Create(0, 1, 2))
	for _, key := range []string{"spilled", "deleted", "flushed"} {
		p := ring.Partition(0)
		if key == "flushed" {
			p = 2
		}
		set(t, s, p, key, "value of "+key, 0)
	}
	must(t, closeSpilled(s))
	o = testOptions(fs, 2, EverySec)
	o.LogBytes = 1
	s = mustOpen(t, o)
	set(t, s, 0, "logged", "value of logged", 1<<50)
	row, err := s.Row(refOf(0, "deleted"))
	must(t, err)
	d := s.Replica(0).Next()
	s.Put(refOf(0, "deleted"), row.Discard(row.Context()).Add(causal.Version{Dot: d, HLC: d.Seq}),
		[]causal.Dot{d})
	dropped := s.Replica(2).Clock.Clone()
	s.Flush(2, s.Replica(2).Next(), &dropped)
	s.Mark(Ref{Partition: 1, Slot: 5, Key: []byte("marked")}, []causal.Dot{{Actor: 77, Seq: 3}})
	s.PutHint(Ref{Partition: 1, Slot: 5, Key: []byte("hinted")}, causal.Row{}.Add(causal.Version{
		Dot: causal.Dot{Actor: 78, Seq: 1}, Kind: causal.KindString, Payload: []byte("hint"),
	}))
	must(t, s.SetMeta("map", []byte("a map")))
	must(t, s.Close())
}

// The golden data directories come from this version and earlier ones: log, sorted store, counters and startup files.
func TestStoresOfAllVersionsAreRead(t *testing.T) {
	if *goldenStore != "" {
		fs := vfs.NewMem()
		fillGolden(t, fs)
		pack(t, fs, filepath.Join("testdata", *goldenStore+".zip"))
	}
	files, err := filepath.Glob("testdata/*.zip")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d stores, %v", len(files), err)
	}
	for _, file := range files {
		fs := vfs.NewMem()
		unpack(t, fs, file)
		s := mustOpen(t, testOptions(fs, 9, EverySec))
		for key, want := range map[string]string{
			"spilled": "value of spilled", "logged": "value of logged", "deleted": "",
		} {
			if got := get(t, s, 0, key, 1); got != want {
				t.Errorf("%s: %s is %q, want %q", file, key, got, want)
			}
		}
		if got := get(t, s, 2, "flushed", 1); got != "" {
			t.Errorf("%s: a flushed key is %q", file, got)
		}
		if !s.Replica(1).Clock.Contains(causal.Dot{Actor: 77, Seq: 3}) {
			t.Errorf("%s: the clock lacks a dot", file)
		}
		hint, err := s.Hint(Ref{Partition: 1, Slot: 5, Key: []byte("hinted")})
		if err != nil || len(hint.Versions) != 1 || string(hint.Versions[0].Payload) != "hint" {
			t.Errorf("%s: the hint is %v, %v", file, hint, err)
		}
		if m, err := s.Meta("map"); err != nil || string(m) != "a map" {
			t.Errorf("%s: %q, %v", file, m, err)
		}
		if st := s.Stats(); st.Unreadable != 0 {
			t.Errorf("%s: %d rows are unreadable", file, st.Unreadable)
		}
		must(t, s.Close())
	}
}

// goldenThreads is goldenStore for a directory of four stores.
var goldenThreads = flag.String("golden-threads", "", "write a folder of four stores to testdata/threads/`NAME`.zip")

// fillGoldenThreads gives each of four stores rows, pages and hints in Pebble and in its log, a row file and counts.
func fillGoldenThreads(t *testing.T, disk vfs.FS) *threaded {
	x := newThreaded(t, disk)
	x.opt.scanAtMost = -1
	x.create(2)
	write := func(first ring.Partition) {
		for p := first; p < threadedPartitions; p += 4 {
			x.set(p, "key", "value")
			x.hint(p, "key", "hint")
			x.newHash(p, "value")
		}
	}
	write(0)
	x.close()
	x.open(4)
	write(1)
	x.close()
	return x
}

func TestDirectoriesOfSeveralThreadsAreRead(t *testing.T) {
	disk := vfs.NewMem()
	x := fillGoldenThreads(t, disk)
	if *goldenThreads != "" {
		pack(t, disk, filepath.Join("testdata", "threads", *goldenThreads+".zip"))
	}
	files, err := filepath.Glob("testdata/threads/*.zip")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d directories, %v", len(files), err)
	}
	for _, file := range files {
		for _, threads := range []int{4, 1, 8} {
			disk := vfs.NewMem()
			unpack(t, disk, file)
			y := x.on(disk).open(threads)
			for p, m := range y.parts { // the actors need not be today's
				clock := &y.storeOf(ring.Partition(p)).Replica(ring.Partition(p)).Clock
				if clock.Len() != m.clock.Len() {
					t.Errorf("%s: partition %d has %d dots, want %d", file, p, clock.Len(), m.clock.Len())
				}
				m.clock = clock.Clone()
			}
			y.check()
			y.wantLayout()
			y.close()
		}
	}
}

func pack(t *testing.T, fs vfs.FS, file string) {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	var add func(dir string)
	add = func(dir string) {
		names, err := fs.List(dir)
		must(t, err)
		for _, name := range names {
			path := fs.PathJoin(dir, name)
			info, err := fs.Stat(path)
			must(t, err)
			if info.IsDir() {
				add(path)
				continue
			}
			if strings.Contains(path, "ballast") { // it only reserves disk space
				continue
			}
			f, err := fs.Open(path)
			must(t, err)
			content, err := io.ReadAll(f)
			must(t, errors.Join(err, f.Close()))
			w, err := z.Create(path)
			must(t, err)
			_, err = w.Write(content)
			must(t, err)
		}
	}
	add("data")
	must(t, z.Close())
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, b.Bytes(), 0o644))
}

func unpack(t *testing.T, fs vfs.FS, file string) {
	z, err := zip.OpenReader(file)
	must(t, err)
	for _, x := range z.File {
		in, err := x.Open()
		must(t, err)
		content, err := io.ReadAll(in)
		must(t, err)
		must(t, fs.MkdirAll(fs.PathDir(x.Name), 0o755))
		out, err := fs.Create(x.Name, vfs.WriteCategoryUnspecified)
		must(t, err)
		_, err = out.Write(content)
		must(t, errors.Join(err, out.Close()))
	}
	must(t, z.Close())
}
