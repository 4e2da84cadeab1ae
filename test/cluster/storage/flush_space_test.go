package storage

import (
	"fmt"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// The pages of a deleted collection stay on disk while anything in the node refers to it, and so does each table that
// has one of them. No thread may keep the rows of its last command.
func TestAFlushFreesTheTablesOfACollectionThatWasJustUsed(t *testing.T) {
	uses := [][][]any{
		{{"HGET", "hash0", 0}},
		{{"HSET", "hash1", "f", "v"}},
		{{"EVAL", "return redis.call('HGET', KEYS[1], 80)", 1, "hash2"}},
		{{"WATCH", "hash3"}, {"MULTI"}, {"HDEL", "hash3", 120}, {"EXEC"}},
		{{"HGETALL", "hash4"}},
		{{"COPY", "hash5", "{hash5}copy"}},
		{{"HSCAN", "hash6", 0}, {"DUMP", "hash6"}},
	}
	for _, threads := range Variants([]int{4}, 1) {
		t.Run(fmt.Sprint("threads ", threads), func(t *testing.T) {
			MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
				x := newSmallDisks(w, strong, 1000, 1000, 1000)
				x.paged = true
				x.fill(func() bool { return x.keys >= 1200 })
				for _, m := range x.nodes {
					m.Stop()
					m.Opts.Threads = threads
				}
				x.start()
				x.wantTables("the collections are in tables", func(bytes int64) bool { return bytes > 100*fillValue })
				c := x.client(0).Conn()
				for _, use := range uses {
					for _, command := range use {
						if err := c.Do(t.Context(), command...).Err(); err != nil {
							t.Fatalf("%v: %v", command, err)
						}
					}
				}
				Want(t, x.client(1), "OK", "FLUSHALL")
				x.wantTables("the tables are gone", func(bytes int64) bool { return bytes < 10*fillValue })
			})
		})
	}
}

// wantTables waits until the size of every node's tables is as expected.
func (x *smallDisks) wantTables(what string, expected func(bytes int64) bool) {
	x.T.Helper()
	x.Eventually(20*time.Second, what, func() string {
		for i, disk := range x.disks {
			if bytes := disk.UsedBy("*.sst"); !expected(bytes) {
				return fmt.Sprintf("%s has %d bytes of tables", x.nodes[i].Name, bytes)
			}
		}
		return ""
	})
}
