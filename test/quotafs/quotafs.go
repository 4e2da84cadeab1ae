package quotafs

import (
	"path/filepath"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// FS limits the bytes of the files that are written through it. Preallocated space counts, as on a real disk.
type FS struct {
	vfs.FS

	mu    sync.Mutex
	size  int64
	used  int64
	files map[string]*extent
}

// extent is the space of one file.
type extent struct {
	bytes   int64
	removed bool
}

// New returns a disk of size bytes on an empty file system.
func New(fs vfs.FS, size int64) *FS { return &FS{FS: fs, size: size, files: map[string]*extent{}} }

// Used returns the bytes that the files take.
func (d *FS) Used() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.used
}

// UsedBy returns the bytes of the files whose names match a pattern of filepath.Match, in any directory.
func (d *FS) UsedBy(pattern string) (bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for path, e := range d.files {
		if matches, _ := filepath.Match(pattern, d.PathBase(path)); matches {
			bytes += e.bytes
		}
	}
	return bytes
}

// LeaveFree resizes the disk so that it has that many free bytes, as if another program had taken or freed the rest.
func (d *FS) LeaveFree(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.size = d.used + bytes
}

// Unwrap implements vfs.FS.
func (d *FS) Unwrap() vfs.FS { return d.FS }

// GetDiskUsage implements vfs.FS.
func (d *FS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return vfs.DiskUsage{TotalBytes: uint64(d.size), AvailBytes: uint64(d.size - d.used)}, nil
}

// Create implements vfs.FS.
func (d *FS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.Create(name, category)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.free(name)
	return d.track(name, f), nil
}

// OpenReadWrite implements vfs.FS.
func (d *FS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, category, opts...)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.track(name, f), nil
}

// Remove implements vfs.FS.
func (d *FS) Remove(name string) error {
	err := d.FS.Remove(name)
	if err == nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.free(name)
	}
	return err
}

// Rename implements vfs.FS, for files.
func (d *FS) Rename(from, to string) error {
	err := d.FS.Rename(from, to)
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.files[from]; err == nil && e != nil {
		d.free(to)
		d.files[to] = e
		delete(d.files, from)
	}
	return err
}

func (d *FS) track(name string, f vfs.File) vfs.File {
	if d.files[name] == nil {
		d.files[name] = &extent{}
	}
	return &file{File: f, disk: d, extent: d.files[name]}
}

func (d *FS) free(name string) {
	if e := d.files[name]; e != nil {
		d.used, e.removed = d.used-e.bytes, true
		delete(d.files, name)
	}
}

// extend makes a file take at least end bytes.
func (d *FS) extend(e *extent, end int64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	more := end - e.bytes
	switch {
	case more <= 0 || e.removed:
	case d.used+more > d.size:
		return syscall.ENOSPC
	default:
		d.used, e.bytes = d.used+more, end
	}
	return nil
}

type file struct {
	vfs.File
	disk   *FS
	extent *extent
	offset int64
}

func (f *file) Write(b []byte) (int, error) {
	if err := f.disk.extend(f.extent, f.offset+int64(len(b))); err != nil {
		return 0, err
	}
	n, err := f.File.Write(b)
	f.offset += int64(n)
	return n, err
}

func (f *file) WriteAt(b []byte, at int64) (int, error) {
	if err := f.disk.extend(f.extent, at+int64(len(b))); err != nil {
		return 0, err
	}
	return f.File.WriteAt(b, at)
}

func (f *file) Preallocate(at, n int64) error { return f.disk.extend(f.extent, at+n) }
