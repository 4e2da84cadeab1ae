package membership

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
	"shoal/test/quotafs"
)

// boastingDisk reports free space that it does not have.
type boastingDisk struct{ *quotafs.FS }

func (boastingDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{TotalBytes: 1 << 30, AvailBytes: 1 << 30}, nil
}

// A write keeps its tick from ending if its space is taken after the node has measured the disk.
func TestPeersTakeOverFromANodeWhoseTickDoesNotFitItsDisk(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Three(SmallLog)
		at := slices.IndexFunc(w.All, func(m *Machine) bool { // one that dials a peer
			links, err := m.Client().ClusterLinks(context.Background()).Result()
			Check(t, err)
			return slices.ContainsFunc(links, func(l redis.ClusterLink) bool { return l.Direction == "to" })
		})
		full, other := w.All[at], w.All[(at+1)%3]
		disk := quotafs.New(full.Disk, 1<<30)
		full.Stop()
		full.WrapDisk = func(vfs.FS) vfs.FS { return boastingDisk{disk} }
		full.Up()
		w.InSync(20*time.Second, w.All...)

		disk.LeaveFree(-1 << 30) // another program also takes what the node frees
		c := other.Client(NoRetries)
		_ = c.Set(context.Background(), "large", strings.Repeat("x", 5<<20), 0).Err() // it may be uncertain
		time.Sleep(5 * time.Second)
		w.WantLogged("no room for writes that have begun")
		for i := range 40 {
			Want(t, c, "OK", "SET", NumberedKey(i), "v")
			time.Sleep(50 * time.Millisecond)
		}

		disk.LeaveFree(1 << 30)
		w.Together(20*time.Second, w.All...)
		Want(t, full.Client(), "v", "GET", NumberedKey(39))
	})
}
