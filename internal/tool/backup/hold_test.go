package backup

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"shoal/internal/tool/backup/store"
)

// takeLongAgo takes a backup, gives it an old name, and opens it by its path.
func takeLongAgo(t *testing.T, f *fakeCluster, to store.Directory) *Backup {
	b, err := f.take(to, false)
	must(t, err)
	dir := to.Locate("2001-01-01T00-00-00.000Z")
	must(t, os.Rename(b.String(), dir))
	b, err = Open(t.Context(), store.Directory(dir))
	must(t, err)
	return b
}

func TestABackupOfAHalfRestoredClusterDoesNotReplaceTheSource(t *testing.T) {
	ctx, f, to := t.Context(), newFakeCluster(t), store.Directory(t.TempDir())
	restore := func(b *Backup) error {
		_, err := Restore(ctx, f.connect(), b, RestoreOptions{Connections: 1, Replace: true, Progress: io.Discard})
		return err
	}
	source := takeLongAgo(t, f, to)
	f.plan(map[string][]string{"VRESTORE c": {"OOM no"}})
	wantError(t, restore(source), "OOM")

	half, err := f.take(to, false)
	must(t, err)
	if pruned, err := half.Prune(ctx, 1); err != nil || len(pruned.Held) != 1 || len(pruned.Removed) > 0 {
		t.Fatalf("after the failed restore: %+v, %v", pruned, err)
	}
	wantError(t, restore(half), "the restore of "+source.String()+" has not finished")

	must(t, restore(source))
	abandoned := newHold(time.Now().Add(-abandonedAfter-time.Minute), f.id)
	must(t, os.WriteFile(filepath.Join(source.String(), abandoned.file), nil, 0o600))
	must(t, restore(half))
	pruned, err := half.Prune(ctx, 1)
	if _, statErr := os.Stat(source.String()); err != nil || len(pruned.Removed) != 1 || statErr == nil {
		t.Errorf("after the finished restore: %+v, %v", pruned, err)
	}
}

func TestARestoreThatHasWrittenNothingLeavesNoHold(t *testing.T) {
	f := newFakeCluster(t)
	b := f.newBackup()
	must(t, os.Remove(filepath.Join(b.String(), partitionFile(0))))
	_, err := Restore(t.Context(), f.connect(), b, RestoreOptions{Connections: 1, Progress: io.Discard})
	wantError(t, err, "is missing")
	if holds, err := b.listHolds(t.Context(), b.dir); err != nil || len(holds) > 0 {
		t.Errorf("%v are left: %v", holds, err)
	}
}
