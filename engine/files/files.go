package files

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// FS reports a failed fsync before its caller sees the error. Pebble retries some fsyncs, but a failed one must never
// be repeated: the kernel may have dropped the dirty pages and report success the second time.
//
// When the disk is full, FS frees ballast to write small files.
type FS struct {
	vfs.FS
	fail    func(error)
	ballast *ballast
}

// New wraps disk. ballast is the ballast directory, which need not exist yet. fail is called when an fsync fails.
func New(disk vfs.FS, ballast string, fail func(error)) *FS {
	return &FS{FS: disk, fail: fail, ballast: openBallast(disk, ballast)}
}

// TakeBallast creates the missing ballast files, as far as there is space.
func (fs *FS) TakeBallast() { fs.ballast.take() }

// HasBallast reports whether all ballast files exist.
func (fs *FS) HasBallast() bool {
	fs.ballast.mu.Lock()
	defer fs.ballast.mu.Unlock()
	return fs.ballast.left == ballastFiles
}

// Create implements vfs.FS.
func (fs *FS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	var f vfs.File
	err := fs.ballast.retry(func() (err error) {
		f, err = fs.FS.Create(name, category)
		return err
	})
	f, err = fs.wrap(name, f, err)
	if err == nil && strings.HasSuffix(name, tableSuffix) {
		f = newTableWriter(f)
	}
	return f, err
}

// ReuseForWrite implements vfs.FS.
func (fs *FS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.ReuseForWrite(from, to, category)
	return fs.wrap(to, f, err)
}

// OpenReadWrite implements vfs.FS.
func (fs *FS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.OpenReadWrite(name, category, opts...)
	return fs.wrap(name, f, err)
}

// OpenDir implements vfs.FS.
func (fs *FS) OpenDir(name string) (vfs.File, error) {
	f, err := fs.FS.OpenDir(name)
	return fs.wrap(name, f, err)
}

// Unwrap implements vfs.FS.
func (fs *FS) Unwrap() vfs.FS { return fs.FS }

func (fs *FS) wrap(name string, f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	x := &checkedFile{File: f, name: name, fail: fs.fail}
	if mayDrop(name) {
		x.ballast = fs.ballast
	}
	return x, nil
}

type checkedFile struct {
	vfs.File
	name    string
	fail    func(error)
	ballast *ballast // nil: none for this file
}

// Write implements vfs.File.
func (f *checkedFile) Write(b []byte) (n int, err error) {
	err = f.ballast.retry(func() error {
		more, err := f.File.Write(b[n:])
		n += more
		return err
	})
	return n, err
}

// Preallocate implements vfs.File. On a file system without fallocate, such as NFSv3, it reserves nothing and succeeds:
// the log then relies on the free space it checks for, and a write that finds no space fails with ENOSPC.
func (f *checkedFile) Preallocate(offset, length int64) error {
	if err := f.File.Preallocate(offset, length); !noFallocate(err) {
		return err
	}
	return nil
}

// noFallocate reports whether Preallocate failed because the file system does not support it. Some answer EINVAL.
func noFallocate(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL)
}

// Sync implements vfs.File.
func (f *checkedFile) Sync() error { return f.check(f.File.Sync()) }

// SyncData implements vfs.File.
func (f *checkedFile) SyncData() error { return f.check(f.File.SyncData()) }

// SyncTo implements vfs.File.
func (f *checkedFile) SyncTo(n int64) (bool, error) {
	full, err := f.File.SyncTo(n)
	return full, f.check(err)
}

func (f *checkedFile) check(err error) error {
	if err != nil {
		err = fmt.Errorf("engine: fsync of %s failed: %w", f.name, err)
		f.fail(err)
	}
	return err
}

// ErrFull is wrapped by errors that mean the disk is full. Nothing is lost, and the condition may clear.
var ErrFull = errors.New("the disk or the write-ahead log is full")

// SyncDir fsyncs a directory, which makes creations, renames and removals in it durable.
func SyncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	err = d.Sync()
	if cerr := d.Close(); err == nil {
		err = cerr
	}
	return err
}

// Replace atomically creates or replaces a file with these bytes, and fsyncs it.
func Replace(fs vfs.FS, dir, name string, b []byte) error {
	path := fs.PathJoin(dir, name)
	f, err := fs.Create(path+".new", vfs.WriteCategoryUnspecified)
	if IsDiskFull(err) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	if err != nil {
		return err
	}
	_, err = io.Copy(f, bytes.NewReader(b))
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = fs.Rename(path+".new", path)
	}
	if err == nil {
		return SyncDir(fs, dir)
	}
	_ = fs.Remove(path + ".new") // free its space; a retry recreates it
	if IsDiskFull(err) {
		err = fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}

var errNoLinks = errors.New("the file system does not support hard links")

// Link implements vfs.FS. Pebble copies if links are unsupported. Its in-memory file system, which only tests use,
// supports them, but Link can deadlock there with a concurrent CrashClone.
func (fs *FS) Link(from, to string) error {
	if _, memory := vfs.Root(fs.FS).(*vfs.MemFS); memory {
		return errNoLinks
	}
	return fs.FS.Link(from, to)
}

// MakeDirs durably creates the directory outer and the directories inner inside it.
func MakeDirs(disk vfs.FS, outer string, inner ...string) error {
	for _, dir := range inner {
		if err := disk.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	if err := SyncDir(disk, outer); err != nil {
		return err
	}
	if parent := filepath.Dir(outer); parent != outer {
		return SyncDir(disk, parent)
	}
	return nil
}

// Empty removes the files in a directory, such as the tables of an unfinished checkpoint.
func Empty(disk vfs.FS, dir string) error {
	names, err := disk.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := disk.Remove(disk.PathJoin(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
