package migration

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestExportsFillARedisCluster(t *testing.T) {
	t.Parallel() // it mostly waits for the Redis Cluster
	c := startCluster(t, 1)
	const keys = 300
	var writes [][]any
	for i := range keys {
		writes = append(writes, []any{"SET", fmt.Sprint("key:", i), i}, []any{"RPUSH", fmt.Sprintf("{%d}list", i), i})
	}
	pipelined(t, c.client(0), append(writes, []any{"FUNCTION", "LOAD", savedLibrary}))
	c.do(savedOtherDB, "SET", "other", "value")
	dir := t.TempDir()
	export := func(status int, args ...string) string {
		t.Helper()
		command := []string{"export", filepath.Join(dir, "dump.rdb"), "--at", c.Addr}
		return runShoal(t, status, append(command, args...)...)
	}
	wantOutput(t, export(2, "--shard-slots", "0-5000"), "slot 5001 is in no shard")
	wantOutput(t, export(1, "--shards", "3"), "database 5", "--db")
	wantOutput(t, export(1, "--shards", "3", "--db", "9"), "database 9 has no keys", "--allow-empty")
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the failed exports have left %v", left)
	}
	wantOutput(t, export(0, "--shards", "3", "--db", "5"), "dump-2.rdb", "5461-10922", "1 key")

	b := backUp(t, c, t.TempDir())
	export(0, "--from", b.String(), "--db", "0",
		"--shard-slots", "0-5000", "--shard-slots", "5001-6000,6001-11000", "--shard-slots", "11001-16383")
	shards, client := startRedisCluster(t, redis74)
	var total int64
	for i, s := range shards {
		s.do(0, "CLUSTER", "SAVECONFIG")
		s.Kill()
		must(t, os.Rename(filepath.Join(dir, fmt.Sprintf("dump-%d.rdb", i+1)), filepath.Join(s.Data, "dump.rdb")))
		s.restart()
	}
	for _, s := range shards {
		eventually(t, "the restarted Redis Cluster", func() error {
			if info := s.client(0).ClusterInfo(t.Context()).Val(); !strings.Contains(info, "cluster_state:ok") {
				return errors.New(info)
			}
			return nil
		})
		total += s.do(0, "DBSIZE").(int64)
		wantSaved(t, s, 0, "7", "FCALL", "seven", 0)
	}
	if total != 2*keys {
		t.Errorf("the shards have %d keys, want %d", total, 2*keys)
	}
	for i := range keys {
		value := client.Get(t.Context(), fmt.Sprint("key:", i))
		element := client.LIndex(t.Context(), fmt.Sprintf("{%d}list", i), 0)
		if value.Val() != fmt.Sprint(i) || element.Val() != fmt.Sprint(i) {
			t.Fatalf("got %v and %v", value, element)
		}
	}
}
