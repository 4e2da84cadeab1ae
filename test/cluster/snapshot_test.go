package cluster

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/snapshot"
	"shoal/internal/types"
	"shoal/ring"
)

// snapshotOf reads the partition of a key through a node, and returns its entries by key.
func snapshotOf(t *testing.T, m *machine, key string, options ...any) (map[string]snapshot.Entry, error) {
	c, ctx := m.client().Conn(), t.Context()
	defer c.Close()
	var cluster snapshot.Cluster
	if err := json.Unmarshal([]byte(c.Do(ctx, "SNAPSHOT", "INFO").Val().(string)), &cluster); err != nil {
		t.Fatal(err)
	}
	partition := int(ring.SlotOf([]byte(key))) * cluster.Partitions / ring.Slots
	stream, err := "", c.Do(ctx, append([]any{"SNAPSHOT", "OPEN", partition}, options...)...).Err()
	for err == nil {
		var chunk string
		chunk, err = c.Do(ctx, "SNAPSHOT", "READ").Text()
		stream += chunk
	}
	if err != redis.Nil {
		return nil, err
	}
	entries := map[string]snapshot.Entry{}
	for r := snapshot.NewReader(strings.NewReader(stream)); ; {
		e, err := r.Next()
		if err == io.EOF {
			return entries, nil
		} else if err != nil {
			return nil, err
		}
		entries[string(e.Key)] = e
	}
}

func savedNumber(t *testing.T, e snapshot.Entry) int64 {
	row, err := types.ExportRow(e.Row)
	if err != nil {
		t.Fatal(err)
	}
	n, _ := types.ParseInt(row.Value.Items[0])
	return n
}

// Transfers run on both ends of a broken link, so each end lacks writes for a while.
func TestSnapshotsHoldWholeTransactions(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		const accounts = 5
		account := func(i int) string { return fmt.Sprint("{bank}", i%accounts) }
		for i := range accounts {
			do(t, n1.client(), "SET", account(i), 100)
		}
		var load sync.WaitGroup
		end := time.Now().Add(4 * time.Second)
		for _, c := range clients(n1, n2, n3) {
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
		w.net.CutBoth(ipOf(n1.name), ipOf(n2.name))
		taken := 0
		for i := 0; time.Now().Before(end); i++ {
			time.Sleep(100 * time.Millisecond)
			entries, err := snapshotOf(t, []*machine{n1, n2, n3}[i%3], "{bank}")
			if err != nil {
				continue
			}
			total := int64(0)
			for _, e := range entries {
				total += savedNumber(t, e)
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		nodes := []*machine{n1, n2, n3}
		for i, behind := range nodes {
			writer := nodes[(i+1)%3]
			w.net.CutBoth(ipOf(behind.name), ipOf(writer.name))
			w.net.CutBoth(ipOf(behind.name), ipOf(nodes[(i+2)%3].name))
			time.Sleep(3 * time.Second)
			do(t, writer.client(), "SET", "k", i)
			if _, err := snapshotOf(t, behind, "k"); !redis.HasErrorPrefix(err, "TRYAGAIN no owner of partition") {
				t.Errorf("an isolated owner answers %v", err)
			}
			if _, err := snapshotOf(t, behind, "k", "PARTIAL"); err != nil {
				t.Errorf("an isolated owner refuses a partial snapshot: %v", err)
			}
			w.net.HealAll()
			w.eventually(10*time.Second, "a snapshot", func() string {
				entries, err := snapshotOf(t, behind, "k")
				if err != nil {
					return err.Error()
				}
				if got := savedNumber(t, entries["k"]); got != int64(i) {
					t.Errorf("the snapshot has write %d instead of %d", got, i)
				}
				return ""
			})
			w.together(15*time.Second, nodes...)
		}
	})
}

func TestAHeavyCollectionIsRestoredAfterAFlush(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		c, members := n1.client(), []any{"SADD", "big"}
		for i := range 5000 {
			members = append(members, i)
		}
		do(t, c, members...)
		do(t, c, "EXPIRE", "big", 1000)
		entries, err := snapshotOf(t, n2, "big")
		if err != nil {
			t.Fatal(err)
		}
		wantError(t, c, "BUSYKEY", "VRESTORE", "big", entries["big"].Row)
		do(t, c, "FLUSHALL")
		want(t, c, "OK", "VRESTORE", "big", entries["big"].Row)
		inOther := n3.client(func(o *redis.Options) { o.DB = 4 })
		if _, err := inOther.Pipelined(t.Context(), func(p redis.Pipeliner) error {
			p.Set(t.Context(), "big", "replaced", 0)
			p.Do(t.Context(), "VRESTORE", "big", entries["big"].Row, "REPLACE")
			return p.SCard(t.Context(), "big").Err()
		}); err != nil {
			t.Fatal(err)
		}
		for _, c := range []*redis.Client{n2.client(), inOther} {
			want(t, c, 5000, "SCARD", "big")
			if c.TTL(t.Context(), "big").Val() <= 0 {
				t.Error("the TTL is lost")
			}
		}
	})
}

func TestSaveReplacesOnlyItsOwnFile(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.Partitions = 16 })
		c, path := n1.client(func(o *redis.Options) { o.ReadTimeout = time.Minute }), n1.opts.Dir+"/dump.rdb"
		contents := func() string {
			f, err := n1.disk.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			b, _ := io.ReadAll(f)
			return string(b)
		}
		do(t, c, "SET", "k", "first")
		want(t, c, "OK", "SAVE")
		do(t, c, "SET", "k", "second")
		time.Sleep(5 * time.Second)
		before := do(t, n2.client(), "LASTSAVE")
		want(t, c, "Background saving started", "BGSAVE")
		wantError(t, c, "ERR Background save already in progress", "BGSAVE")
		time.Sleep(5 * time.Second)
		if !strings.Contains(contents(), "second") || do(t, n2.client(), "LASTSAVE") == before {
			t.Error("BGSAVE has not replaced the file, or another node does not report it")
		}

		n2.kill()
		n3.kill()
		time.Sleep(3 * time.Second)
		wantError(t, c, "ERR no owner of partition 0", "SAVE")
		if got := infoField(t, c, "persistence", "rdb_last_bgsave_status"); got != "err" ||
			!strings.Contains(contents(), "second") {
			t.Errorf("after a failed save the status is %s, or the file has changed", got)
		}

		f, _ := n1.disk.Create(path, vfs.WriteCategoryUnspecified)
		_, _ = f.Write([]byte("REDIS0011\xfa\x09redis-ver\x057.2.0"))
		_ = f.Close()
		wantError(t, c, "ERR "+path+" was not written by shoal", "BGSAVE")
		wantError(t, c, "ERR SYNC works only for redis-cli --rdb", "SYNC")
	})
}
