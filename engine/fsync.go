package engine

import (
	"cmp"
	"sync"
	"time"
)

// RunningFsync returns for how long the log's current fsync has been running, and how many bytes it writes. Both are 0
// if there is none. It may run concurrently with the store's caller.
func (s *Store) RunningFsync() (time.Duration, int64) { return s.wal.Fsync.Progress() }

// RunningFsync is Store.RunningFsync of the log whose fsync has been running longest.
func (d *Directory) RunningFsync() (longest time.Duration, bytes int64) {
	for _, s := range d.stores {
		if took, n := s.RunningFsync(); took > longest {
			longest, bytes = took, n
		}
	}
	return longest, bytes
}

// Sync is Store.Sync for all stores.
func (d *Directory) Sync() error { return d.syncLogs() }

// syncLogs fsyncs all logs at once, so that the file system can combine their commits.
func (s *shared) syncLogs() error {
	if err := s.failure(); err != nil {
		return err
	}
	errs := make([]error, len(s.logs))
	var others sync.WaitGroup
	for i := 1; i < len(s.logs); i++ {
		others.Go(func() { errs[i] = s.logs[i].Sync() })
	}
	errs[0] = s.logs[0].Sync()
	others.Wait()
	return cmp.Or(errs...)
}
