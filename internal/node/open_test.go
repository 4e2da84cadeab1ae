package node

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"shoal/engine"
)

// Otherwise the next start would use the ring map from before RING FORCE.
func TestAForcedMapSurvivesAFullDisk(t *testing.T) {
	disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if strings.Contains(op.Path, fmt.Sprintf("%x.meta", metaMap)) {
			return syscall.ENOSPC
		}
		return nil
	}))
	s, err := engine.OpenDirectory(engine.Options{
		Dir: "data", FS: disk, Now: func() int64 { return 1_700_000_000_000 }, Random: rand.Uint32,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	forced := []byte("a map")
	if err := s.SetMeta(metaForced, forced); err != nil {
		t.Fatal(err)
	}
	err = applyForced(s, forced)
	if kept, _ := s.Meta(metaForced); err == nil || len(kept) == 0 {
		t.Errorf("%q is kept after: %v", kept, err)
	}
}
