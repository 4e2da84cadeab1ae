package wal

import (
	"testing"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// The segments that are set aside are bounded.
func TestSetAsideSegmentsAreBounded(t *testing.T) {
	disk := vfs.NewMem()
	if err := disk.MkdirAll("log", 0o700); err != nil {
		t.Fatal(err)
	}
	l := New(files.New(disk, "ballast", func(err error) { t.Error(err) }), "log", 1<<20, 0, nil)
	for i := range 40 {
		f, err := disk.Create(l.Path(uint32(i+1000))+CorruptSuffix, vfs.WriteCategoryUnspecified)
		if err == nil {
			err = f.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := BoundAside(l.fs, l.dir); err != nil {
		t.Fatal(err)
	}
	names, err := disk.List("log")
	if err != nil || len(names) != maxSetAside {
		t.Fatalf("%v, %v", names, err)
	}
	if _, err := disk.Stat(l.Path(1024) + CorruptSuffix); err != nil {
		t.Error(err)
	}
}
