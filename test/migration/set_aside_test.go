package migration

import (
	"errors"
	"path/filepath"
	"testing"
)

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
	kill := func() {
		emptyCluster(c.instance)
		c.do(0, "MSET", "k1", "old", "k2", "old", "k3", "old")
		importer := startShoal(t, "import", filepath.Join(source.Data, "appendonlydir"), "--replace", "--at", c.Addr)
		eventually(t, "the log's first writes", func() error {
			if c.do(0, "GET", "k3") != "log" {
				return errors.New("they are missing")
			}
			return nil
		})
		importer.Kill()
	}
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
}
