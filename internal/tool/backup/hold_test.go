package backup

import (
	"context"
	"io"
	"os"
	"path"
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

func TestABackupOfAHalfRestoredClusterIsPartial(t *testing.T) {
	f, to := newFakeCluster(t), store.Directory(t.TempDir())
	source := takeLongAgo(t, f, to)
	restore := func(patterns ...string) error {
		o := RestoreOptions{Connections: 1, Replace: true, Progress: io.Discard}
		o.Patterns = patterns
		_, err := Restore(t.Context(), f.connect(), source, o)
		return err
	}
	nextIsGood := func() bool {
		b, err := f.take(to, false)
		must(t, err)
		stored, err := Open(t.Context(), to)
		must(t, err)
		must(t, os.RemoveAll(b.String()))
		return stored.IsGood()
	}
	for _, patterns := range [][]string{nil, {"[bc]"}} {
		f.plan(map[string][]string{"VRESTORE c": {"OOM no"}})
		wantError(t, restore(patterns...), "OOM")
		must(t, restore("a"))
		if nextIsGood() {
			t.Errorf("a backup is good while the restore of %q is unfinished", patterns)
		}
		must(t, restore(patterns...))
		if !nextIsGood() {
			t.Errorf("a backup is partial after the restore of %q", patterns)
		}
	}
}

// interruptedStore calls a function before it writes the second partition of a backup.
type interruptedStore struct {
	store.Directory
	halfway func()
}

func (s interruptedStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if path.Base(name) == partitionFile(1) {
		s.halfway()
	}
	return s.Directory.Put(ctx, name, write)
}

func TestABackupDuringWhichARestoreBeginsOrEndsIsPartial(t *testing.T) {
	f, to := newFakeCluster(t), store.Directory(t.TempDir())
	source := takeLongAgo(t, f, to)
	running := newHold(time.Now(), f.id, Selection{})
	for _, step := range []struct {
		name    string
		halfway func()
	}{
		{"begins", func() { must(t, source.putHold(t.Context(), running)) }},
		{"ends", func() { source.removeHolds(t.Context(), running.completes) }},
	} {
		b, err := f.take(interruptedStore{to, step.halfway}, false)
		must(t, err)
		must(t, os.RemoveAll(b.String()))
		if b.IsGood() {
			t.Errorf("a backup is good although a restore %s during it", step.name)
		}
	}
}

func TestPruneSparesTheSourceOfAnUnfinishedRestore(t *testing.T) {
	f, to := newFakeCluster(t), store.Directory(t.TempDir())
	source := takeLongAgo(t, f, to)
	running := newHold(time.Now(), "another", Selection{})
	must(t, source.putHold(t.Context(), running))
	must(t, source.putHold(t.Context(), newHold(time.Now().Add(-abandonedAfter-time.Minute), f.id, Selection{})))
	newer, err := f.take(to, false)
	must(t, err)
	pruned, err := newer.Prune(t.Context(), 1)
	if err != nil || !newer.IsGood() || len(pruned.Held) != 1 || len(pruned.Removed) > 0 {
		t.Fatalf("during the restore: %+v, %v", pruned, err)
	}
	source.removeHolds(t.Context(), running.completes)
	pruned, err = newer.Prune(t.Context(), 1)
	if _, statErr := os.Stat(source.String()); err != nil || len(pruned.Removed) != 1 || statErr == nil {
		t.Errorf("afterwards: %+v, %v", pruned, err)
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

func TestARestoreThatLeavesKeysMissingKeepsItsHold(t *testing.T) {
	f := newFakeCluster(t)
	b := f.newBackup()
	wantHolds := func(step string, o RestoreOptions, want int) {
		t.Helper()
		_, err := f.restore(b, o)
		must(t, err)
		if holds, err := b.listHolds(t.Context(), b.dir); err != nil || min(len(holds), 1) != want {
			t.Errorf("%s: the holds are %v: %v", step, holds, err)
		}
	}
	f.plan(map[string][]string{"VRESTORE c": {"BUSYKEY Target key name already exists."}}) // and is deleted then
	wantHolds("a key is missing", RestoreOptions{}, 1)
	wantHolds("the other keys exist already", RestoreOptions{}, 0)
	must(t, os.Remove(filepath.Join(b.String(), partitionFile(0))))
	wantHolds("a file is left out", RestoreOptions{SkipCorrupt: true}, 1)
}

func TestTheHoldOfARenamedBackupIsFound(t *testing.T) {
	f, to := newFakeCluster(t), store.Directory(t.TempDir())
	source := takeLongAgo(t, f, to)
	must(t, source.putHold(t.Context(), newHold(time.Now(), f.id, Selection{})))
	must(t, os.Rename(source.String(), to.Locate("before-upgrade")))
	must(t, os.WriteFile(to.Locate("about.txt"), nil, 0o600))
	b, err := f.take(to, false)
	must(t, err)
	if b.IsGood() {
		t.Error("a backup is good during the restore")
	}
}

type readOnlyStore struct{ store.Store }

func (readOnlyStore) Put(context.Context, string, func(io.Writer) error) error {
	return os.ErrPermission
}

func TestARestoreSaysThatItsSourceIsUnprotected(t *testing.T) {
	f := newFakeCluster(t)
	b := f.newBackup()
	b.store = readOnlyStore{b.store}
	var told error
	report, err := f.restore(b, RestoreOptions{OnUnprotected: func(cause error) { told = cause }})
	if err != nil || report.Keys.Restored != 4 || told != os.ErrPermission {
		t.Errorf("%d keys are restored with the error %v and the warning %v", report.Keys.Restored, err, told)
	}
}
