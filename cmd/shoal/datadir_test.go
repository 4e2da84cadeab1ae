package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
)

// A node that is given Redis's directory uses a subdirectory, and finds it again whatever happens to Redis's files.
func TestDataDirectoryLocationIsStable(t *testing.T) {
	folder := func(dir, want string) {
		t.Helper()
		got, _, err := dataDirIn(dir, "cache.db")
		if err != nil || got != want {
			t.Fatalf("%s (%v), want %s", got, err, want)
		}
		if err := node.ClaimDataDir(vfs.Default, got); err != nil {
			t.Fatal(err)
		}
	}
	file := func(name string) string {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	alone, shared := t.TempDir(), t.TempDir()
	folder(alone, alone)
	file(filepath.Join(alone, "dump.rdb"))
	folder(alone, alone)

	users := file(filepath.Join(shared, "users.acl"))
	folder(shared, filepath.Join(shared, "shoal-data"))
	if err := os.Remove(users); err != nil {
		t.Fatal(err)
	}
	folder(shared, filepath.Join(shared, "shoal-data"))

	for _, name := range []string{"redis.conf", "cache.db"} {
		configured := t.TempDir()
		file(filepath.Join(configured, name))
		folder(configured, filepath.Join(configured, "shoal-data"))
	}
}

// The first release wrote no marker file and accepted a directory with other files in it.
func TestDirectoryOfTheFirstReleaseIsFoundNextToRedisFiles(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"rows", "log", "meta", "spill", "appendonlydir"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if got, inside, err := dataDirIn(dir); got != dir || inside || err != nil {
		t.Errorf("got %s, %v, %v, want %s", got, inside, err, dir)
	}
}
