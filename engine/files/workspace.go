package files

import (
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Workspace is a file that keeps other programs from taking all of the disk. Freeing space takes space, because
// deletions are written before the rows that they replace are removed. The store releases the file when space is tight.
// One goroutine calls Hold, and any may call Held.
type Workspace struct {
	fs          vfs.FS
	path        string
	size        int64
	held        atomic.Int64
	unsupported bool
}

// NewWorkspace returns the workspace at path, of size bytes. It removes the file of an earlier run, so that the store
// has the space while it starts.
func NewWorkspace(disk vfs.FS, path string, size int64) *Workspace {
	_ = disk.Remove(path) // it need not exist
	return &Workspace{fs: disk, path: path, size: size}
}

// Held returns the bytes that releasing the workspace would free.
func (w *Workspace) Held() int64 { return w.held.Load() }

// Hold creates or removes the file. A file system that cannot allocate space without writing it gets no workspace.
func (w *Workspace) Hold(on bool) {
	if on == (w.Held() > 0) || w.unsupported {
		return
	}
	if on {
		w.held.Store(w.size) // first, or the disk would look fuller while the file is allocated
		if w.allocate() == nil {
			return
		}
	}
	_ = w.fs.Remove(w.path) // it need not exist
	w.held.Store(0)
}

func (w *Workspace) allocate() error {
	f, err := w.fs.Create(w.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it has no content
	err = f.Preallocate(0, w.size)
	w.unsupported = noFallocate(err)
	return err
}
