package online

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
	"shoal/internal/rdb"
)

// FileName is the name of the RDB file in the data directory.
const FileName = "dump.rdb"

const (
	temporaryName = FileName + ".tmp"
	// A save leaves a tenth of the disk free, within these bounds, and a hundredth of the stored data besides. That
	// is more than the engine's reserve, at which the node would refuse writes.
	minSpare, maxSpare = 192 << 20, 1 << 30
)

// ErrSaving has the text of Redis.
//
//lint:ignore ST1005 Redis capitalizes it.
var ErrSaving = errors.New("Background save already in progress")

var errNoRoom = errors.New("the disk is too full for " + FileName + ": use shoal export on another machine")

// Saver writes RDB files of the whole cluster to a node's data directory, one at a time. It is safe for concurrent use.
type Saver struct {
	Cluster *Cluster
	FS      vfs.FS
	Dir     string
	Log     *slog.Logger
	Go      func(func()) // starts a goroutine that the node waits for when it stops

	StoredBytes func() int64 // returns the size of the node's data on that disk

	mu     sync.Mutex
	status SaveStatus
}

// SaveStatus is what INFO reports about a Saver.
type SaveStatus struct {
	Began  time.Time // of the running save; zero: there is none
	Ended  int64     // how many saves have ended
	Took   time.Duration
	Failed bool // Took and Failed describe the last save
}

// Status returns the state of the saves.
func (s *Saver) Status() SaveStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// Start begins a save, which calls saved if it succeeds. The channel gets its result.
func (s *Saver) Start(contents Contents, saved func()) (<-chan error, error) {
	if err := s.checkReplaceable(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.status.Began.IsZero() {
		return nil, ErrSaving
	}
	s.status.Began = time.Now()
	result := make(chan error, 1)
	s.Go(func() {
		err := s.save(contents)
		if err == nil {
			saved()
		} else {
			s.Log.Error("saving "+FileName+" failed", "err", err)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.status = SaveStatus{Ended: s.status.Ended + 1, Took: time.Since(s.status.Began), Failed: err != nil}
		result <- err
	})
	return result, nil
}

// checkReplaceable refuses to overwrite a file of Redis, which may be the only copy of data that is not imported yet.
func (s *Saver) checkReplaceable() error {
	path := s.FS.PathJoin(s.Dir, FileName)
	f, err := s.FS.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if !rdb.IsOwnFile(f) {
		return fmt.Errorf("%s was not written by shoal: load it with shoal import, or move it away", path)
	}
	return nil
}

func (s *Saver) save(contents Contents) error {
	temporary, path := s.FS.PathJoin(s.Dir, temporaryName), s.FS.PathJoin(s.Dir, FileName)
	f, err := s.FS.Create(temporary, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	// Without syncs on the way, the last one would hold up those of the write-ahead log.
	f = vfs.NewSyncingFile(f, vfs.SyncingFileOptions{BytesPerSync: heldBytes})
	exported, err := s.Cluster.Export(sparingWriter{f, s.FS, s.Dir, uint64(s.StoredBytes())}, contents)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = s.FS.Rename(temporary, path)
	}
	if err != nil {
		s.RemoveUnfinished()
		return err
	}
	s.Log.Info("saved the cluster", "file", path, "keys", exported.Keys, "siblings_left_out", exported.Siblings)
	return files.SyncDir(s.FS, s.Dir)
}

// RemoveUnfinished removes the file of a save that has failed, or that a crash has interrupted. None may be running.
func (s *Saver) RemoveUnfinished() {
	err := s.FS.Remove(s.FS.PathJoin(s.Dir, temporaryName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.Log.Warn("cannot remove the file of an unfinished save", "err", err)
	}
}

// sparingWriter writes to a file, but does not fill its disk.
type sparingWriter struct {
	file   vfs.File
	fs     vfs.FS
	dir    string
	stored uint64 // bytes of the node's data
}

func (w sparingWriter) Write(b []byte) (int, error) {
	u, err := w.fs.GetDiskUsage(w.dir)
	spare := min(max(u.TotalBytes/10, minSpare), maxSpare) + w.stored/100
	if err == nil && u.AvailBytes < uint64(len(b))+spare {
		return 0, errNoRoom
	}
	return w.file.Write(b)
}
