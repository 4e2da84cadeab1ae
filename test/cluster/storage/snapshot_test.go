package storage

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// Transfers run on both ends of a broken link, so each end lacks writes for a while.
func TestSnapshotsHoldWholeTransactions(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		const accounts = 5
		account := func(i int) string { return fmt.Sprint("{bank}", i%accounts) }
		for i := range accounts {
			Do(t, n1.Client(), "SET", account(i), 100)
		}
		var load sync.WaitGroup
		end := time.Now().Add(4 * time.Second)
		for _, c := range Clients(n1, n2, n3) {
			load.Go(func() {
				for i := 0; time.Now().Before(end); i++ {
					_, _ = c.TxPipelined(t.Context(), func(p redis.Pipeliner) error { // whole or not at all
						p.DecrBy(t.Context(), account(i), 7)
						p.IncrBy(t.Context(), account(i+1), 7)
						return nil
					})
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
		w.Net.CutBoth(IPOf(n1.Name), IPOf(n2.Name))
		taken := 0
		for i := 0; time.Now().Before(end); i++ {
			time.Sleep(100 * time.Millisecond)
			entries, err := SnapshotOf(t, []*Machine{n1, n2, n3}[i%3], "{bank}")
			if err != nil {
				continue
			}
			total := int64(0)
			for _, e := range entries {
				total += SavedNumber(t, e)
			}
			taken++
			if total != 100*accounts {
				t.Errorf("snapshot %d has the total %d", i, total)
			}
		}
		load.Wait()
		if taken < 10 {
			t.Errorf("only %d snapshots succeeded", taken)
		}
	})
}

// Each owner in turn misses a write, and then has only one other owner to get it from.
func TestASnapshotHasEveryAcknowledgedWrite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		nodes := []*Machine{n1, n2, n3}
		for i, behind := range nodes {
			writer := nodes[(i+1)%3]
			w.Net.CutBoth(IPOf(behind.Name), IPOf(writer.Name))
			w.Net.CutBoth(IPOf(behind.Name), IPOf(nodes[(i+2)%3].Name))
			time.Sleep(3 * time.Second)
			Do(t, writer.Client(), "SET", "k", i)
			if _, err := SnapshotOf(t, behind, "k"); !redis.HasErrorPrefix(err, "TRYAGAIN no owner of partition") {
				t.Errorf("an isolated owner answers %v", err)
			}
			if _, err := SnapshotOf(t, behind, "k", "PARTIAL"); err != nil {
				t.Errorf("an isolated owner refuses a partial snapshot: %v", err)
			}
			w.Net.HealAll()
			w.Eventually(10*time.Second, "a snapshot", func() string {
				entries, err := SnapshotOf(t, behind, "k")
				if err != nil {
					return err.Error()
				}
				if got := SavedNumber(t, entries["k"]); got != int64(i) {
					t.Errorf("the snapshot has write %d instead of %d", got, i)
				}
				return ""
			})
			w.Together(15*time.Second, nodes...)
		}
	})
}

func TestAHeavyCollectionIsRestoredAfterAFlush(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c, members := n1.Client(), []any{"SADD", "big"}
		for i := range 5000 {
			members = append(members, i)
		}
		Do(t, c, members...)
		Do(t, c, "EXPIRE", "big", 1000)
		entries, err := SnapshotOf(t, n2, "big")
		if err != nil {
			t.Fatal(err)
		}
		WantError(t, c, "BUSYKEY", "VRESTORE", "big", entries["big"].Row)
		Do(t, c, "FLUSHALL")
		Want(t, c, "OK", "VRESTORE", "big", entries["big"].Row)
		inOther := n3.Client(func(o *redis.Options) { o.DB = 4 })
		if _, err := inOther.Pipelined(t.Context(), func(p redis.Pipeliner) error {
			p.Set(t.Context(), "big", "replaced", 0)
			p.Do(t.Context(), "VRESTORE", "big", entries["big"].Row, "REPLACE")
			return p.SCard(t.Context(), "big").Err()
		}); err != nil {
			t.Fatal(err)
		}
		for _, c := range []*redis.Client{n2.Client(), inOther} {
			Want(t, c, 5000, "SCARD", "big")
			if c.TTL(t.Context(), "big").Val() <= 0 {
				t.Error("the TTL is lost")
			}
		}
	})
}

func TestSaveReplacesOnlyItsOwnFile(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.Partitions = 16 })
		c, path := n1.Client(func(o *redis.Options) { o.ReadTimeout = time.Minute }), n1.Opts.Dir+"/dump.rdb"
		contents := func() string {
			f, err := n1.Disk.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			b, _ := io.ReadAll(f)
			return string(b)
		}
		Do(t, c, "SET", "k", "first")
		Want(t, c, "OK", "SAVE")
		Do(t, c, "SET", "k", "second")
		time.Sleep(5 * time.Second)
		before := Do(t, n2.Client(), "LASTSAVE")
		Want(t, c, "Background saving started", "BGSAVE")
		WantError(t, c, "ERR Background save already in progress", "BGSAVE")
		time.Sleep(5 * time.Second)
		if !strings.Contains(contents(), "second") || Do(t, n2.Client(), "LASTSAVE") == before {
			t.Error("BGSAVE has not replaced the file, or another node does not report it")
		}

		n2.Kill()
		n3.Kill()
		time.Sleep(3 * time.Second)
		WantError(t, c, "ERR no owner of partition 0", "SAVE")
		if got := InfoField(t, c, "persistence", "rdb_last_bgsave_status"); got != "err" ||
			!strings.Contains(contents(), "second") {
			t.Errorf("after a failed save the status is %s, or the file has changed", got)
		}

		f, _ := n1.Disk.Create(path, vfs.WriteCategoryUnspecified)
		_, _ = f.Write([]byte("REDIS0011\xfa\x09redis-ver\x057.2.0"))
		_ = f.Close()
		WantError(t, c, "ERR "+path+" was not written by shoal", "BGSAVE")
		WantError(t, c, "ERR SYNC works only for redis-cli --rdb", "SYNC")

		f, _ = n1.Disk.Create(path+".tmp", vfs.WriteCategoryUnspecified)
		_ = f.Close()
		n1.Kill()
		if err := n1.Start(); err != nil {
			t.Fatal(err)
		}
		if _, err := n1.Disk.Stat(path + ".tmp"); err == nil {
			t.Error("the file of an interrupted save outlasts a restart")
		}
	})
}
