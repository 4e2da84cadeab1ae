package online

import (
	"errors"
	"log/slog"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/test/bubble"
)

// measuredDisk reports a fixed usage.
type measuredDisk struct {
	vfs.FS
	usage vfs.DiskUsage
}

func (d measuredDisk) GetDiskUsage(string) (vfs.DiskUsage, error) { return d.usage, nil }

func TestASaveLeavesTheReserveOfTheDiskFree(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	bubble.Test(t, func(t *testing.T) {
		for _, x := range []struct {
			total, free uint64
			stored      int64
			want        error
		}{
			{512 * mib, 90 * mib, mib, errNoRoom}, {512 * mib, 300 * mib, mib, nil},
			{1000 * gib, 5 * gib, 900 * gib, errNoRoom}, {1000 * gib, 5 * gib, gib, nil},
		} {
			disk := measuredDisk{vfs.NewMem(), vfs.DiskUsage{TotalBytes: x.total, AvailBytes: x.free}}
			s := &Saver{
				Cluster: clusterOf(t, newFakeNode(1, "v")), FS: disk, Log: slog.New(slog.DiscardHandler),
				StoredBytes: func() int64 { return x.stored },
			}
			err := s.save(Contents{})
			if names, _ := disk.List(""); !errors.Is(err, x.want) || slices.Contains(names, temporaryName) {
				t.Errorf("%+v: got %v and the files %q", x, err, names)
			}
		}
	})
}
