package engine

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestStoreWorksWithoutFallocate(t *testing.T) {
	for _, errno := range []syscall.Errno{syscall.EOPNOTSUPP, syscall.ENOSYS, syscall.EINVAL} {
		t.Run(errno.Error(), func(t *testing.T) {
			disk := withoutFallocate{vfs.NewMem(), errno}
			o := testOptions(disk, 1, EverySec)
			o.LogBytes = 1 // the smallest segments
			s := mustOpen(t, o)
			must(t, s.Create(0))
			value, keys := strings.Repeat("v", 4<<10), 0
			for first := s.wal.Segment(); s.wal.Segment() < first+3; keys++ {
				must(t, s.Full())
				set(t, s, 0, fmt.Sprint("key", keys), value, 0)
				must(t, s.EndTick())
			}
			if info, err := disk.Stat("data/ballast/a"); err != nil || info.Size() != files.BallastBytes {
				t.Errorf("the ballast takes no space: %v, %v", info, err)
			}
			must(t, s.Close())

			s = mustOpen(t, o)
			for i := range keys {
				if get(t, s, 0, fmt.Sprint("key", i), 0) != value {
					t.Fatalf("key%d is lost", i)
				}
			}
			must(t, s.Close())
		})
	}
}

// withoutFallocate is a file system on which Preallocate always fails.
type withoutFallocate struct {
	vfs.FS
	errno syscall.Errno
}

func (fs withoutFallocate) Unwrap() vfs.FS { return fs.FS }

func (fs withoutFallocate) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, c)
	return fileWithoutFallocate{f, fs.errno}, err
}

func (fs withoutFallocate) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.OpenReadWrite(name, c, o...)
	return fileWithoutFallocate{f, fs.errno}, err
}

type fileWithoutFallocate struct {
	vfs.File
	errno syscall.Errno
}

func (f fileWithoutFallocate) Preallocate(int64, int64) error { return f.errno }
