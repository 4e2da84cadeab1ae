package wal

import (
	"errors"
	"syscall"
	"testing"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A checkpoint frees a segment. Writes must not be refused until the goroutine that prepares segments has noticed.
func TestACheckpointOutdatesALackOfSpace(t *testing.T) {
	for name, event := range map[string]func(*Log){
		"begins": (*Log).ExpectRecycle,
		"ends":   func(l *Log) { l.Recycle(0) },
	} {
		for cause, stays := range map[error]bool{files.ErrFull: false, syscall.EIO: true} {
			l := New(files.New(vfs.NewMem(), "ballast", func(err error) { t.Error(err) }), "log", 1<<20, 0, nil)
			l.live = []*segment{{num: 1, at: l.size}}
			l.spares.failed.Store(&failure{err: cause})
			if err := l.Refuses(1, nil); !errors.Is(err, cause) {
				t.Fatalf("before a checkpoint: got %v, want %v", err, cause)
			}
			event(l)
			if err := l.Refuses(1, nil); (err != nil) != stays {
				t.Errorf("a checkpoint %s after %q: got %v", name, cause, err)
			}
		}
	}
}
