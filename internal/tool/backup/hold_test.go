package backup

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"shoal/internal/tool/backup/store"
)

// beforeGet is a store that calls a function before it opens a file.
type beforeGet struct {
	store.Store
	call func()
}

func (s beforeGet) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	s.call()
	return s.Store.Get(ctx, name)
}

func TestPruneSparesTheSourceOfARunningRestore(t *testing.T) {
	f, to := newFakeCluster(t), store.Directory(t.TempDir())
	newer, err := f.take(to, false)
	must(t, err)
	const older = "2001-01-01T00-00-00.000Z"
	must(t, os.CopyFS(to.Locate(older), os.DirFS(newer.String())))
	source, err := load(t.Context(), to, older)
	must(t, err)
	var pruned Pruned
	source.store = beforeGet{to, sync.OnceFunc(func() { pruned, err = newer.Prune(t.Context(), 1) })}
	_, restoreErr := Restore(t.Context(), f.connect(), source, RestoreOptions{Connections: 1, Progress: io.Discard})
	must(t, restoreErr)
	if err != nil || len(pruned.Held) != 1 || len(pruned.Removed) > 0 {
		t.Fatalf("during the restore: %+v, %v", pruned, err)
	}

	abandoned := holdPrefix + time.Now().Add(-abandonedAfter-time.Minute).UTC().Format(nameLayout)
	must(t, os.WriteFile(filepath.Join(source.String(), abandoned), nil, 0o600))
	pruned, err = newer.Prune(t.Context(), 1)
	if _, statErr := os.Stat(source.String()); err != nil || len(pruned.Removed) != 1 || statErr == nil {
		t.Errorf("afterwards: %+v, %v", pruned, err)
	}
}
