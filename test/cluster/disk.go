package cluster

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
)

// fullDisk is a disk that may say that it has no room.
type fullDisk struct {
	vfs.FS
	full *atomic.Bool
}

func (x fullDisk) Unwrap() vfs.FS { return x.FS }

func (x fullDisk) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	u, err := x.FS.GetDiskUsage(path)
	if err != nil { // it has no size of its own
		u = vfs.DiskUsage{TotalBytes: 1 << 40, AvailBytes: 1 << 40}
	}
	if x.full.Load() {
		u.AvailBytes = 0
	}
	return u, nil
}

// SmallLog makes the log's segments so small that a test can fill them.
func SmallLog(o *node.Options) { o.MemoryBytes = 16 << 20 }

// FillUp takes the free space of a node's disk, and writes until the node notices.
func (w *World) FillUp(m *Machine) {
	w.T.Helper()
	m.Full.Store(true)
	value := strings.Repeat("x", 64<<10)
	i := 0
	w.Eventually(20*time.Second, m.Name+" is full", func() string {
		if m.Status().DiskFull {
			return ""
		}
		i++
		Do(w.T, m.Client(), "SET", fmt.Sprint("large", i%50), value)
		return "not yet"
	})
}
