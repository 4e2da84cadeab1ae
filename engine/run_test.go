package engine

import (
	"encoding/hex"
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

func TestTheGoldenRunFileWithLogEnds(t *testing.T) {
	const golden = "0431000000000000000907ac0200000000000000000000000000003353fa99"
	want := run{format: ring.Level4, incarnation: 9, clean: true, counted: true, ends: logEnds{7, 300}}
	if got := hex.EncodeToString(want.append(nil)); got != golden {
		t.Errorf("the file is %s", got)
	}
	b, err := hex.DecodeString(golden)
	must(t, err)
	if got, err := decodeRun(b); err != nil || got != want {
		t.Errorf("%+v, %v", got, err)
	}
}
