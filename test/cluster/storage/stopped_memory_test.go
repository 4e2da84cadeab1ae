package storage

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// A node restarts within its process after a reset, a forced ring map or a rollback, so nothing may refer to a stopped
// one. Its store refers to the disk, and therefore the disk is collected only together with the rows.
func TestAStoppedNodeIsGarbageCollected(t *testing.T) {
	type watchedDisk struct{ vfs.FS }
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		m, n2, n3 := w.Three(LeastMemory, mode)
		w.AwaitReadiness(m, n2, n3)
		var disk weak.Pointer[watchedDisk]
		m.WrapDisk = func(fs vfs.FS) vfs.FS {
			watched := &watchedDisk{fs}
			disk = weak.Make(watched)
			return watched
		}
		AddElements(t, m, "HSET", "paged", HashField)
		w.PageOut(m, n2, n3)
		Want(t, m.Client(), int64(1), "HSET", "paged", "another", "field")
		m.Stop()
		w.Eventually(2*time.Minute, "the node is collected", func() string {
			time.Sleep(10 * time.Second)
			runtime.GC()
			if disk.Value() != nil {
				return "its disk is still reachable"
			}
			return ""
		})
	})
}
