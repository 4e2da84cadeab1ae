package engine

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"shoal/engine/files"
	"shoal/internal/wire"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// fullDisk is a disk that has no free byte once it is full. Only the files that the store deletes make room; other
// programs take any other space that becomes free.
type fullDisk struct {
	vfs.FS
	full atomic.Bool
	left atomic.Int64
}

func (x *fullDisk) Unwrap() vfs.FS { return x.FS }

func (x *fullDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	u := vfs.DiskUsage{TotalBytes: 1 << 30, AvailBytes: 1 << 30}
	if x.full.Load() {
		u.AvailBytes = uint64(max(0, x.left.Load()))
	}
	return u, nil
}

func (x *fullDisk) Remove(name string) error {
	err := x.FS.Remove(name)
	if err == nil && strings.Contains(name, "ballast") {
		x.left.Store(files.BallastBytes)
	}
	return err
}

func (x *fullDisk) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := x.FS.Create(name, c)
	return brimfulFile{f, x}, err
}

type brimfulFile struct {
	vfs.File
	disk *fullDisk
}

func (f brimfulFile) Preallocate(at, n int64) error {
	if f.disk.full.Load() {
		return syscall.ENOSPC
	}
	return f.File.Preallocate(at, n)
}

// Write writes as many bytes as fit.
func (f brimfulFile) Write(b []byte) (int, error) {
	if !f.disk.full.Load() {
		return f.File.Write(b)
	}
	n := int(min(int64(len(b)), f.disk.left.Load()))
	f.disk.left.Add(-int64(n))
	done, err := f.File.Write(b[:n])
	if err == nil && n < len(b) {
		err = syscall.ENOSPC
	}
	return done, err
}

// On a disk without a free byte, a store can be reopened repeatedly, serves reads, and stores the small values that
// members need for agreement.
func TestBallastKeepsANodeGoingWithoutAByteLeft(t *testing.T) {
	disk := &fullDisk{FS: vfs.NewMem()}
	o := testOptions(disk, 1, EverySec)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	set(t, s, 0, "k", "v", 0)
	must(t, s.EndTick())
	disk.full.Store(true)
	promise := ""
	for i := range 8 {
		promise = strings.Repeat(string(rune('a'+i)), 10_000)
		must(t, s.SetMeta("acceptor", []byte(promise)))
		must(t, s.Close())
		s = mustOpen(t, o)
		if have, err := s.Meta("acceptor"); err != nil || string(have) != promise || get(t, s, 0, "k", 0) != "v" {
			t.Fatalf("start %d: %v", i, err)
		}
	}
	if s.fs.HasBallast() {
		t.Fatal("nothing was thrown out: the disk was not full")
	}
	if s.Space() < wire.SpaceScarce { // the log has a segment ready, but a tick may be larger than that
		t.Fatal("writes are taken without a byte left")
	}
	disk.full.Store(false)
	must(t, s.Close())
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	if !s.fs.HasBallast() {
		t.Fatal("the ballast is not back")
	}
}
