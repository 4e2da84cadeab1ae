package sorted

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"

	"shoal/engine/files"
	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestReadsFindEveryRowDuringARewrite(t *testing.T) {
	check := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	fs := files.New(vfs.NewMem(), "ballast", check)
	check(files.MakeDirs(fs, ".", "rows", "spill"))
	x := New(fs, "rows", "spill", slog.New(slog.DiscardHandler), check)
	check(x.Open(1<<20, 0))
	defer func() { check(x.Close()) }()
	name, value := fmt.Appendf([]byte{format.SpaceData}, "row"), make([]byte, format.SealSize+1)
	format.Seal(name, value)
	tables := x.NewTables(func(int64) error { return nil }, nil)
	tables.Set(name, value)
	check(tables.Ingest())

	var done atomic.Bool
	var reader sync.WaitGroup
	reader.Go(func() {
		for !done.Load() {
			found := false
			check(x.Read(name, func([]byte) { found = true }))
			if !found || !x.MayHave(name, format.After(name)) {
				t.Error("the row is missing")
				return
			}
		}
	})
	rewrite := x.NewRewrite(func() []Span { return nil })
	for range 300 {
		for rewrite.Begin(); rewrite.Busy(); {
			check(rewrite.Step(1<<30, 0))
		}
	}
	done.Store(true)
	reader.Wait()
}
