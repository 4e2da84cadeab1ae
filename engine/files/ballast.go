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

// ballast is a set of files that only reserve disk space. Startup, the cluster map and the acceptor state write small
// files, and must succeed even if the disk is completely full. Such a write deletes one ballast file and retries at
// once, before anything else takes the space. Deleted files are recreated when there is space.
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

// openBallast counts the files that earlier runs left. The directory may be missing.
func openBallast(fs vfs.FS, dir string) *ballast {
	x := &ballast{fs: fs, dir: dir}
	names, err := fs.List(dir)
	for err == nil && x.left < len(names) && x.left < ballastFiles {
		x.left++
	}
	return x
}

func (x *ballast) path(i int) string { return x.fs.PathJoin(x.dir, string(rune('a'+i))) }

// take creates the missing ballast files, as far as there is space.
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

// drop deletes one ballast file and reports whether it did.
func (x *ballast) drop() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.left == 0 {
		return false
	}
	x.left--
	return x.fs.Remove(x.path(x.left)) == nil
}

// retry runs f. While f fails for lack of space, it deletes a ballast file and runs f again.
func (x *ballast) retry(f func() error) error {
	err := f()
	for IsDiskFull(err) && x != nil && x.drop() {
		err = f()
	}
	return err
}

// Suffixes of the files that hold rows.
const (
	tableSuffix   = ".sst" // of the sorted store
	SegmentSuffix = ".log" // of the log
	RowSuffix     = ".row" // of a collection that the log refers to

	CountsSuffix = ".counts" // of the key counts and their expiry times
)

// mayDrop reports whether writing a file may consume ballast. Files that hold rows may not, as their size is unbounded.
// Nor may the key counts, which a scan can replace.
func mayDrop(path string) bool {
	return !strings.HasSuffix(path, tableSuffix) && !strings.HasSuffix(path, SegmentSuffix) &&
		!strings.HasSuffix(path, RowSuffix) && !strings.HasSuffix(strings.TrimSuffix(path, ".new"), CountsSuffix)
}

// IsDiskFull reports whether an error means that the disk is full.
func IsDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
