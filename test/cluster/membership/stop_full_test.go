package membership

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	. "shoal/test/cluster"
	"shoal/test/quotafs"
)

func TestANodeStopsWithoutAnErrorOnADiskThatStaysFull(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", SmallLog)
		disk := quotafs.New(n1.Disk, 1<<30)
		n1.WrapDisk = func(vfs.FS) vfs.FS { return disk }
		Want(t, n1.Up().Client(), "OK", "SET", "k", "v")
		disk.LeaveFree(-1 << 30) // another program also takes what the node frees
		n1.Stop()
		disk.LeaveFree(1 << 30)
		disk.FS = n1.Disk.CrashClone(vfs.CrashCloneCfg{}) // it keeps only what was fsynced
		Want(t, n1.Up().Client(), "v", "GET", "k")
	})
}
