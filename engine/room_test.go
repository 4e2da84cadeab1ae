package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// roomFS measures the disk space of the log's files, including preallocated space.
type roomFS struct {
	vfs.FS
	mu   sync.Mutex
	room map[string]int64
}

func (fs *roomFS) Unwrap() vfs.FS { return fs.FS }

func (fs *roomFS) change(f func()) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f()
}

func (fs *roomFS) total() (n int64) {
	fs.change(func() {
		for name, room := range fs.room {
			if strings.Contains(name, files.SegmentSuffix) {
				n += room
			}
		}
	})
	return n
}

func (fs *roomFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, c)
	if err == nil {
		fs.change(func() { fs.room[name] = 0 })
	}
	return roomFile{f, fs, name}, err
}

func (fs *roomFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.OpenReadWrite(name, c, o...)
	return roomFile{f, fs, name}, err
}

func (fs *roomFS) Rename(from, to string) error {
	err := fs.FS.Rename(from, to)
	if err == nil {
		fs.change(func() { fs.room[to] = fs.room[from]; delete(fs.room, from) })
	}
	return err
}

func (fs *roomFS) Remove(name string) error {
	err := fs.FS.Remove(name)
	if err == nil {
		fs.change(func() { delete(fs.room, name) })
	}
	return err
}

type roomFile struct {
	vfs.File
	fs   *roomFS
	name string
}

func (f roomFile) take(end int64) {
	f.fs.change(func() { f.fs.room[f.name] = max(f.fs.room[f.name], end) })
}

func (f roomFile) Preallocate(at, n int64) error {
	f.take(at + n)
	return f.File.Preallocate(at, n)
}

func (f roomFile) Write(b []byte) (int, error) {
	f.fs.change(func() { f.fs.room[f.name] += int64(len(b)) })
	return f.File.Write(b)
}

func (f roomFile) WriteAt(b []byte, at int64) (int, error) {
	f.take(at + int64(len(b)))
	return f.File.WriteAt(b, at)
}

// A store that is repeatedly started, and killed or stopped after a few writes, does not use more disk space each time.
func TestRestartsTakeNoDisk(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	disk := vfs.NewCrashableMem()
	fs := &roomFS{FS: disk, room: map[string]int64{}}
	o := testOptions(fs, 1, EverySec)
	o.LogBytes = 13 << 20
	const starts = 200
	for i := range starts {
		o.FS, o.Random = fs, rng.Uint32
		s := mustOpen(t, o)
		if i == 0 {
			must(t, s.Create(0))
		}
		if n := s.Count(0, 0); n != int64(i) {
			t.Fatalf("%d keys after %d starts", n, i)
		}
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
		must(t, s.EndTick())
		if most := 2*s.wal.SegmentSpace() + int64(i)*4096; fs.total() > most {
			t.Fatalf("%d bytes after %d starts", fs.total(), i)
		}
		if i%2 == 0 {
			must(t, s.Close())
			continue
		}
		must(t, s.Sync())
		crashed := disk.CrashClone(vfs.CrashCloneCfg{})
		room := fs.room
		must(t, s.Close())
		disk, fs = crashed, &roomFS{FS: crashed, room: room}
	}
}

// However much is written, the log's files stay within their limit.
func TestTheLogStaysWithinItsDiskLimit(t *testing.T) {
	fs := &roomFS{FS: vfs.NewMem(), room: map[string]int64{}}
	o := testOptions(fs, 1, EverySec)
	o.LogBytes, o.MemoryBytes = 1<<20, 4<<20
	for range repeats(3, 1) {
		s := mustOpen(t, o)
		if s.Replica(0) == nil {
			must(t, s.Create(0))
		}
		for i := range 20_000 {
			set(t, s, 0, fmt.Sprint("key", i%5000), strings.Repeat("v", 300), 0)
			must(t, s.EndTick())
			turned(t, s)
			if n := fs.total(); n > o.LogBytes {
				t.Fatalf("%d bytes after %d writes", n, i)
			}
			if i%100 == 0 && s.wal.OnDisk() < fs.total()*3/4 {
				t.Fatalf("the log says that it takes %d of %d bytes", s.wal.OnDisk(), fs.total())
			}
		}
		if s.Stats().Spills < 5 {
			t.Fatal("the log never went round")
		}
		must(t, s.Close())
	}
}
