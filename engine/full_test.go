package engine

import (
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/test/bubble"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// Full is checked before the size of a write is known. A tick that cannot end blocks all replies of its node, even to
// reads, so it may use the disk reserve.
func TestALargeWriteThatFullLetInEndsItsTick(t *testing.T) { bubble.Test(t, largeWriteNearlyFull) }

func largeWriteNearlyFull(t *testing.T) {
	disk := &littleLeft{FS: vfs.NewMem()}
	disk.left.Store(1 << 30)
	o := testOptions(disk, 1, EverySec)
	o.LogBytes, o.ReserveBytes = 1<<20, 64<<20
	s := mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	// Wait for the next segment, the last that there is room for.
	synctest.Wait()
	disk.left.Store(uint64(o.ReserveBytes-s.workspace.Held()) + 100) // the workspace counts as free
	for _, key := range []string{"first", "second"} {
		must(t, s.Full())
		set(t, s, 0, key, strings.Repeat("v", int(s.wal.SegmentSpace())), 0)
		must(t, s.EndTick())
		synctest.Wait()
	}
	if s.Space() == wire.SpaceAmple {
		t.Error("more writes would be taken")
	}
	must(t, s.SetLearner(causal.LearnerRetired, 0)) // a new ring map does not ask
}

// Otherwise a restart would treat a replica as in sync after a full sync, before its incremental sync.
func TestARetriedFullSyncStaysMarkedOnDisk(t *testing.T) {
	fs := vfs.NewCrashableMem()
	var full atomic.Bool // and the ballast is used up
	disk := errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if full.Load() && strings.HasSuffix(op.Path, runFile+".new") {
			return syscall.ENOSPC
		}
		return nil
	}))
	s := mustOpen(t, testOptions(disk, 1, Always))
	must(t, s.Create(0))
	full.Store(true)
	if s.FullSync(0, true) == nil {
		t.Error("a full disk took the mark")
	}
	full.Store(false)
	must(t, s.FullSync(0, true))
	must(t, s.FullSync(0, false))
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())
	s = mustOpen(t, testOptions(crashed, 2, Always))
	defer func() { must(t, s.Close()) }()
	if !s.TailMayBeLost() {
		t.Error("the replica is trusted")
	}
}

// A node continues when storing a ring map or a promise returns ErrFull, and exits on any other error.
func TestNoRoomToCreateASmallFileIsAFullDisk(t *testing.T) {
	disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && strings.Contains(op.Path, metaSuffix) {
			return syscall.ENOSPC
		}
		return nil
	}))
	s := mustOpen(t, testOptions(disk, 1, EverySec))
	defer func() { must(t, s.Close()) }()
	if err := s.SetMeta("map", []byte("v")); !errors.Is(err, ErrFull) {
		t.Error(err)
	}
}
