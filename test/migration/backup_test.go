package migration

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

var backupMegabytes = flag.Int("backup-mb", 0, "run the backup tests in full, with this many megabytes of data")

// backupPlace is a destination, with the flags that reach it and the local directory in which its files appear.
type backupPlace struct {
	location, dir string
	flags         []string
}

func (p backupPlace) args(args ...string) []string {
	return slices.Concat(args, []string{p.location}, p.flags)
}

func directoryPlace(t testing.TB) backupPlace {
	dir := filepath.Join(t.TempDir(), "backups")
	return backupPlace{location: dir, dir: dir}
}

// s3Place serves a bucket on a loopback address.
func s3Place(t testing.TB) backupPlace {
	root, addr, keys := t.TempDir(), freeAddress(t), filepath.Join(t.TempDir(), "credentials")
	must(t, os.Mkdir(filepath.Join(root, "bucket"), 0o700))
	must(t, os.WriteFile(keys, []byte("[test]\naws_access_key_id = tester\naws_secret_access_key = secret\n"), 0o600))
	startProcess(t, rclone.path(t), "serve", "s3", root, "--addr", addr, "--auth-key", "tester,secret",
		"--config", "")
	eventually(t, "rclone", func() error {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return backupPlace{"s3://bucket/some/prefix", filepath.Join(root, "bucket/some/prefix"), []string{
		"--s3-endpoint", "http://" + addr, "--s3-region", "test", "--s3-credentials-file", keys, "--s3-profile", "test",
	}}
}

func wantOutput(t testing.TB, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("%q is missing from:\n%s", part, output)
		}
	}
}

// TestBackupUnderFaults backs up three nodes with four times more data than memory, while clients make transfers, a
// node joins, and the node that the tool uses is killed. In full, it does so through S3 too, and also restores to five
// nodes while one of them restarts.
func TestBackupUnderFaults(t *testing.T) {
	if *backupMegabytes == 0 {
		checkBackupUnderFaults(t, directoryPlace(t), 4, 1)
		return
	}
	t.Run("directory", func(t *testing.T) { checkBackupUnderFaults(t, directoryPlace(t), *backupMegabytes, 1, 5) })
	t.Run("s3", func(t *testing.T) { checkBackupUnderFaults(t, s3Place(t), *backupMegabytes, 1, 5) })
}

func checkBackupUnderFaults(t *testing.T, place backupPlace, megabytes int, targetSizes ...int) {
	memory := []string{"--memory", fmt.Sprint(megabytes << 20 / 4)}
	source := startCluster(t, 3, memory...)
	data := writeSavedData(t, source.instance, megabytes)
	source.do(0, "HPEXPIREAT", "hash", savedExpiry, "FIELDS", 1, "b")
	load := startTransfers(t, source.client(0))
	keys, acknowledged := source.do(0, "DBSIZE"), load.counts()
	t.Log(backUpUnderFaults(t, source, place, memory))
	load.stop()
	if source.info("persistence", "last_backup_time") == "0" {
		t.Error("the cluster has not recorded the backup")
	}
	for _, n := range source.nodes {
		n.Kill()
	}
	wantOutput(t, runShoal(t, 0, place.args("backup", "verify")...), "is intact")

	for _, size := range targetSizes {
		target := startCluster(t, size)
		t.Log(restoreUnderFaults(t, target, place))
		data.check(t, target.instance)
		checkSiblings(t, target.instance)
		checkTransfers(t, target.instance, acknowledged)
		wantSaved(t, target.instance, 0, fmt.Sprint(keys), "DBSIZE")
		wantSaved(t, target.instance, 0, fmt.Sprint([]int{-1, savedExpiry}),
			"HPEXPIRETIME", "hash", "FIELDS", 2, "a", "b")
		for _, n := range target.nodes {
			if keys := n.info("siblings", "siblings_keys"); keys != "0" && keys != "1" {
				t.Errorf("the restore has left %s keys with siblings on %s", keys, n.Name)
			}
			n.Kill()
		}
	}
}

func backUpUnderFaults(t *testing.T, c *cluster, place backupPlace, serveArgs []string) (output string) {
	written := func(pattern string) bool {
		files, _ := filepath.Glob(filepath.Join(place.dir, "*", pattern)) // the pattern is valid
		return len(files) > 0
	}
	must(t, c.join(serveArgs...).AwaitUp(t.Context()))
	tool := startShoal(t, place.args("backup", "--at", c.nodes[1].Addr)...)
	eventually(t, "the first partitions", func() error {
		if !written("partition-00005.zst") {
			return fmt.Errorf("the tool says %q", tool.Output())
		}
		return nil
	})
	tool.signal(syscall.SIGSTOP)
	if written("manifest.json") {
		t.Log("the backup has ended before the node was killed")
	}
	t.Logf("%s partitions are moving when the node is killed", c.info("ring", "ring_moving"))
	c.nodes[1].Kill()
	tool.signal(syscall.SIGCONT)
	if status := tool.wait(); status != 0 {
		t.Fatalf("the backup ends with status %d", status)
	}
	return tool.Output()
}

// restoreUnderFaults restarts a node during the restore, unless it is the only one.
func restoreUnderFaults(t *testing.T, c *cluster, place backupPlace) (output string) {
	tool := startShoal(t, place.args("restore", "--at", c.Addr)...)
	if len(c.nodes) > 1 {
		eventually(t, "the first keys", func() error {
			if c.do(0, "DBSIZE").(int64) == 0 {
				return fmt.Errorf("the tool says %q", tool.Output())
			}
			return nil
		})
		c.nodes[0].restart()
	}
	if status := tool.wait(); status != 0 {
		t.Fatalf("the restore ends with status %d", status)
	}
	return tool.Output()
}

func TestBackupAndRestoreThroughS3(t *testing.T) {
	place, c := s3Place(t), startCluster(t, 1)
	data := writeSavedData(t, c.instance, 0)
	c.do(0, "ACL", "SETUSER", "app", "on", ">secret", "~app:*", "+@read", "(~x:* +set)")
	users := fmt.Sprint(c.do(0, "ACL", "LIST"))
	run := func(status int, args ...string) string {
		t.Helper()
		return runShoal(t, status, place.args(append(args, "--at", c.Addr)...)...)
	}
	const interrupted = "2001-01-01T00-00-00.000Z"
	must(t, os.MkdirAll(filepath.Join(place.dir, interrupted), 0o700))
	must(t, os.WriteFile(filepath.Join(place.dir, interrupted, "catalog.zst"), nil, 0o600))
	wantOutput(t, run(0, "backup", "--users", "--keep", "1"), "9 keys, 1 library, 2 users", "Removed "+interrupted)
	wantOutput(t, runShoal(t, 0, place.args("backup", "list")...), " complete")

	c.do(0, "FLUSHALL")
	c.do(0, "ACL", "DELUSER", "app")
	wantOutput(t, run(0, "restore", "--users"), "Restored 9 keys, 1 library, 2 users")
	data.check(t, c.instance)
	wantSaved(t, c.instance, 0, users, "ACL", "LIST")

	c.do(0, "INCR", "counter")
	wantOutput(t, run(1, "restore", "--match", "counter"), `2 keys (such as "counter") existed`)
	wantOutput(t, run(0, "restore", "--match", "co*", "--db", "0=7"), "Restored 2 keys, 0 libraries")
	wantSaved(t, c.instance, 0, "43", "GET", "counter")
	wantSaved(t, c.instance, 7, "42", "GET", "counter")
	c.do(0, "FLUSHALL")
	c.do(0, "CONFIG", "SET", "maxmemory", "1")
	run(1, "restore", "--ignore-maxmemory")
	c.do(0, "CONFIG", "SET", "maxmemory", "0")
	if holds, err := filepath.Glob(filepath.Join(place.dir, "*", "restoring-*")); err != nil || len(holds) != 1 {
		t.Errorf("a failed restore leaves %v: %v", holds, err)
	}
	run(0, "restore", "--replace")
	data.check(t, c.instance)
	checkSiblings(t, c.instance)

	const golden = "../../internal/tool/backup/testdata/format1" // it has four partitions, of which one is missing
	source, err := filepath.Abs(golden)
	must(t, err)
	c.do(0, "FLUSHALL")
	wantOutput(t, runShoal(t, 1, "restore", source, "--at", c.Addr), "add --partial")
	wantOutput(t, runShoal(t, 0, "restore", source, "--at", c.Addr, "--partial"), "Restored 10 keys")
	checkSiblings(t, c.instance)
	wantSaved(t, c.instance, 0, "[a b c]", "LRANGE", "list", 0, -1)
	wantSaved(t, c.instance, 15, "other", "GET", "counter")
}

func TestExportsLoadInOtherServers(t *testing.T) {
	c := startCluster(t, 1+2*min(*backupMegabytes, 1))
	data := writeSavedData(t, c.instance, *backupMegabytes)
	exported, synced := filepath.Join(t.TempDir(), "dump.rdb"), filepath.Join(t.TempDir(), "dump.rdb")
	siblings := "1 sibling."
	if *standalone {
		siblings = "0 siblings."
	}
	wantOutput(t, runShoal(t, 0, "export", exported, "--at", c.Addr), "1 library. Left out "+siblings)

	host, port, _ := strings.Cut(c.Addr, ":")
	cli := filepath.Join(filepath.Dir(redis70.path(t)), "redis-cli")
	if output, err := exec.Command(cli, "-h", host, "-p", port, "--rdb", synced).CombinedOutput(); err != nil {
		t.Fatalf("redis-cli --rdb: %v: %s", err, output)
	}

	c.do(0, "BGSAVE")
	eventually(t, "BGSAVE", func() error {
		_, err := os.Stat(filepath.Join(c.Data, "dump.rdb"))
		return err
	})
	load := func(t *testing.T, p program, file string) *instance {
		dir := t.TempDir()
		must(t, os.Link(file, filepath.Join(dir, "dump.rdb")))
		return startRedisIn(t, p, dir)
	}
	for _, p := range []program{redis70, redis88, valkey} {
		t.Run(p.name, func(t *testing.T) {
			for _, file := range []string{exported, synced, filepath.Join(c.Data, "dump.rdb")} {
				s := load(t, p, file)
				if found := differencesOf(t, comparisonOf(c, nil, s)); len(found) > 0 {
					t.Errorf("%s differs: %.200v", file, found)
				}
				s.Kill()
			}
		})
	}

	t.Run("field TTLs from a backup", func(t *testing.T) {
		c.do(0, "HPEXPIREAT", "hash", savedExpiry, "FIELDS", 1, "b")
		place := directoryPlace(t)
		runShoal(t, 0, place.args("backup", "--at", c.Addr)...)
		for form, p := range map[string]program{"redis": redis88, "valkey": valkey, "drop": redis70} {
			runShoal(t, 0, "export", exported, "--from", place.location, "--field-ttls", form, "--at", c.Addr)
			s := load(t, p, exported)
			data.check(t, s)
			if form != "drop" {
				wantSaved(t, s, 0, fmt.Sprint([]int{savedExpiry}), "HPEXPIRETIME", "hash", "FIELDS", 1, "b")
			}
		}
	})
}

// BenchmarkLatencyDuringBackup reports the p99 latency of a client that sends a GET or a SET every millisecond, with
// and without a backup. The two alternate, so that other work on the machine affects both.
func BenchmarkLatencyDuringBackup(b *testing.B) {
	megabytes := max(*backupMegabytes, 4)
	c := startCluster(b, 3, "--memory", fmt.Sprint(megabytes<<20/4))
	writeSavedData(b, c.instance, megabytes)
	var with, without []time.Duration
	request := func(i int) time.Duration {
		time.Sleep(time.Millisecond)
		began, key := time.Now(), fmt.Sprint("bulk:", i*7919%(megabytes<<9))
		args := [][]any{{"GET", key}, {"SET", "hot:" + key, i}}[i%2]
		if err := c.client(0).Do(b.Context(), args...).Err(); err != nil && err != redis.Nil {
			b.Fatal(err)
		}
		return time.Since(began)
	}
	for b.Loop() {
		tool := startShoal(b, directoryPlace(b).args("backup", "--at", c.nodes[1].Addr)...)
		for tool.Running() {
			with = append(with, request(len(with)+len(without)))
		}
		if status := tool.wait(); status != 0 {
			b.Fatalf("the backup ends with status %d", status)
		}
		for len(without) < len(with) {
			without = append(without, request(len(with)+len(without)))
		}
	}
	for unit, all := range map[string][]time.Duration{"p99-ms-during": with, "p99-ms-without": without} {
		slices.Sort(all)
		b.ReportMetric(all[len(all)*99/100].Seconds()*1000, unit)
	}
}
