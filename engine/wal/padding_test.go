package wal

import (
	"bytes"
	"testing"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestAFileGrowsByBlocksAndNeverLooksTorn(t *testing.T) {
	fs := files.New(vfs.NewMem(), "ballast", func(err error) { t.Error(err) })
	l := New(fs, "", 1<<30, 0, nil)
	f, err := fs.Create(l.Path(1), vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	l.live = []*segment{{num: 1, write: f}}
	sizes := map[int]bool{}
	// The lengths make records end at every distance from the end of a block that is less than a header.
	lengths := []int{blockSize - 2*HeaderSize}
	for range 3 * HeaderSize {
		lengths = append(lengths, 100, blockSize+1-100)
	}
	for _, length := range append(lengths, maxPadded+1, 100) {
		at, err := l.Append(bytes.Repeat([]byte{'x'}, length))
		if err != nil {
			t.Fatal(err)
		}
		read, b, err := l.readSegmentNumber(1)
		if err != nil {
			t.Fatal(err)
		}
		read.Close()
		record, ok := RecordAt(b, int(at), 1)
		if !ok || record.End() != int(l.End()) || begunRecord(b, record.End(), 1, record.Seq+1) {
			t.Fatalf("a record of %d bytes at %d in a file of %d bytes: whole is %v", length, at, len(b), ok)
		}
		if length <= maxPadded && (len(b)%blockSize != 0 || len(b)-record.End() >= blockSize+HeaderSize) {
			t.Fatalf("the records end at %d, and the file at %d", record.End(), len(b))
		}
		sizes[len(b)] = true
	}
	if most := 3*HeaderSize + 4; len(sizes) > most {
		t.Errorf("the file has had %d sizes, want at most %d", len(sizes), most)
	}
}
