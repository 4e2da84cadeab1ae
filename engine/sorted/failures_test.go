package sorted

import (
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"shoal/engine/files"
	"shoal/test/bubble"
)

// After Open, Pebble reads the statistics of all tables until it has succeeded.
func TestAnUnreadableTableIsTriedAgainAfterAPause(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const spinning = 1000
		var broken atomic.Bool
		var tries atomic.Int64
		disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			opensTable := op.Kind == errorfs.OpOpen && strings.HasSuffix(op.Path, ".sst")
			if opensTable && broken.Load() && tries.Add(1) < spinning {
				return errorfs.ErrInjected
			}
			return nil
		}))
		fatal := func(err error) { t.Error(err) }
		x := New(files.New(disk, "ballast", fatal), "rows", "spill", slog.New(slog.DiscardHandler), fatal)
		if err := errors.Join(disk.MkdirAll("spill", 0o700), x.Open(1<<20, 0)); err != nil {
			t.Fatal(err)
		}
		tables := x.NewTables(func(int64) error { return nil }, nil)
		tables.Set([]byte("name"), []byte("value"))
		if err := errors.Join(tables.Ingest(), x.Close()); err != nil {
			t.Fatal(err)
		}
		broken.Store(true)
		if err := x.Open(1<<20, 0); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * lookAgain)
		if n := tries.Load(); n < 2 || n > 50 {
			t.Errorf("%d tries in a second", n)
		}
		if err := x.Close(); err != nil {
			t.Error(err)
		}
	})
}
