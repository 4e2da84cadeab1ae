package engine

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"shoal/engine/format"
	"shoal/test/bubble"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// Pebble reports its size only between two changes of its manifest, each of which ends with an fsync.
func TestMaintainDoesNotWaitForPebblesManifest(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var slow atomic.Bool
		disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSync && strings.Contains(op.Path, "MANIFEST") && slow.Swap(false) {
				time.Sleep(10 * time.Second)
			}
			return nil
		}))
		o := testOptions(disk, 1, EverySec)
		o.Now = nil
		s := mustOpen(t, o)
		before := s.disk.tables.Load()
		slow.Store(true)
		ingested := make(chan error, 1)
		go func() {
			tables := s.sorted.NewTables(s.wal.CheckSpace, nil)
			tables.Set(format.AppendRow(nil, refOf(0, "key")), []byte(noise(1, 100_000)))
			ingested <- tables.Ingest()
		}()
		for range 15 {
			time.Sleep(time.Second)
			began := time.Now()
			_, err := s.Maintain(256)
			must(t, err)
			if took := time.Since(began); took > 0 {
				t.Errorf("Maintain waited for %v", took)
			}
		}
		must(t, <-ingested)
		if grown := s.disk.tables.Load() - before; slow.Load() || grown < 100_000 {
			t.Errorf("no fsync was slow, or the tables have grown by only %d bytes", grown)
		}
		must(t, s.Close())
	})
}
