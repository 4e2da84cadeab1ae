package migration

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// syncReply returns all that a node sends to redis-cli --rdb.
func syncReply(t *testing.T, node *instance) string {
	t.Helper()
	conn, err := net.Dial("tcp", node.Addr)
	must(t, err)
	defer conn.Close()
	_, err = io.WriteString(conn, "REPLCONF capa eof rdb-only 1\r\nSYNC\r\nQUIT\r\n")
	must(t, err)
	reply, err := io.ReadAll(conn)
	must(t, err)
	return string(reply)
}

func TestANodesRDBFilesLackTheKeysOfALiveImport(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	l := startLiveImport(t, "redis://"+source.Addr, c)
	l.await("Loaded the snapshot", 1)
	l.catchUp(source.client(0), 0)
	requireText(t, fmt.Sprint(c.do(0, "KEYS", "*")), "shoal-import:")
	c.do(0, "SAVE")
	file, err := os.ReadFile(filepath.Join(c.Data, "dump.rdb"))
	must(t, err)
	for command, content := range map[string]string{"SAVE": string(file), "SYNC": syncReply(t, c.instance)} {
		if !strings.Contains(content, "probe") || strings.Contains(content, "shoal-import:") {
			t.Errorf("%s has written %q", command, content)
		}
	}
}

func TestKeysThatAKilledImportHasSetAside(t *testing.T) {
	t.Parallel()
	source, other, c := startLogging(t, redis74), startRedis(t, redis74), startCluster(t, 1)
	runLines(source, 0, "SET k1 log\nSET k2 log\nSET k3 log\nSET passing 1")
	var slow [][]any
	for range 5000 {
		slow = append(slow, []any{"RENAME", "passing", "on"}, []any{"RENAME", "on", "passing"})
	}
	pipelined(t, source.client(0), slow)
	source.do(0, "DEL", "k3", "passing", "on")
	other.do(0, "SET", "unrelated", 1)
	log, dump := filepath.Join(source.Data, "appendonlydir")+" --replace", saved(other)+" --replace"
	killAfter := func(lines string) {
		emptyCluster(c.instance)
		runLines(c.instance, 0, lines)
		importer := startShoal(t, "import", filepath.Join(source.Data, "appendonlydir"), "--replace", "--at", c.Addr)
		eventually(t, "the log's first writes", func() error {
			if c.do(0, "GET", "k3") != "log" {
				return errors.New("they are missing")
			}
			return nil
		})
		importer.Kill()
	}
	kill := func() { killAfter("MSET k1 old k2 old k3 old") }
	requireKeys := func(want string) {
		t.Helper()
		requireReply(t, c.instance, 0, want, "MGET", "k1", "k2", "k3")
		requireReply(t, c.instance, 0, "[]", "KEYS", "shoal-import:*")
		requireReply(t, c.instance, 0, "[]", "IMPORT", "STATUS")
	}

	kill()
	runLines(c.instance, 0, "IMPORT END\nSET k1 new\nDEL k2 k3")
	for _, next := range []string{log, dump} {
		importFile(t, c, 1, next, "has set aside 3 keys of database 0", "--set-aside discard")
	}
	exported := filepath.Join(t.TempDir(), "dump.rdb")
	requireText(t, runShoal(t, 1, "backup", t.TempDir(), "--at", c.Addr), "--set-aside put-back")
	requireText(t, runShoal(t, 1, "export", exported, "--at", c.Addr), "--set-aside put-back")
	requireText(t, fmt.Sprint(c.client(0).Save(t.Context()).Err()), "--set-aside put-back")
	requireText(t, syncReply(t, c.instance), "-ERR an unfinished import has set aside keys of database 0")
	c.do(0, "BGSAVE")
	eventually(t, "the end of BGSAVE", func() error {
		if c.info("persistence", "rdb_bgsave_in_progress") != "0" {
			return errors.New("it is running")
		}
		return nil
	})
	requireText(t, c.info("persistence", "rdb_last_bgsave_status"), "err")
	requireText(t, runShoal(t, 0, "export", exported, "--partial", "--at", c.Addr), "The file is partial")
	importFile(t, c, 1, exported+" --check --match shoal-import:*", "has nothing to import")
	importFile(t, c, 0, dump+" --set-aside discard")
	requireKeys("[new <nil> <nil>]")

	kill()
	importFile(t, c, 0, "--set-aside put-back", "Put back 3 keys")
	requireKeys("[old old old]")

	kill()
	importFile(t, c, 0, log+" --set-aside put-back")
	requireKeys("[log log old]")
	requireReply(t, c.instance, 0, "3", "DBSIZE")

	killAfter("DEL k3") // so nothing is set aside
	runLines(c.instance, 0, "IMPORT END\nSET k3 new")
	importFile(t, c, 1, log, "has begun in database 0", "--set-aside discard")
	importFile(t, c, 1, log+" --set-aside put-back --match k*", "have changed since")
	importFile(t, c, 0, log+" --set-aside discard")
	requireKeys("[log log new]")

	killAfter("DEL k3")
	source.do(0, "DEL", "k2")
	for _, next := range []string{log, log + " --set-aside put-back"} {
		importFile(t, c, 1, next, "have changed since", "without a source")
	}
	importFile(t, c, 0, "--set-aside put-back")
	requireReply(t, c.instance, 0, "[]", "KEYS", "shoal-import:*")
}

func TestAKeyThatCannotBeSetAsideIsNotDeleted(t *testing.T) {
	t.Parallel()
	source, c, long := startLogging(t, redis74), startCluster(t, 1), strings.Repeat("k", 65536)
	source.do(0, "SET", "other", "log")
	source.do(0, "SET", long, "log")
	source.do(0, "DEL", long)
	c.do(0, "MSET", long, "old", "other", "old")
	log := filepath.Join(source.Data, "appendonlydir") + " --replace"
	importFile(t, c, 1, log, "too long to set it aside")
	requireReply(t, c.instance, 0, "[old old]", "MGET", long, "other")
	c.do(0, "DEL", long)
	importFile(t, c, 0, log)
	requireReply(t, c.instance, 0, "[<nil> log]", "MGET", long, "other")
}

func TestABackupDuringAnImportRemovesNoOlderOne(t *testing.T) {
	t.Parallel()
	c, dir := startCluster(t, 1), t.TempDir()
	runShoal(t, 0, "backup", dir, "--at", c.Addr)
	c.do(0, "IMPORT", "BEGIN", 2)
	out := runShoal(t, 0, "backup", dir, "--keep", "1", "--at", c.Addr)
	requireText(t, out, "an import into database 2 has not finished")
	if list := runShoal(t, 0, "backup", "list", dir); strings.Count(list, "complete") != 2 {
		t.Errorf("the backups are:\n%s", list)
	}
}

func TestAnExportDuringAnImportWarns(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	c.do(0, "SET", "k", 1)
	c.do(0, "IMPORT", "BEGIN", 2)
	out := runShoal(t, 0, "export", filepath.Join(t.TempDir(), "dump.rdb"), "--at", c.Addr)
	requireText(t, out, "an import into database 2 has not finished")
}

func TestAUsersKeyMayHaveTheImportersPrefix(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	runLines(c.instance, 0, "SET shoal-import:status done\nSET shoal-import:file-list:aside:{1}a 1")
	importFile(t, c, 0, logFile(t, "SET k 1")+" --replace")
	exported := filepath.Join(t.TempDir(), "dump.rdb")
	requireText(t, runShoal(t, 0, "export", exported, "--at", c.Addr), "3 keys")
	source.do(0, "SET", "k", 1)
	requireText(t, runShoal(t, 1, "compare", "redis://"+source.Addr, "--at", c.Addr), "differences: 2")
}
