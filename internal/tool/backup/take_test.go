package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"shoal/internal/tool/backup/store"
)

func TestABrokenSnapshotIsTakenAgain(t *testing.T) {
	f := newFakeCluster(t)
	want := f.newBackup()
	faults := func() map[string][]string {
		return map[string][]string{"SNAPSHOT READ": {"", hangUp, "", "", "ERR the partition has moved"}}
	}
	f.plan(faults())
	if got := f.newBackup(); got.Keys() != 4 || got.Partitions[0].File != want.Partitions[0].File {
		t.Errorf("after retries the partitions are %+v, want %+v", got.Partitions, want.Partitions)
	}

	fromBackup, fromCluster := filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "b")
	_, err := want.Export(t.Context(), fromBackup, ExportOptions{Progress: io.Discard})
	must(t, err)
	f.plan(faults())
	cluster, told := f.connect(), 0
	cluster.OnRetry = func(error) { told++ }
	x, err := cluster.Export(t.Context(), fromCluster, ExportOptions{Progress: io.Discard})
	must(t, err)
	if told != 1 {
		t.Errorf("the user was told of retries %d times, want once", told)
	}
	if x.Keys != 4 || !bytes.Equal(readFile(t, fromBackup), readFile(t, fromCluster)) {
		t.Errorf("after retries the export has %d keys: %q", x.Keys, readFile(t, fromCluster))
	}
}

func readFile(t testing.TB, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(name)
	must(t, err)
	return content
}

func TestAnotherNodeTakesOver(t *testing.T) {
	f := newFakeCluster(t)
	c := f.connect()
	must(t, f.listeners[0].Close())
	b, err := Take(t.Context(), c, store.Directory(t.TempDir()), TakeOptions{Parallel: 2, Progress: io.Discard})
	if err != nil || b.Keys() != 4 {
		t.Fatalf("got %v, %v", b, err)
	}
}

func TestABackupDoesNotContinueWithAnotherCluster(t *testing.T) {
	f := newFakeCluster(t)
	c := f.connect()
	f.mu.Lock()
	f.id = "new"
	clear(f.partitions)
	f.mu.Unlock()
	_, err := Take(t.Context(), c, store.Directory(t.TempDir()), TakeOptions{Parallel: 1, Progress: io.Discard})
	wantError(t, err, "now belongs to another cluster")
}

// failingStore fails to store one file, or loses it.
type failingStore struct {
	store.Directory
	file string
	err  error
}

func (s failingStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if path.Base(name) == s.file {
		return errors.Join(write(io.Discard), s.err)
	}
	return s.Directory.Put(ctx, name, write)
}

func TestAFailedBackupLeavesNothing(t *testing.T) {
	const down = "TRYAGAIN too few owners"
	for _, x := range []struct {
		want   string
		faults []string
		store  failingStore
		opens  int
	}{
		{want: "too few owners (tried 3 times", faults: []string{"", down, down, down}, opens: 4},
		{want: "NOPERM", faults: []string{"", "NOPERM no"}, opens: 2},
		{want: "disk is full", store: failingStore{file: partitionFile(1), err: errors.New("disk is full")}, opens: 2},
		{want: "partition-00002.zst is missing", store: failingStore{file: partitionFile(2)}, opens: 3},
	} {
		f := newFakeCluster(t)
		f.plan(map[string][]string{"SNAPSHOT OPEN": x.faults})
		x.store.Directory = store.Directory(t.TempDir())
		_, err := f.take(x.store, false)
		wantError(t, err, x.want)
		left, _ := x.store.List(t.Context(), "")
		if opens := strings.Count(f.called("SNAPSHOT OPEN"), "OPEN"); opens != x.opens || len(left) > 0 {
			t.Errorf("%s: %d snapshots, want %d; left behind: %v", x.want, opens, x.opens, left)
		}
	}
}

func TestAPartialBackupContinuesWithoutOwners(t *testing.T) {
	f := newFakeCluster(t)
	f.plan(map[string][]string{"SNAPSHOT OPEN": slices.Repeat([]string{"TRYAGAIN no owner"}, minAttempts)})
	to := store.Directory(t.TempDir())
	_, err := f.take(to, true)
	must(t, err)
	b, err := Open(t.Context(), to)
	must(t, err)
	report, err := f.restore(b, RestoreOptions{})
	if partial, missing := b.Partial(); partial != 1 || missing != 1 || err != nil || report.Keys.Restored != 1 {
		t.Errorf("%d partial and %d missing partitions; restored %+v, %v", partial, missing, report, err)
	}
}

func TestAPartialBackupProbesADeadNodeOnce(t *testing.T) {
	f := newFakeCluster(t)
	var probes atomic.Int64
	dead := listen(t, func(conn net.Conn) {
		probes.Add(1)
		conn.Close()
	})
	c := f.connect()
	c.addrs[1] = dead
	f.plan(map[string][]string{"SNAPSHOT OPEN": slices.Repeat([]string{"TRYAGAIN no owner"}, 3*minAttempts)})
	options := TakeOptions{Partial: true, Parallel: 1, Progress: io.Discard}
	_, err := Take(t.Context(), c, store.Directory(t.TempDir()), options)
	must(t, err)
	if probes.Load() != 1 {
		t.Errorf("the dead node was probed %d times", probes.Load())
	}
}

func TestAnInterruptEndsTheWaitForAStalledNode(t *testing.T) {
	for _, call := range []string{"SNAPSHOT INFO", "SNAPSHOT OPEN", "SNAPSHOT READ", "FUNCTION list"} {
		f := newFakeCluster(t)
		c := f.connect()
		ctx, cancel := context.WithCancel(t.Context())
		f.plan(map[string][]string{call: {stall}})
		f.mu.Lock()
		f.onStall = cancel
		f.mu.Unlock()
		_, err := Take(ctx, c, store.Directory(t.TempDir()), TakeOptions{Parallel: 1, Progress: io.Discard})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s: got %v after %s", call, err, f.called(""))
		}
	}
}

func TestOpenChoosesTheNewestCompleteBackup(t *testing.T) {
	ctx, f := t.Context(), newFakeCluster(t)
	to := store.Directory(t.TempDir())
	_, err := Open(ctx, to)
	wantError(t, err, "there is no complete backup")
	b, err := f.take(to, false)
	must(t, err)
	const older, newer = "2001-01-01T00-00-00.000Z", "2999-01-01T00-00-00.000Z"
	must(t, os.CopyFS(to.Locate(older), os.DirFS(b.String())))
	must(t, os.CopyFS(to.Locate(newer), os.DirFS(b.String())))
	must(t, to.Remove(ctx, path.Join(newer, manifestFile)))
	for source, want := range map[string]string{string(to): b.String(), to.Locate(older): to.Locate(older)} {
		if got, err := Open(ctx, store.Directory(source)); err != nil || got.String() != want {
			t.Errorf("%s means %v (%v), want %s", source, got, err, want)
		}
	}
	must(t, os.WriteFile(to.Locate(path.Join(newer, manifestFile)), []byte(`{"format":2,"sha256":7}`), 0o600))
	_, err = Open(ctx, to)
	wantError(t, err, "has format 2, and this release reads only format 1")
	_, err = f.take(store.Directory(b.String()), false)
	wantError(t, err, "is a backup itself")
}

func TestTheCatalogIsReadOnceTheOwnersHaveAnswered(t *testing.T) {
	f := newFakeCluster(t)
	f.newBackup()
	if calls := f.called("SNAPSHOT OPEN", "FUNCTION"); !strings.HasSuffix(calls, "SNAPSHOT OPEN, FUNCTION list") {
		t.Errorf("a backup calls %s", calls)
	}
	f.plan(nil)
	_, err := f.connect().Export(t.Context(), filepath.Join(t.TempDir(), "x.rdb"), ExportOptions{Progress: io.Discard})
	must(t, err)
	if calls := f.called("SNAPSHOT OPEN", "FUNCTION"); !strings.HasPrefix(calls, "SNAPSHOT OPEN, FUNCTION list") {
		t.Errorf("an export calls %s", calls)
	}
}
