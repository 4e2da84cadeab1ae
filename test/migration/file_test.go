package migration

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"shoal/internal/rdb"
)

// TestImportFiles shares one cluster between its cases, each of which finds it empty.
func TestImportFiles(t *testing.T) {
	c := startCluster(t, 3)
	run := func(name string, test func(*testing.T, *cluster)) {
		t.Run(name, func(t *testing.T) {
			// This view of the first node reports failures to the subtest.
			view := newInstance(t, c.Process)
			emptyCluster(view)
			test(t, &cluster{instance: view, nodes: c.nodes, group: c.group})
		})
	}
	for _, p := range []program{redis70, redis88, valkey} {
		run(p.name, func(t *testing.T, c *cluster) { importEveryEncoding(t, c, p) })
	}
	run("single append-only file", importSingleFile)
	run("renewed TTLs", importRenewed)
	run("refusals", importRefusals)
	run("corrupt", importCorrupt)
	run("replace", importReplace)
	run("resharded logs", importReshardedLogs)
	run("dumps of shards", importShardDumps)
	run("forms of files", importFileForms)
	run("incomplete sources", importIncompleteSources)
	run("selected keys", importSelectedKeys)
	run("node failures", importThroughFailures)
}

func emptyCluster(s *instance) { runLines(s, 0, "FLUSHALL\nFUNCTION FLUSH") }

// importFile runs shoal import, and checks its exit status and that its output has all the given parts.
func importFile(t *testing.T, c *cluster, status int, args string, parts ...string) {
	t.Helper()
	out := runShoal(t, status, append([]string{"import", "--at", c.Addr}, strings.Fields(args)...)...)
	for _, part := range parts {
		if !strings.Contains(out, part) {
			t.Errorf("the output lacks %q:\n%s", part, out)
		}
	}
}

// startLogging starts a server that appends each write before it replies. A slow fsync would postpone that.
func startLogging(t *testing.T, p program, args ...string) *instance {
	return startRedis(t, p, append([]string{"--appendonly", "yes", "--appendfsync", "no"}, args...)...)
}

func saved(s *instance) string {
	s.do(0, "SAVE")
	return filepath.Join(s.Data, "dump.rdb")
}

func rewriteLog(s *instance) {
	s.do(0, "BGREWRITEAOF")
	eventually(s.t, "the rewrite", func() error {
		if s.info("persistence", "aof_rewrite_in_progress") != "0" || s.info("persistence", "aof_rewrites") == "0" {
			return errors.New("it is running")
		}
		return nil
	})
}

// laterWrites follow the base of an append-only directory.
const laterWrites = `
	INCRBY small-number 10
	RPUSH large-list last
	LPOP list
	HINCRBYFLOAT hash n 1.5
	SPOP set
	RENAME zset renamed
	MSET a 1 b 2
	MOVE a 5
	XADD stream 100-1 f v
	XREADGROUP GROUP workers carol COUNT 2 STREAMS stream >
	DEL compressed`

func importEveryEncoding(t *testing.T, c *cluster, p program) {
	source := startLogging(t, p, "--aof-timestamp-enabled", "yes")
	writeEveryEncoding(source, p)
	same := func(times bool) {
		t.Helper()
		for db := range 16 {
			requireSameContent(t, source, db, c, db, times)
		}
		if got := c.do(0, "FCALL", "one", 0); got != int64(1) {
			t.Errorf("the function returns %v", got)
		}
	}
	importFile(t, c, 0, saved(source), "Imported 39 keys, 1 function library in", "database 15: 1 key")
	same(true)
	c.do(0, "FUNCTION", "RESTORE", source.do(0, "FUNCTION", "DUMP"), "REPLACE")
	c.do(0, "RESTORE", "copy", 0, source.do(0, "DUMP", "stream"))

	emptyCluster(c.instance)
	rewriteLog(source)
	runLines(source, 0, laterWrites)
	source.do(0, "EVAL", "redis.call('SET', 'session', 1, 'PX', 1); redis.call('INCR', 'session'); "+
		"redis.call('PERSIST', 'session')", 0)
	importFile(t, c, 0, filepath.Join(source.Data, "appendonlydir"), "Imported 39 keys, 1 function library, ")
	same(false)
	c.do(0, "SET", "import-mode", "has ended")
}

// importSingleFile imports the files of Redis before 7.0, which are a base and an incremental file in one.
func importSingleFile(t *testing.T, c *cluster) {
	for db, preamble := range []string{"yes", "no"} {
		source := startLogging(t, redis70, "--aof-use-rdb-preamble", preamble)
		runLines(source, 0, "SET junk 1\nRPUSH list a b\nSET n 5\nPEXPIREAT n "+fmt.Sprint(farFuture))
		rewriteLog(source)
		runLines(source, 0, "INCR n\nRPUSH list c")
		var content []byte
		for _, pattern := range []string{"*.2.base.*", "*.2.incr.aof"} {
			paths, _ := filepath.Glob(filepath.Join(source.Data, "appendonlydir", pattern))
			part, err := os.ReadFile(strings.Join(paths, ""))
			must(t, err)
			content = append(content, part...)
		}
		dir, torn := t.TempDir(), "*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n*1\r\n$4\r\nEX"
		must(t, os.WriteFile(filepath.Join(dir, "appendonly.aof"), append(content, torn...), 0o600))
		importFile(t, c, 0, fmt.Sprintf("%s --db 0=%d", dir, db), fmt.Sprintf("its last %d bytes", len(torn)))
		requireSameContent(t, source, 0, c, db, false)
	}
}

// importRenewed imports a base whose TTLs passed long ago, and the commands that removed some of them in time.
func importRenewed(t *testing.T, c *cluster) {
	v := []byte("v")
	text := rdb.Value{Kind: rdb.String, Items: [][]byte{v}}
	hash := rdb.Value{Kind: rdb.Hash, Items: [][]byte{v, v}, Deadlines: []int64{1000}}
	w, base := rdb.BeginFile(nil, rdb.ForRedis, "test")
	base = w.AppendKey(base, 0, []byte("renewed"), 1000, text)
	base = w.AppendKey(base, 0, []byte("expired"), 1000, text)
	base = w.AppendKey(base, 0, []byte("h"), 0, hash)
	dir := t.TempDir()
	for name, content := range map[string]string{
		"base.rdb": string(w.End(base)),
		"incr.aof": "*2\r\n$7\r\nPERSIST\r\n$7\r\nrenewed\r\n" +
			"*5\r\n$8\r\nHPERSIST\r\n$1\r\nh\r\n$6\r\nFIELDS\r\n$1\r\n1\r\n$1\r\nv\r\n",
		"aof.manifest": "file base.rdb seq 1 type b\nfile incr.aof seq 1 type i\n",
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	importFile(t, c, 0, dir)
	if got := fmt.Sprint(c.do(0, "MGET", "renewed", "expired"), c.do(0, "HGETALL", "h")); got != "[v <nil>] [v v]" {
		t.Errorf("got %s", got)
	}
}

func importRefusals(t *testing.T, c *cluster) {
	source := startRedis(t, redis88, "--databases", "32")
	runLines(source, 0, `
		VADD vectors VALUES 2 1 2 e
		ARSET array 5 a 12 1.5 a-longer-string-value
		XADD events IDMP producer 1 * f v
		XADD jobs 1-1 f v
		XGROUP CREATE jobs g 0
		XREADGROUP GROUP g c STREAMS jobs >
		XNACK jobs g FAIL IDS 1 1-1
		SET `+strings.Repeat("k", 70_000)+` v`)
	source.do(20, "SET", "far", "away")
	file := saved(source)
	reasons := []string{
		`key "vectors" in database 0: shoal does not have the module type vectorset`, `key "array"`, `key "events"`,
		"its name is longer than 64 KiB", `key "far" in database 20`,
		"--skip arrays,extra-databases,modules,oversized,stream-extras",
	}
	importFile(t, c, 1, file, reasons...)
	importFile(t, c, 1, file+" --check --at "+freeAddress(t), reasons...)
	importFile(t, c, 2, file+" --skip typo", "is not one of modules")
	if n := c.do(0, "DBSIZE"); n != int64(0) {
		t.Fatalf("a refused import has written %d keys", n)
	}
	importFile(t, c, 0, file+" --skip arrays,modules --skip oversized,stream-extras --db 20=3",
		"Imported 3 keys", "skipped modules: 1")
	source.do(0, "DEL", "vectors", "array", strings.Repeat("k", 70_000))
	requireSameContent(t, source, 0, c, 0, true)
	requireSameContent(t, source, 20, c, 3, true)
	claimed := fmt.Sprint(c.do(0, "XAUTOCLAIM", "jobs", "g", "next", 3600_000, 0, "JUSTID"))
	if claimed != "[0-0 [1-1] []]" {
		t.Errorf("claiming the released entry: %s", claimed)
	}
}

func importCorrupt(t *testing.T, c *cluster) {
	source := startRedis(t, redis70)
	source.do(0, "DEBUG", "POPULATE", 2000)
	file := saved(source)
	content, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, content[:len(content)-100], 0o600))
	importFile(t, c, 1, file, "dump.rdb: at offset ", "truncated")
	content[len(content)-10] ^= 1
	must(t, os.WriteFile(file, content, 0o600))
	importFile(t, c, 1, file, fmt.Sprint("at offset ", len(content)), "checksum")
	if n := c.do(0, "DBSIZE"); n != int64(0) {
		t.Errorf("%d keys were written", n)
	}
}

func importReplace(t *testing.T, c *cluster) {
	source := startLogging(t, redis70)
	runLines(source, 0, "RPUSH list a\nINCR n")
	runLines(c.instance, 0, "RPUSH list old\nSET other kept")
	log := filepath.Join(source.Data, "appendonlydir")
	for _, path := range []string{saved(source), log, log} {
		importFile(t, c, 1, path, "database 0 of the cluster is not empty")
		importFile(t, c, 0, path+" --replace")
		if got := fmt.Sprint(c.do(0, "LRANGE", "list", 0, -1), c.do(0, "MGET", "n", "other")); got != "[a] [1 kept]" {
			t.Errorf("after %s: %s", path, got)
		}
	}
	runLines(source, 0, "FLUSHALL\nSET n 2")
	importFile(t, c, 1, log+" --replace", "would delete all keys in database 0")
	importFile(t, c, 0, log+" --db 0=1")
	if got := fmt.Sprint(c.do(0, "DBSIZE"), c.do(1, "KEYS", "*")); got != "3 [n]" {
		t.Errorf("after a FLUSHALL in the file: %s", got)
	}
}
