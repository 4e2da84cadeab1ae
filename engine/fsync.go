package engine

import "time"

// RunningFsync returns for how long the log's current fsync has been running, and how many bytes it writes. Both are 0
// if there is none. It may run concurrently with the store's caller.
func (s *Store) RunningFsync() (time.Duration, int64) { return s.wal.Fsync.Progress() }
