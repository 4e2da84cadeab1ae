package strong

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/admin"
	"shoal/internal/strong"
	"shoal/ring"
	. "shoal/test/cluster"
)

// The accounts are in different slots, and the snapshot is that of partition 0, the home of database 0.
func TestASnapshotHasAStrongDatabaseAtOneMoment(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone()
		const accounts = 6
		account := func(i int) string { return fmt.Sprint("account", i%accounts) }
		var load sync.WaitGroup
		end := time.Now().Add(time.Second)
		for _, c := range Clients(all...) {
			load.Go(func() {
				for i := 0; time.Now().Before(end); i++ {
					if _, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
						p.DecrBy(Background, account(i), 7)
						p.IncrBy(Background, account(i+1), 7)
						return nil
					}); err != nil {
						t.Error(err)
					}
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
		for i := 0; time.Now().Before(end); i++ {
			time.Sleep(100 * time.Millisecond)
			Do(t, all[i%3].Client(), "SET", "last", i)
			entries, err := SnapshotOf(t, all[(i+1)%3], "")
			if err != nil {
				t.Fatal(err)
			}
			total := int64(0)
			for a := range accounts {
				if e, ok := entries[account(a)]; ok {
					total += SavedNumber(t, e)
				}
			}
			if last := SavedNumber(t, entries["last"]); total != 0 || last != int64(i) {
				t.Errorf("snapshot %d has the total %d and write %d", i, total, last)
			}
		}
		load.Wait()

		all[1].Kill()
		all[2].Kill()
		time.Sleep(3 * time.Second)
		if _, err := SnapshotOf(t, all[0], ""); err == nil || !strings.Contains(err.Error(), "strong database 0") {
			t.Errorf("without a majority: %v", err)
		}
		if entries, err := SnapshotOf(t, all[0], "", "PARTIAL"); len(entries) != accounts+1 {
			t.Errorf("a partial snapshot has %d keys (%v)", len(entries), err)
		}
	})
}

func TestASnapshotHasAllKeysDuringASwitch(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		all, c := w.OwnersOf(1, n1), n1.Client(Database(1))
		keys := fillDatabase(t, c)
		for _, x := range []struct {
			command, mode string
			step          admin.SwitchStep
		}{
			{"ON", "strong", admin.StepCopying}, {"OFF", "merging", admin.StepCopying},
			{"ON", "strong", admin.StepDeleting},
		} {
			Want(t, n1.Client(), "OK", "STRONG", x.command, 1)
			awaitStep(w, x.step, all[0])
			w.Eventually(10*time.Second, "a snapshot", func() string {
				entries, err := SnapshotOf(t, all[1], string(ring.InDatabase(1, nil)))
				if err != nil {
					return err.Error()
				}
				if len(entries) != keys {
					t.Errorf("%v: the snapshot has %d keys of %d", x, len(entries), keys)
				}
				return ""
			})
			w.AwaitMode(1, x.mode, all...)
			keys--
			Want(t, c, 1, "DEL", fmt.Sprint("k", keys))
		}
	})
}

func TestAStrongCacheStaysWithinMaxmemory(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone(AsCache)
		leader := w.AwaitStrongLeader(0, 3, all...)
		w.Flood("spread", CacheLimit, all, all...)
		w.Full(CacheLimit, all...)
		for _, m := range all {
			if evicted := m.Status().Evicted; (evicted > 0) != (m == leader) {
				t.Errorf("%s has evicted %d keys, and %s is the leader", m.Name, evicted, leader.Name)
			}
		}
	})
}

// With five nodes, most slots have owners that hold no replica of database 0, and the other way round.
func TestANodeWithoutAReplicaReportsAStrongDatabase(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		names := []string{"n1", "n2", "n3", "n4", "n5"}
		var all []*Machine
		for _, name := range names {
			m := w.Machine(name, Standalone, Bootstrapping(names...))
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
			all = append(all, m)
		}
		for _, m := range all {
			m.Ready(20 * time.Second)
		}
		var replica, outsider *Machine
		leader := w.AwaitStrongLeader(0, 3, all...)
		w.AwaitStrongLeader(9, 3, all...)
		for _, m := range all {
			if role := m.Status().Strong[0].Role; role == strong.NoRole {
				outsider = m
			} else if m != leader {
				replica = m
			}
		}
		c := outsider.Client()
		Do(t, c, "MSET", "a", 1, "b", strings.Repeat("x", 10_000), "c", 3)
		Do(t, c, "EXPIRE", "c", 1000)
		Do(t, outsider.Client(Database(9)), "SET", "d", 4)
		for _, m := range all {
			first, ninth := InfoField(t, m.Client(), "keyspace", "db0"), InfoField(t, m.Client(), "keyspace", "db9")
			if !strings.HasPrefix(first, "keys=3,expires=1,") || !strings.HasPrefix(ninth, "keys=1,") {
				t.Errorf("INFO keyspace of %s has %s and %s", m.Name, first, ninth)
			}
		}
		time.Sleep(time.Second)
		shares, held := int64(0), int64(0)
		for _, m := range all {
			shares, held = shares+m.Status().Databases[0].Keys, held+m.Status().OwnKeys
		}
		if shares != 3 || held != 3*4 {
			t.Errorf("the shares add up to %d keys, and the replicas to %d", shares, held)
		}
		if got := Do(t, c, "RING", "OVERVIEW").(string); !strings.Contains(got, `"keys":4,"conflicts"`) {
			t.Errorf("the overview does not count 4 keys: %s", got)
		}
		if got := fmt.Sprint(Do(t, c, "TOPKEYS", "LARGEST", "COUNT", 1)); !strings.Contains(got, "[0 b string ") {
			t.Errorf("TOPKEYS returns %s", got)
		}
		if a, b := DigestOf(t, leader, 0), DigestOf(t, replica, 0); a != b || !strings.HasPrefix(a, "[3 ") {
			t.Errorf("the digests are %s and %s", a, b)
		}
		line := InfoField(t, leader.Client(), "strong", "strong_db0")
		if !strings.HasPrefix(line, "mode=strong,role=leader,leader="+leader.Name+",") ||
			!strings.Contains(line, ",voters_in_sync=3,failures_tolerated=1,") {
			t.Errorf("INFO strong has %s", line)
		}

		Do(t, replica.Client(), "CONFIG", "SET", "maxmemory", 5000)
		time.Sleep(time.Second)
		for i := range 20 {
			WantError(t, c, "OOM", "SET", i, "v")
			WantError(t, c, "OOM", "EVAL", "return redis.call('set', KEYS[1], 'v')", 1, i)
		}
		Want(t, c, 1, "DEL", "b") // its value stays in the Raft log, which does not count
		time.Sleep(time.Second)
		Want(t, c, "OK", "SET", "k", "v")
	})
}

func TestAStrongDatabaseUnderImport(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone()
		importer, other := all[1].Client(AsImporter), all[2].Client()
		Want(t, other, "OK", "IMPORT", "BEGIN", 0)
		Do(t, importer, "SET", "session", "s", "PX", 100)
		Do(t, importer, "SET", "forgotten", "f", "PXAT", 1000)
		Do(t, importer, "HSET", "hash", "f", "v", "lasting", "v")
		Do(t, importer, "HPEXPIRE", "hash", 100, "FIELDS", 1, "f")
		time.Sleep(3 * time.Second)

		for _, args := range [][]any{{"SET", "k", "v"}, {"MSET", "a", 1, "b", 2}, {"FLUSHDB"}, {"FLUSHALL"}} {
			WantError(t, other, "READONLY", args...)
		}
		Want(t, other, 0, "EXISTS", "session")
		Want(t, other, 1, "HLEN", "hash")
		Want(t, other, "[hash]", "KEYS", "*")
		if keys := Do(t, importer, "KEYS", "*").([]any); len(keys) != 3 {
			t.Errorf("the importer lists %v", keys)
		}
		Want(t, importer, "OK", "IMPORT", "SETTLE", 5000)
		Want(t, importer, 1, "PEXPIRE", "session", 60_000)
		Want(t, importer, "[1]", "HPERSIST", "hash", "FIELDS", 1, "f")

		Want(t, other, "OK", "IMPORT", "END")
		Want(t, other, "s", "GET", "session")
		Want(t, other, "v", "HGET", "hash", "f")
		time.Sleep(3 * time.Second)
		if n := InfoField(t, w.AwaitStrongLeader(0, 3, all...).Client(), "stats", "expired_keys"); n != "1" {
			t.Errorf("the leader counts %s expired keys", n)
		}
	})
}

// Listing more keys than fit into a tick is a long run that has no script.
func TestAStrongDatabaseListsManyKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const keys = 100_000
		n1 := w.Machine("n1", Standalone)
		n1.Up()
		w.AwaitStrongLeader(0, 1, n1)
		c := n1.Client()
		Do(t, c, "EVAL", "for i = 1, ARGV[1] do redis.call('set', 'k' .. i, 'v') end return 1", 0, keys)
		if n := len(Do(t, c, "KEYS", "*").([]any)); n != keys {
			t.Errorf("KEYS lists %d of %d keys", n, keys)
		}
		Want(t, c, []any{}, "KEYS", "none*")
	})
}
