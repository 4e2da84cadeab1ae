package migration

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
)

func requireReply(t *testing.T, s *instance, db int, want string, args ...any) {
	t.Helper()
	if got := fmt.Sprint(s.do(db, args...)); got != want {
		t.Errorf("%v: got %s, want %s", args, got, want)
	}
}

// importReshardedLogs imports the logs of two shards in both orders. One has migrated keys to the other.
func importReshardedLogs(t *testing.T, c *cluster) {
	shards, client := startRedisCluster(t, redis74, "--appendonly", "yes", "--appendfsync", "no")
	from, to := shards[0], shards[2]
	const slot = 3300 // of the tag b
	for i := range 100 {
		must(t, client.RPush(t.Context(), fmt.Sprint("{b}", i), "early").Err())
	}
	runLines(from, 0, "RPUSH {b}drained x\nLPOP {b}drained\nSET {b}expired 1 PX 1")
	to.do(0, "CLUSTER", "SETSLOT", slot, "IMPORTING", from.do(0, "CLUSTER", "MYID"))
	from.do(0, "CLUSTER", "SETSLOT", slot, "MIGRATING", to.do(0, "CLUSTER", "MYID"))
	host, port, _ := strings.Cut(to.Addr, ":")
	keys := from.do(0, "CLUSTER", "GETKEYSINSLOT", slot, 1000).([]any)
	from.do(0, append([]any{"MIGRATE", host, port, "", 0, 60_000, "KEYS"}, keys...)...)
	for _, s := range []*instance{to, from} {
		s.do(0, "CLUSTER", "SETSLOT", slot, "NODE", to.do(0, "CLUSTER", "MYID"))
	}
	runLines(to, 0, "RPUSH {b}7 late\nSET {b}drained anew\nSET {b}expired anew")
	for _, order := range [][]*instance{{to, from}, {from, to}, {to, from, from}} {
		emptyCluster(c.instance)
		for _, s := range order {
			importFile(t, c, 0, filepath.Join(s.Data, "appendonlydir")+" --replace")
		}
		requireSameContent(t, to, 0, c, 0, false)
	}

	// An import fails while the other shard's keys are set aside, and puts them back.
	c.do(0, "ACL", "SETUSER", "default", "-rpush")
	importFile(t, c, 1, filepath.Join(from.Data, "appendonlydir")+" --replace", "The import is incomplete")
	requireReply(t, c.instance, 0, "[]", "KEYS", "shoal-import:*")
	c.do(0, "ACL", "SETUSER", "default", "+@all")
	requireSameContent(t, to, 0, c, 0, false)
}

func compressed(t *testing.T, path, format string) []byte {
	content, err := os.ReadFile(path)
	must(t, err)
	var out bytes.Buffer
	var w io.WriteCloser = gzip.NewWriter(&out)
	if format == "zst" {
		w, err = zstd.NewWriter(&out)
		must(t, err)
	}
	_, err = w.Write(content)
	must(t, err)
	must(t, w.Close())
	return out.Bytes()
}

func importShardDumps(t *testing.T, c *cluster) {
	shards, client := startRedisCluster(t, redis74)
	for i := range 300 {
		must(t, client.Set(t.Context(), fmt.Sprint("key:", i), i, 0).Err())
	}
	place := s3Place(t)
	must(t, os.MkdirAll(place.dir, 0o700))
	for i, s := range shards {
		if i == len(shards)-1 {
			importFile(t, c, 1, place.dir, "the dump of a shard seems to be missing", "--partial")
			importFile(t, c, 0, place.dir+" --partial --check")
		}
		s.do(0, "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 1 end)")
		name := filepath.Join(place.dir, fmt.Sprintf("backup-%04d.rdb.gz", i+1))
		must(t, os.WriteFile(name, compressed(t, saved(s), "gz"), 0o600))
	}
	flags := " " + strings.Join(place.flags, " ")
	for _, source := range []string{place.dir, place.location + "/" + flags} {
		emptyCluster(c.instance)
		importFile(t, c, 0, source, "Imported 300 keys, 1 function library", "backup-0003.rdb.gz")
		requireText(t, runShoal(t, 0, "compare", "redis://"+shards[0].Addr, "--at", c.Addr), "300 keys: no differences")
	}
	importFile(t, c, 0, place.location+"/backup-0001.rdb.gz --replace"+flags, "Reading s3://bucket/some/prefix/backup-")
	importFile(t, c, 1, place.location+"/typo.rdb"+flags, "neither an object nor a folder")

	must(t, os.WriteFile(filepath.Join(place.dir, "yesterday.rdb"), compressed(t, saved(shards[0]), "zst"), 0o600))
	importFile(t, c, 1, place.dir+" --replace", "not the shards of one Redis Cluster")
}

func importFileForms(t *testing.T, c *cluster) {
	source := startRedis(t, redis70)
	source.do(0, "DEBUG", "POPULATE", 2000)
	for _, format := range []string{"gz", "zst"} {
		content, path := compressed(t, saved(source), format), filepath.Join(t.TempDir(), "dump.rdb."+format)
		must(t, os.WriteFile(path, content[:len(content)/2], 0o600))
		importFile(t, c, 1, path, "the compressed file is truncated or corrupt")
		must(t, os.WriteFile(path, bytes.Repeat(content, 2), 0o600))
		importFile(t, c, 1, path, "another RDB file follows")
		must(t, os.WriteFile(path, content, 0o600))
		importFile(t, c, 0, path, "Imported 2,000 keys")
		for _, input := range []string{"-", "/dev/stdin"} {
			emptyCluster(c.instance)
			temporary := t.TempDir()
			piped := exec.CommandContext(t.Context(), shoalPath(t), "import", input, "--at", c.Addr)
			piped.Stdin, piped.Env = bytes.NewReader(content), append(os.Environ(), "TMPDIR="+temporary)
			out, err := piped.CombinedOutput()
			if left, _ := os.ReadDir(temporary); err != nil || len(left) > 0 {
				t.Fatalf("%v, and %v is left:\n%s", err, left, out)
			}
			requireReply(t, c.instance, 0, "2000", "DBSIZE")
		}
		emptyCluster(c.instance)
	}
}

func importIncompleteSources(t *testing.T, c *cluster) {
	source := startLogging(t, redis74)
	empty := filepath.Join(t.TempDir(), "appendonly.aof")
	must(t, os.WriteFile(empty, nil, 0o600))
	for _, path := range []string{empty, saved(source)} {
		importFile(t, c, 1, path, "has nothing to import", "--allow-empty")
		importFile(t, c, 0, path+" --allow-empty", "Imported 0 keys")
	}
	source.do(0, "SET", "early", 1)
	rewriteLog(source)
	source.do(0, "SET", "late", 1)
	log := filepath.Join(source.Data, "appendonlydir")
	for db, part := range []string{"appendonly.aof.2.base.rdb", "appendonly.aof.2.incr.aof"} {
		importFile(t, c, 1, filepath.Join(log, part), "is only a part of a log", "--partial")
		importFile(t, c, 0, fmt.Sprintf("%s --partial --db 0=%d", filepath.Join(log, part), db))
	}

	// The log is turned off, a later snapshot is taken, and a copy makes all files look recent.
	source.do(0, "CONFIG", "SET", "appendonly", "no")
	source.do(0, "SET", "latest", 1)
	time.Sleep(1100 * time.Millisecond) // the time of a snapshot has whole seconds
	saved(source)
	importFile(t, c, 0, source.Data+" --db 0=2", "Imported 3 keys")
	copied := filepath.Join(t.TempDir(), "copy")
	must(t, os.CopyFS(copied, os.DirFS(source.Data)))
	importFile(t, c, 1, copied+" --db 0=3", "do not show whether", "dump.rdb is newer")

	place := s3Place(t)
	must(t, os.CopyFS(place.dir, os.DirFS(source.Data)))
	flags := " --db 0=3 " + strings.Join(place.flags, " ")
	importFile(t, c, 1, place.location+flags, "whether s3://bucket/some/prefix/appendonlydir/")
	importFile(t, c, 1, place.location+"/appendonlydir/appendonly.aof.2.base.rdb"+flags, "is only a part of a log")
	importFile(t, c, 0, place.location+"/appendonlydir"+flags)
	importFile(t, c, 0, place.location+"/appendonlydir/appendonly.aof.manifest --replace"+flags,
		"s3://bucket/some/prefix/appendonlydir/appendonly.aof.2.incr.aof")

	place = s3Place(t)
	must(t, os.CopyFS(place.dir, os.DirFS(source.Data)))
	must(t, os.Remove(filepath.Join(place.dir, "appendonlydir", "appendonly.aof.manifest")))
	importFile(t, c, 1, place.location+" "+strings.Join(place.flags, " "), "appendonlydir lacks its manifest")
}

func importSelectedKeys(t *testing.T, c *cluster) {
	source := startLogging(t, redis74)
	runLines(source, 0, "MSET user:1 a page:1 b\nPFADD user:a 1 2\nPFADD user:b 2 3\nPFMERGE user:c user:a user:b")
	for _, path := range []string{saved(source), filepath.Join(source.Data, "appendonlydir")} {
		emptyCluster(c.instance)
		importFile(t, c, 1, path+" --match typo:*", "has nothing to import")
		importFile(t, c, 0, path+" --match user:[1a] --match user:[bc]")
		requireReply(t, c.instance, 0, "4", "DBSIZE")
		requireReply(t, c.instance, 0, "3", "PFCOUNT", "user:c")
	}
	source.do(0, "RENAME", "page:1", "user:2")
	importFile(t, c, 1, filepath.Join(source.Data, "appendonlydir")+" --match user:* --replace",
		"it also uses keys that --match leaves out")
}

func TestImportOfMoreThanFitsFails(t *testing.T) {
	t.Parallel()
	source := startRedis(t, redis74)
	source.do(0, "DEBUG", "POPULATE", 30_000, "key", 300)
	c := startCluster(t, 1, "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru")
	importFile(t, c, 1, saved(source), "but the cluster has room for", "evict keys", "raise maxmemory")
	requireReply(t, c.instance, 0, "0", "DBSIZE")
	importFile(t, c, 1, saved(source)+" --replace", "the nodes have evicted", "The import is incomplete")
	c.do(0, "CONFIG", "SET", "maxmemory-policy", "noeviction")
	importFile(t, c, 1, saved(source)+" --replace", "the data does not fit")
}
