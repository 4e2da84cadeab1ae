package main

import (
	"archive/zip"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/tool/backup"
	"shoal/internal/tool/backup/store"
	"shoal/internal/tool/remote"
	"shoal/test/simnet"
)

// The backups that the real releases took restore everything that was written into a new node of the current code.
func TestGoldenBackups(t *testing.T) {
	for _, r := range releases {
		for _, s := range r.backupScenarios() {
			t.Run(r.commit+"/"+s.name, func(t *testing.T) {
				b := openBackup(t, path.Join("testdata", goldenName(r, s)))
				c := startEmpty(t, s, b.Ended.Add(time.Minute))
				restore(t, b, c.Options().Addr)
				data := goldenDataset(r, s)
				if err := data.verify(c); err != nil {
					t.Fatal(err)
				}
				if data.siblings { // the saved context is valid only in the cluster that issued it
					if err := saveContext(c); err != nil {
						t.Fatal(err)
					}
				}
				verifyGolden(t, data, c)
			})
		}
	}
}

// openBackup unpacks a golden backup and checks it as shoal backup verify does.
func openBackup(t *testing.T, file string) *backup.Backup {
	z, err := zip.OpenReader(file)
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	dir := t.TempDir()
	if err := os.CopyFS(dir, z); err != nil {
		t.Fatal(err)
	}
	b, err := backup.Open(t.Context(), store.Directory(filepath.Join(dir, backupDir)))
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Verify(t.Context(), io.Discard); err != nil {
		t.Fatal(err)
	}
	return b
}

// startEmpty starts a new node that has the strong databases of a scenario. Its client port is a real socket, because
// the restore tool dials no other kind, so it runs in real time.
func startEmpty(t *testing.T, s scenario, now time.Time) *redis.Client {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	world := simulatedWorld(simnet.New().Host("127.0.0.1"), vfs.NewMem(), now)
	world.ListenClients = func(string, bool) (net.Listener, error) { return listener, nil }
	a := addressOf(goldenPort, 0)
	n, err := node.Start(node.Options{
		Name: a.name, Listen: listener.Addr().String(), Peer: a.peer, Dir: a.name, Standalone: s.standalone,
		CacheBytes: 4 << 20, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		OnFatal: func(err error) { t.Error(err) },
	}, world)
	if err != nil {
		_ = listener.Close() // the node may have closed it
		t.Fatal(err)
	}
	c := redis.NewClient(clientOptions(listener.Addr().String()))
	t.Cleanup(func() {
		if err := errors.Join(c.Close(), n.Close(context.Background())); err != nil {
			t.Error(err)
		}
	})
	if err := setModes(s, c); err != nil {
		t.Fatal(err)
	}
	return c
}

// restore restores all of a backup, which must leave nothing out and must find the modes that it was taken with.
func restore(t *testing.T, b *backup.Backup, addr string) {
	target, err := backup.Connect(t.Context(), remote.Options{Addr: addr}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	if !slices.Equal(b.Cluster.Strong, target.Strong) {
		t.Errorf("the backup has the strong databases %v, want %v", b.Cluster.Strong, target.Strong)
	}
	report, err := backup.Restore(t.Context(), target, b, backup.RestoreOptions{
		Functions: true, Users: true, Connections: 8, Progress: io.Discard,
	})
	if err != nil {
		t.Fatal(err)
	}
	kept := report.Keys.Kept + report.Libraries.Kept + report.Policies.Kept + report.Users.Kept
	lost := report.Checked.Missing.Keys
	if report.Keys.Restored != b.Keys() || kept+lost > 0 || report.Collapsed > 0 || len(report.Skipped) > 0 {
		t.Fatalf("the restore of %d keys left something out: %+v", b.Keys(), report)
	}
}
