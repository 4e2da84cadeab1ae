package format1_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"shoal/engine"
	"shoal/engine/files"
	"shoal/engine/format1"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	dir  = "data"
	boot = "boot-1"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tree is the contents of the files of a data directory, by their paths within it.
type tree map[string][]byte

// goldenTree is the store that the engine of the first release wrote: see testdata/generate.go.
func goldenTree(t *testing.T) tree {
	z, err := zip.OpenReader("testdata/store.zip")
	must(t, err)
	defer z.Close()
	x := tree{}
	for _, f := range z.File {
		if !f.FileInfo().IsDir() {
			x[f.Name], err = fs.ReadFile(z, f.Name)
			must(t, err)
		}
	}
	return x
}

// mount durably writes the tree to a new file system.
func (x tree) mount(t *testing.T) *vfs.MemFS {
	disk := vfs.NewCrashableMem()
	must(t, files.MakeDirs(disk, dir, dir+"/rows", dir+"/log", dir+"/meta", dir+"/spill"))
	for name, content := range x {
		must(t, files.Replace(disk, path.Join(dir, path.Dir(name)), path.Base(name), bytes.Clone(content)))
	}
	return disk
}

// matching lists the files that match a pattern and are not empty, in order.
func (x tree) matching(pattern string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(x)) {
		if ok, _ := path.Match(pattern, name); ok && len(x[name]) > 0 {
			names = append(names, name)
		}
	}
	return names
}

func readTree(t *testing.T, disk vfs.FS) tree {
	x := tree{}
	var add func(name string)
	add = func(name string) {
		full := path.Join(dir, name)
		info, err := disk.Stat(full)
		must(t, err)
		if info.IsDir() {
			children, err := disk.List(full)
			must(t, err)
			for _, child := range children {
				add(path.Join(name, child))
			}
			return
		}
		f, err := disk.Open(full)
		must(t, err)
		x[name], err = io.ReadAll(f)
		must(t, errors.Join(err, f.Close()))
	}
	add("")
	return x
}

// original is the tree without what the first release ignores or deletes: staged files and temporary ones.
func (x tree) original() tree {
	x = maps.Clone(x)
	maps.DeleteFunc(x, func(name string, _ []byte) bool {
		return strings.Contains(name, ".migrating") || strings.HasPrefix(name, "spill/") || name == "run.new"
	})
	return x
}

func (x tree) equal(y tree) bool { return maps.EqualFunc(x, y, bytes.Equal) }

func migrate(disk vfs.FS) error { return format1.Migrate(disk, dir, slog.New(slog.DiscardHandler)) }

// start opens the directory as a node does.
func start(t *testing.T, disk vfs.FS) *engine.Store {
	t.Helper()
	needed, err := format1.Needed(disk, dir)
	must(t, err)
	if needed {
		must(t, migrate(disk))
	}
	d, err := engine.OpenDirectory(engine.Options{Dir: dir, FS: disk, MachineBoot: boot, CacheBytes: 1 << 20})
	must(t, err)
	return d.Stores()[0]
}

// wantGolden checks that a node started on the directory reads exactly what the first release read.
func wantGolden(t *testing.T, disk vfs.FS) {
	t.Helper()
	s := start(t, disk)
	got := describe(t, s)
	if n := s.Stats().Unreadable; n > 0 {
		t.Errorf("%d rows are unreadable", n)
	}
	must(t, s.Close())
	text, err := os.ReadFile("testdata/store.txt")
	must(t, err)
	if want := strings.Split(strings.TrimSpace(string(text)), "\n"); !slices.Equal(got, want) {
		t.Fatalf("missing: %q\nunexpected: %q", without(want, got), without(got, want))
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(line string) bool { return slices.Contains(some, line) })
}

// describe has a twin in testdata/generate.go.
func describe(t *testing.T, s *engine.Store) (lines []string) {
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	for _, p := range s.Partitions() {
		r := s.Replica(p)
		add("replica %d: clock %x, flushed %x, horizon %v, filling %v, logged %d, keys %d",
			p, r.Clock.Append(nil), r.Flushed.Append(nil), r.Watermark, r.Syncing, s.Logged(p), s.Count(p, 1))
		var refs []engine.Ref
		collect := func(slot ring.Slot, key []byte, _ causal.Row, _ error) {
			refs = append(refs, engine.Ref{Partition: p, Slot: slot, Key: bytes.Clone(key)})
		}
		_, err := s.Range(p, true, engine.Ref{}, 1000, 1<<20, collect)
		must(t, err)
		for _, ref := range refs {
			row, err := s.Row(ref)
			must(t, err)
			if len(row.Versions) > 0 {
				add("row %d %d %q: %x", p, ref.Slot, ref.Key, row.Append(nil))
			}
		}
		must(t, s.Log(p, nil, 0, func(e engine.LogEntry) bool {
			add("dot %d %v: %d %q, flush %v", p, e.Dot, e.Slot, e.Key, e.Dropped != nil)
			return true
		}))
		s.Hints(p, true, engine.Ref{}, 100, func(slot ring.Slot, key []byte, row causal.Row) {
			add("hint %d %d %q: %x", p, slot, key, row.Append(nil))
		})
	}
	meta := func(key string) []byte {
		value, err := s.Meta(key)
		must(t, err)
		return value
	}
	acceptor, err := ring.DecodeAcceptorState(meta("acceptor"))
	must(t, err)
	add("identity: %s", meta("identity"))
	add("acceptor: %d %v %v", acceptor.Epoch, acceptor.Promised, acceptor.Accepted)
	for _, raw := range [][]byte{meta("map"), acceptor.Value} {
		m, err := ring.DecodeMap(raw)
		must(t, err)
		add("map %d: %x %x %d %d %v", m.Epoch, m.Cluster[:], m.ContextKey, m.N, m.Q, m.Owners)
		for _, x := range m.Members {
			add("map %d: member %v %s %s %s %q %d", m.Epoch, x.ID, x.Name, x.Client, x.Peer, x.Zone, x.Weight)
		}
	}
	slices.Sort(lines)
	return lines
}
