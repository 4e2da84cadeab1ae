package cluster

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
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

// smallLog makes the log's segments so small that a test can fill them.
func smallLog(o *node.Options) { o.MemoryBytes = 16 << 20 }

// fillUp takes the free space of a node's disk, and writes until the node notices.
func (w *world) fillUp(m *machine) {
	w.t.Helper()
	m.full.Store(true)
	value := strings.Repeat("x", 64<<10)
	i := 0
	w.eventually(20*time.Second, m.name+" is full", func() string {
		if m.status().DiskFull {
			return ""
		}
		i++
		do(w.t, m.client(), "SET", fmt.Sprint("large", i%50), value)
		return "not yet"
	})
}

// Clients do not notice one full disk of three. Through any node, their writes are applied by the other two and their
// reads return them. When there is space again, the node catches up by itself.
func TestOneFullDiskIsInvisibleToClients(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(smallLog, strict)
		all := []*machine{n1, n2, n3}
		for _, m := range all {
			l := loadOn(t, n1.client(), n2.client(), n3.client())
			l.countFrom(time.Now())
			w.fillUp(m)
			value := strings.Repeat("y", 32<<10)
			for i := range 250 { // several times what the log has room for
				key := fmt.Sprint("large", i%50)
				do(t, all[i%3].client(), "SET", key, fmt.Sprint(i, value))
				want(t, m.client(), fmt.Sprint(i, value), "GET", key)
			}
			want(t, m.client(), int64(1), "DEL", "large1")
			want(t, m.client(), nil, "GET", "large1")
			l.end()
			do(t, m.client(), "FLUSHALL")
			do(t, m.client(), "SET", "after", "v")
			for _, c := range clients(all...) {
				want(t, c, nil, "GET", "large2")
				want(t, c, "v", "GET", "after")
			}
			if !m.status().DiskFull {
				t.Fatal("there is room all of a sudden")
			}
			m.full.Store(false)
			w.eventually(10*time.Second, "there is room again", func() string {
				if m.status().DiskFull {
					return "full"
				}
				return ""
			})
			w.digests(clients(n1, n2, n3), 1, 20*time.Second)
		}
	})
}

// Adding a node frees space on a full disk, because the full node deletes the replicas that it has handed over.
func TestFullNodeDeletesReplicasMovedToNewNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(smallLog)
		load := startWriters(t, 1, n1, n2)
		time.Sleep(time.Second)
		n3.full.Store(true)
		time.Sleep(2 * time.Second)
		n4 := w.machine("n4", joining("n1")).up()
		w.eventually(60*time.Second, "former replicas are deleted", func() string {
			if st := n3.status(); !st.DiskFull || st.Retired != 0 || st.Replicas != 12 {
				return fmt.Sprintf("full: %v, %d former replicas, %d others", st.DiskFull, st.Retired, st.Replicas)
			}
			return ""
		})
		n3.full.Store(false)
		w.together(30*time.Second, n1, n2, n3, n4)
		load.end(n1, n2, n4)
	})
}
