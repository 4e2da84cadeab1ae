package main

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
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
	"shoal/ring"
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
					verifyGolden(t, data, clients[len(clients)-1])
				})
			})
		}
	}
}

// verifyGolden makes the checks that only golden data needs or allows, and then changes the data.
func verifyGolden(t *testing.T, data *dataset, c *redis.Client) {
	t.Helper()
	if err := verifyNoOtherKeys(data, c); err != nil {
		t.Fatal(err)
	}
	if err := data.verifyWrites(c); err != nil {
		t.Fatal(err)
	}
	if !data.policy {
		return
	}
	if err := verifyPolicy(c); err != nil {
		t.Fatal(err)
	}
}

// verifyNoOtherKeys checks that each stored key is one that the checks of the dataset find. So no deleted key has
// returned, and no key goes unchecked.
func verifyNoOtherKeys(data *dataset, c *redis.Client) error {
	type location struct{ db, key string }
	found, selected := map[location]bool{{"0", contextKey}: data.siblings}, "0"
	for _, x := range data.checks {
		if x.read[0] == "SELECT" {
			selected = fmt.Sprint(x.read[1])
		} else if x.want != missing {
			found[location{selected, fmt.Sprint(x.read[1])}] = true
		}
	}
	ctx := context.Background()
	conn := c.Conn()
	defer conn.Close()
	for i := range ring.Databases {
		db := (i + 1) % ring.Databases // the connection returns to the pool in database 0
		if err := conn.Select(ctx, db).Err(); err != nil {
			return err
		}
		keys, err := conn.Keys(ctx, "*").Result()
		if err != nil {
			return fmt.Errorf("KEYS in database %d: %w", db, err)
		}
		for _, key := range keys {
			if !found[location{fmt.Sprint(db), key}] {
				return fmt.Errorf("database %d has the key %q, which no check expects", db, key)
			}
		}
	}
	return nil
}

// verifyPolicy checks that the merge policy of the release resolves a new conflict.
func verifyPolicy(c *redis.Client) error {
	if err := writeAll(c, []command{{"VSET", "price:1", "", "old"}, {"VSET", "price:1", "", "new"}}); err != nil {
		return err
	}
	return eventually("the merge policy has run", func() error {
		return checkAll(c, []check{{words("SIBLINGS price:1"), "1"}, {words("GET price:1"), "new"}})
	})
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
	world := simulatedWorld(host, disk, now)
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

// simulatedWorld returns a machine on a simulated network, whose clock starts at now.
func simulatedWorld(host *simnet.Host, disk vfs.FS, now time.Time) node.World {
	ahead := time.Until(now)
	return node.World{
		FS: disk, Listen: host.Listen, Dial: host.Dial, Random: rand.Uint64, MachineBoot: "another machine",
		ListenPacket: func(addr string) (gossip.PacketConn, error) { return host.ListenPacket(addr) },
		Now:          func() time.Time { return time.Now().Add(ahead) },
	}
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
