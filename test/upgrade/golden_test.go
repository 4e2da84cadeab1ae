package main

import (
	"archive/zip"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"net"
	"path"
	"runtime"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/ring/gossip"
	"shoal/test/bubble"
	"shoal/test/simnet"
)

// The data directories that the real releases left open with the current code, and hold everything that was written.
func TestGoldenDirectories(t *testing.T) {
	for _, r := range releases {
		for _, s := range r.scenarios() {
			t.Run(r.commit+"/"+s.name, func(t *testing.T) {
				disk, recorded := unpack(t, path.Join("testdata", goldenName(r, s)))
				// Libraries keep timers and channels in global pools, which must not carry them between bubbles.
				runtime.GC()
				runtime.GC()
				bubble.Test(t, func(t *testing.T) {
					defer time.Sleep(2 * time.Minute) // goroutines of memberlist wait for their last timers
					clients, stop := startInProcess(t, s, disk, recorded.Add(time.Minute))
					defer stop()
					data := goldenDataset(r, s)
					if err := verifyUpgraded(s, data, clients); err != nil {
						t.Fatal(err)
					}
					if reads, err := infoSum("page_reads", clients...); data.paged && reads == 0 {
						t.Fatalf("no collection was stored in pages (error: %v)", err)
					}
					if err := data.verifyWrites(clients[len(clients)-1]); err != nil {
						t.Fatal(err)
					}
				})
			})
		}
	}
}

// The migration cannot be undone, so it does not begin for a node that would then be refused.
func TestAnotherNodesDirectoryIsNotMigrated(t *testing.T) {
	disk, _ := unpack(t, "testdata/d751565-one-stopped.zip")
	before := disk.String()
	if err := node.ClaimDataDir(disk, "n1"); err != nil {
		t.Fatal(err)
	}
	_, err := node.Start(node.Options{Name: "n2", Listen: "127.0.0.1:6379", Dir: "n1"},
		node.World{FS: disk, Now: time.Now, Random: rand.Uint64})
	const want = `the data directory n1 belongs to the node "n1", not "n2": start it under its own name, or use ` +
		`another directory`
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
	if after := disk.String(); after != before {
		t.Errorf("the directory changed from\n%s\nto\n%s", before, after)
	}
}

// startInProcess starts the nodes of a scenario on a simulated network, at the addresses they were recorded with.
func startInProcess(t *testing.T, s scenario, disk vfs.FS, now time.Time) (clients []*redis.Client, stop func()) {
	host := simnet.New().Host("127.0.0.1")
	ahead := time.Until(now)
	world := node.World{
		FS: disk, Listen: host.Listen, Dial: host.Dial, Random: rand.Uint64, MachineBoot: "another machine",
		ListenPacket: func(addr string) (gossip.PacketConn, error) { return host.ListenPacket(addr) },
		Now:          func() time.Time { return time.Now().Add(ahead) },
	}
	var nodes []*node.Node
	stop = func() {
		for i, n := range nodes {
			if err := errors.Join(clients[i].Close(), n.Close(context.Background())); err != nil {
				t.Error(err)
			}
		}
	}
	for i := range s.nodes {
		a := addressOf(goldenPort, i)
		n, err := node.Start(node.Options{
			Name: a.name, Listen: a.client, Dir: a.name, CacheBytes: 4 << 20,
			Log:     slog.New(slog.NewTextHandler(t.Output(), nil)),
			OnFatal: func(err error) { t.Error(err) },
		}, world)
		if err != nil {
			stop()
			t.Fatal(err)
		}
		o := clientOptions(a.client)
		o.Dialer = func(ctx context.Context, _, addr string) (net.Conn, error) { return host.Dial(ctx, addr) }
		nodes, clients = append(nodes, n), append(clients, redis.NewClient(o))
	}
	return clients, stop
}

// unpack reads what archive wrote into a file system in memory.
func unpack(t *testing.T, file string) (disk *vfs.MemFS, recorded time.Time) {
	z, err := zip.OpenReader(file)
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	disk = vfs.NewMem()
	err = fs.WalkDir(z, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			return disk.MkdirAll(name, 0o700)
		}
		content, err := fs.ReadFile(z, name)
		if err != nil {
			return err
		}
		f, err := disk.Create(name, vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		_, err = f.Write(content)
		return errors.Join(err, f.Close())
	})
	if err == nil {
		recorded, err = time.Parse(time.RFC3339, z.Comment)
	}
	if err != nil {
		t.Fatal(err)
	}
	return disk, recorded
}
