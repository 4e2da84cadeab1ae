package expiries

import (
	"io"
	"slices"
	"testing"

	"shoal/engine/files"
	"shoal/test/golden"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestSavedTimelinesOfAllVersionsAreRead(t *testing.T) {
	want := []Change{{1000, 16, 1, 70}, {1000, 18, 2, 300}, {1_700_000_000_000, 16, -1, -70}, {1 << 50, 33, 1, 9}}
	disk := vfs.NewMem()
	x := New(testConfig(t, disk, 3))
	for _, c := range want {
		x.Add(c)
	}
	rest(x)
	x.Stage([]byte("note"))
	must(t, x.WriteStaged())
	x.Close()

	corpus := golden.Open(t, "testdata/files.golden")
	forms := func(name string) [][]byte {
		f, err := disk.Open("x/" + name)
		must(t, err)
		b, err := io.ReadAll(f)
		must(t, err)
		must(t, f.Close())
		return corpus.Forms(name, b)
	}
	runs := forms(runName(1))
	for i, saved := range forms(savedName) {
		must(t, files.Replace(disk, "x", savedName, saved))
		must(t, files.Replace(disk, "x", runName(1), runs[min(i, len(runs)-1)]))
		x = New(testConfig(t, disk, 3))
		note, err := x.Load()
		must(t, err)
		var got []Change
		x.Advance(Never, func(c Change) { got = append(got, c) })
		x.Close()
		if string(note) != "note" || !slices.Equal(condense(got), want) {
			t.Errorf("form %d: %q, %v", i, note, got)
		}
	}
}
