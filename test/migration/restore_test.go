package migration

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"shoal/internal/tool/backup"
	"shoal/internal/tool/backup/store"
)

// backUp makes a backup in a directory, and returns it.
func backUp(t *testing.T, c *cluster, dir string, args ...string) *backup.Backup {
	t.Helper()
	runShoal(t, 0, append([]string{"backup", dir, "--at", c.Addr}, args...)...)
	b, err := backup.Open(t.Context(), store.Directory(dir))
	must(t, err)
	return b
}

func TestRestoreAsksWhichBackupIsMeant(t *testing.T) {
	t.Parallel()
	lost, fresh, dir := startCluster(t, 1), startCluster(t, 1), t.TempDir()
	lost.do(0, "SET", "cart", "milk")
	wanted := backUp(t, lost, dir)
	empty := backUp(t, fresh, dir, "--keep", "1")
	file := filepath.Join(t.TempDir(), "dump.rdb")
	for _, command := range [][]string{{"restore", dir, "--at", fresh.Addr}, {"export", file, "--from", dir}} {
		run := func(status int, args ...string) string {
			t.Helper()
			return runShoal(t, status, append(command, args...)...)
		}
		wantOutput(t, run(1), "backups of 2 clusters", wanted.Cluster.ID, empty.Cluster.ID, "--cluster ID")
		wantOutput(t, run(1, "--cluster", "other"), `no backup of the cluster "other"`, wanted.Cluster.ID)
		wantOutput(t, run(1, "--cluster", empty.Cluster.ID), "has no keys", "--allow-empty")
		if _, err := os.Stat(file); err == nil {
			t.Errorf("a refused %s has written a file", command[0])
		}
		run(0, "--cluster", empty.Cluster.ID, "--allow-empty")
		wantOutput(t, run(0, "--cluster", wanted.Cluster.ID), wanted.String(), "1 key")
	}
	wantSaved(t, fresh.instance, 0, "milk", "GET", "cart")
	wantOutput(t, runShoal(t, 0, "backup", "verify", dir, "--cluster", wanted.Cluster.ID), wanted.String())
	wantOutput(t, runShoal(t, 1, "restore", wanted.String(), "--at", fresh.Addr, "--match", "crat"), "selects no key")

	lost.do(0, "FLUSHALL")
	if output := runShoal(t, 0, "backup", dir, "--at", lost.Addr, "--keep", "1"); strings.Contains(output, "Removed") {
		t.Errorf("an empty backup has displaced one with keys:\n%s", output)
	}
}

func TestRestoreThatLeavesAFileOutFails(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	c.do(0, "MSET", "a", 1, "b", 2)
	b := backUp(t, c, t.TempDir())
	first := slices.IndexFunc(b.Partitions, func(p backup.Partition) bool { return p.Keys[0] > 0 })
	file := fmt.Sprintf("partition-%05d.zst", first)
	must(t, os.Remove(filepath.Join(b.String(), file)))
	c.do(0, "FLUSHALL")
	output := runShoal(t, 1, "restore", b.String(), "--at", c.Addr, "--partial")
	wantOutput(t, output, file+" is missing", "the restore is incomplete")
	wantSaved(t, c.instance, 0, fmt.Sprint(2-b.Partitions[first].Keys[0]), "DBSIZE")

	destination := filepath.Dir(b.String())
	wantOutput(t, runShoal(t, 0, "backup", destination, "--keep", "1", "--at", c.Addr), "had not finished")
	output = runShoal(t, 1, "restore", destination, "--at", c.Addr)
	wantOutput(t, output, "name "+b.String()+", which is the newest good")
}

func TestARestoreDoesNotRecommendAnEmptyBackup(t *testing.T) {
	t.Parallel()
	c, destination := startCluster(t, 1), t.TempDir()
	c.do(0, "SET", "a", 1)
	full := backUp(t, c, destination)
	c.do(0, "FLUSHALL")
	runShoal(t, 0, "backup", destination, "--at", c.Addr)
	runLines(c.instance, 0, "SET a 2\nSET shoal-import:file-0123456789ab-1:aside:{1}b old")
	runShoal(t, 0, "backup", destination, "--partial", "--at", c.Addr)
	wantOutput(t, runShoal(t, 1, "restore", destination, "--at", c.Addr), "name "+full.String())
}

func TestAFunctionOfAnotherLibraryDoesNotStopARestore(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	load := func(library, function string) {
		c.do(0, "FUNCTION", "LOAD", "REPLACE", fmt.Sprintf(
			"#!lua name=%s\nredis.register_function('%s', function() return '%[1]s' end)", library, function))
	}
	load("a", "moved")
	load("b", "stays")
	load("old", "add")
	c.do(0, "SET", "key", "value")
	b := backUp(t, c, t.TempDir())
	c.do(0, "FLUSHALL")
	c.do(0, "FUNCTION", "FLUSH")
	load("b", "moved")
	load("new", "add")
	output := runShoal(t, 1, "restore", b.String(), "--at", c.Addr, "--replace")
	wantOutput(t, output, "Restored 1 key, 2 libraries",
		`Left out: the library "old" (ERR Function add already exists)`)
	wantSaved(t, c.instance, 0, "value", "GET", "key")
	wantSaved(t, c.instance, 0, "a", "FCALL", "moved", 0)
	wantSaved(t, c.instance, 0, "new", "FCALL", "add", 0)
	c.do(0, "FUNCTION", "DELETE", "new")
	wantOutput(t, runShoal(t, 0, "restore", b.String(), "--at", c.Addr, "--replace"), "3 libraries")
}

func TestRestoreChecksTheTarget(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	var writes [][]any
	for i := range 100 {
		writes = append(writes, []any{"SET", i, strings.Repeat("x", 20<<10)})
	}
	pipelined(t, c.client(0), writes)
	b := backUp(t, c, t.TempDir())
	password := filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(password, []byte("secret"), 0o600))
	c.do(0, "ACL", "SETUSER", "restore", "on", ">secret", "~*", "+ping", "+snapshot|info", "+select", "+vrestore",
		"+import|settle", "+function", "+conflicts|policy")
	restore := func(status int, args ...string) string {
		t.Helper()
		return runShoal(t, status, append([]string{"restore", b.String(), "--at", c.Addr}, args...)...)
	}
	asUser := []string{"--replace", "--as", "restore", "--requirepass-file", password}
	wantOutput(t, restore(0, asUser...), "Restored 100 keys", "Not checked", "+exists", "+info")

	c.do(0, "CONFIG", "SET", "maxmemory", "3mb") // the keys fit once, but not twice
	wantOutput(t, restore(0, "--replace"), "Checked: the cluster has every restored key")

	c.do(0, "FLUSHALL")
	c.do(0, "CONFIG", "SET", "maxmemory", "1mb")
	wantOutput(t, restore(1), "nothing was restored", "needs about 2.0 MiB", "refuse writes", "--ignore-maxmemory")
	wantSaved(t, c.instance, 0, "0", "DBSIZE")
	wantOutput(t, restore(0, "--match", "1?"), "Restored 10 keys")
	wantOutput(t, restore(1, "--replace", "--ignore-maxmemory", "--connections", "1"), "Raise maxmemory")

	c.do(0, "FLUSHALL")
	c.do(0, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	wantOutput(t, restore(1), "nothing was restored", "evict keys")
	wantOutput(t, restore(1, "--ignore-maxmemory"), "The cluster evicted", "the cluster lacks")
	c.do(0, "ACL", "SETUSER", "restore", "+info")
	wantOutput(t, restore(1, asUser...), "nothing was restored")
	wantOutput(t, restore(1, append(asUser, "--ignore-maxmemory")...), "may have evicted restored keys")
}

func TestRestoreNamesASelectedDatabaseThatTheBackupLacks(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	c.do(0, "SET", "a", 1)
	b := backUp(t, c, t.TempDir())
	output := runShoal(t, 0, "restore", b.String(), "--at", c.Addr, "--replace", "--db", "0", "--db", "7")
	wantOutput(t, output, "no keys of database 7", "Restored 1 key")
	if strings.Contains(output, "database 0") {
		t.Error(output)
	}
}
