package engine

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/ring"
)

func TestTheFormatIsRaisedDurablyAndNeverLowered(t *testing.T) {
	disk := vfs.NewCrashableMem()
	options := testOptions(disk, 1, Always)
	wantFormat := func(disk vfs.FS, want ring.Level) {
		t.Helper()
		if r, _, err := readRun(disk, options.Dir); err != nil || r.format != want {
			t.Fatalf("format %d, want %d: %v", r.format, want, err)
		}
	}
	s := mustOpen(t, options)
	wantFormat(disk, ring.Level2)
	must(t, s.RaiseFormat(ring.Level3))
	wantFormat(disk.CrashClone(vfs.CrashCloneCfg{}), ring.Level3)
	must(t, s.Close())

	s = mustOpen(t, options)
	must(t, s.RaiseFormat(ring.Level2))
	wantFormat(disk, ring.Level3)
	must(t, s.RaiseFormat(ring.LatestLevel+1))
	must(t, s.Close())
	if _, err := Open(options); err == nil {
		t.Fatal("a directory of a later format was opened")
	}
}
