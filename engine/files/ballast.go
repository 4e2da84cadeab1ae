package files

import (
	"crypto/rand"
	"errors"
	"io"
	"strings"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ballast is files that hold nothing but room. A start, the ring map and the acceptor's state write small files, and
// must do so when every byte of the disk is taken, by whomever: such a write throws one of these files out and is tried
// again at once, so that nobody else gets the room. What is thrown out comes back when there is room.
type ballast struct {
	fs  vfs.FS
	dir string

	mu   sync.Mutex
	left int // files 0 to left-1 are there
}

const (
	ballastFiles = 16
	BallastBytes = 512 << 10 // of each
)

// openBallast counts what earlier runs left. The folder may be missing.
func openBallast(fs vfs.FS, dir string) *ballast {
	x := &ballast{fs: fs, dir: dir}
	names, err := fs.List(dir)
	for err == nil && x.left < len(names) && x.left < ballastFiles {
		x.left++
	}
	return x
}

func (x *ballast) path(i int) string { return x.fs.PathJoin(x.dir, string(rune('a'+i))) }

// take fills the folder as far as there is room.
func (x *ballast) take() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for ; x.left < ballastFiles; x.left++ {
		f, err := x.fs.Create(x.path(x.left), vfs.WriteCategoryUnspecified)
		if err != nil {
			return
		}
		if err = f.Preallocate(0, BallastBytes); noFallocate(err) {
			_, err = io.CopyN(f, rand.Reader, BallastBytes) // random, so that a compressing file system stores it all
		}
		if cerr := f.Close(); err != nil || cerr != nil {
			_ = x.fs.Remove(x.path(x.left))
			return
		}
	}
}

// drop throws a file out and reports whether there was one.
func (x *ballast) drop() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.left == 0 {
		return false
	}
	x.left--
	return x.fs.Remove(x.path(x.left)) == nil
}

// retry runs f again, while there is ballast, when the disk had no room for it.
func (x *ballast) retry(f func() error) error {
	err := f()
	for NoRoom(err) && x != nil && x.drop() {
		err = f()
	}
	return err
}

// Files that hold rows, by the end of their names.
const (
	tableSuffix   = ".sst" // of the sorted store
	SegmentSuffix = ".log" // of the log
)

// mayDrop reports whether a file is worth ballast: not those that hold rows, which may be of any size.
func mayDrop(path string) bool {
	return !strings.HasSuffix(path, tableSuffix) && !strings.HasSuffix(path, SegmentSuffix)
}

// NoRoom reports whether an error means that the disk has no room.
func NoRoom(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
