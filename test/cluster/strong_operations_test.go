package cluster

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
)

// awaitStrongLeader waits until a strong database has settled on as many voters as it should, and returns its leader.
func (w *world) awaitStrongLeader(db, voters int, all ...*machine) (leader *machine) {
	w.t.Helper()
	w.eventually(30*time.Second, fmt.Sprint("database ", db, " has settled"), func() string {
		for _, m := range all {
			for _, d := range m.status().Strong {
				if d.DB == db && d.Mode == ring.Strong && d.Serving && d.Settled && d.InSync == voters {
					leader = m
					return ""
				}
			}
		}
		return "no node leads it"
	})
	return leader
}

// threeStandalone bootstraps a standalone cluster, and waits for all its databases.
func (w *world) threeStandalone(changes ...change) []*machine {
	w.t.Helper()
	n1, n2, n3 := w.three(append(changes, standalone)...)
	for db := range ring.Databases {
		w.awaitStrongLeader(db, 3, n1, n2, n3)
	}
	return []*machine{n1, n2, n3}
}

// The accounts are in different slots, and the snapshot is that of partition 0, the home of database 0.
func TestASnapshotHasAStrongDatabaseAtOneMoment(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := w.threeStandalone()
		const accounts = 6
		account := func(i int) string { return fmt.Sprint("account", i%accounts) }
		var load sync.WaitGroup
		end := time.Now().Add(time.Second)
		for _, c := range clients(all...) {
			load.Go(func() {
				for i := 0; time.Now().Before(end); i++ {
					if _, err := c.TxPipelined(background, func(p redis.Pipeliner) error {
						p.DecrBy(background, account(i), 7)
						p.IncrBy(background, account(i+1), 7)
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
			do(t, all[i%3].client(), "SET", "last", i)
			entries, err := snapshotOf(t, all[(i+1)%3], "")
			if err != nil {
				t.Fatal(err)
			}
			total := int64(0)
			for a := range accounts {
				if e, ok := entries[account(a)]; ok {
					total += savedNumber(t, e)
				}
			}
			if last := savedNumber(t, entries["last"]); total != 0 || last != int64(i) {
				t.Errorf("snapshot %d has the total %d and write %d", i, total, last)
			}
		}
		load.Wait()

		all[1].kill()
		all[2].kill()
		time.Sleep(3 * time.Second)
		if _, err := snapshotOf(t, all[0], ""); err == nil || !strings.Contains(err.Error(), "strong database 0") {
			t.Errorf("without a majority: %v", err)
		}
		if entries, err := snapshotOf(t, all[0], "", "PARTIAL"); len(entries) != accounts+1 {
			t.Errorf("a partial snapshot has %d keys (%v)", len(entries), err)
		}
	})
}

func TestASnapshotHasAllKeysDuringASwitch(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		all, c := w.ownersOf(1, n1), n1.client(usingDB(1))
		keys := fillDatabase(t, c)
		for _, x := range []struct {
			command, mode string
			step          admin.SwitchStep
		}{
			{"ON", "strong", admin.StepCopying}, {"OFF", "merging", admin.StepCopying},
			{"ON", "strong", admin.StepDeleting},
		} {
			want(t, n1.client(), "OK", "STRONG", x.command, 1)
			w.awaitStep(x.step, all[0])
			w.eventually(10*time.Second, "a snapshot", func() string {
				entries, err := snapshotOf(t, all[1], string(ring.InDatabase(1, nil)))
				if err != nil {
					return err.Error()
				}
				if len(entries) != keys {
					t.Errorf("%v: the snapshot has %d keys of %d", x, len(entries), keys)
				}
				return ""
			})
			w.awaitMode(1, x.mode, all...)
			keys--
			want(t, c, 1, "DEL", fmt.Sprint("k", keys))
		}
	})
}

func TestAStrongCacheStaysWithinMaxmemory(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := w.threeStandalone(asCache)
		leader := w.awaitStrongLeader(0, 3, all...)
		w.flood("spread", cacheLimit, all, all...)
		w.full(cacheLimit, all...)
		for _, m := range all {
			if evicted := m.status().Evicted; (evicted > 0) != (m == leader) {
				t.Errorf("%s has evicted %d keys, and %s is the leader", m.name, evicted, leader.name)
			}
		}
	})
}

// With five nodes, most slots have owners that hold no replica of database 0, and the other way round.
func TestANodeWithoutAReplicaReportsAStrongDatabase(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		names := []string{"n1", "n2", "n3", "n4", "n5"}
		var all []*machine
		for _, name := range names {
			m := w.machine(name, standalone, bootstrapping(names...))
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
			all = append(all, m)
		}
		for _, m := range all {
			m.ready(20 * time.Second)
		}
		var replica, outsider *machine
		leader := w.awaitStrongLeader(0, 3, all...)
		w.awaitStrongLeader(9, 3, all...)
		for _, m := range all {
			if role := m.status().Strong[0].Role; role == strong.NoRole {
				outsider = m
			} else if m != leader {
				replica = m
			}
		}
		c := outsider.client()
		do(t, c, "MSET", "a", 1, "b", strings.Repeat("x", 10_000), "c", 3)
		do(t, c, "EXPIRE", "c", 1000)
		do(t, outsider.client(usingDB(9)), "SET", "d", 4)
		for _, m := range all {
			first, ninth := infoField(t, m.client(), "keyspace", "db0"), infoField(t, m.client(), "keyspace", "db9")
			if !strings.HasPrefix(first, "keys=3,expires=1,") || !strings.HasPrefix(ninth, "keys=1,") {
				t.Errorf("INFO keyspace of %s has %s and %s", m.name, first, ninth)
			}
		}
		time.Sleep(time.Second)
		shares, held := int64(0), int64(0)
		for _, m := range all {
			shares, held = shares+m.status().Databases[0].Keys, held+m.status().OwnKeys
		}
		if shares != 3 || held != 3*4 {
			t.Errorf("the shares add up to %d keys, and the replicas to %d", shares, held)
		}
		if got := do(t, c, "RING", "OVERVIEW").(string); !strings.Contains(got, `"keys":4,"conflicts"`) {
			t.Errorf("the overview does not count 4 keys: %s", got)
		}
		if got := fmt.Sprint(do(t, c, "TOPKEYS", "LARGEST", "COUNT", 1)); !strings.Contains(got, "[0 b string ") {
			t.Errorf("TOPKEYS returns %s", got)
		}
		if a, b := digestOf(t, leader, 0), digestOf(t, replica, 0); a != b || !strings.HasPrefix(a, "[3 ") {
			t.Errorf("the digests are %s and %s", a, b)
		}
		line := infoField(t, leader.client(), "strong", "strong_db0")
		if !strings.HasPrefix(line, "mode=strong,role=leader,leader="+leader.name+",") ||
			!strings.Contains(line, ",voters_in_sync=3,failures_tolerated=1,") {
			t.Errorf("INFO strong has %s", line)
		}

		do(t, replica.client(), "CONFIG", "SET", "maxmemory", 5000)
		time.Sleep(time.Second)
		for i := range 20 {
			wantError(t, c, "OOM", "SET", i, "v")
			wantError(t, c, "OOM", "EVAL", "return redis.call('set', KEYS[1], 'v')", 1, i)
		}
		want(t, c, 1, "DEL", "b") // its value stays in the Raft log, which does not count
		time.Sleep(time.Second)
		want(t, c, "OK", "SET", "k", "v")
	})
}

// digestOf returns the keys and the hash of a node's replica of a strong database.
func digestOf(t *testing.T, m *machine, db int) string {
	for _, row := range do(t, m.client(), "CLUSTER", "DIGEST").([]any) {
		if row := row.([]any); row[0] == int64(m.status().Partitions+db) {
			return fmt.Sprint(row[1:])
		}
	}
	return "missing"
}

func TestAStrongDatabaseUnderImport(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := w.threeStandalone()
		importer, other := all[1].client(asImporter), all[2].client()
		want(t, other, "OK", "IMPORT", "BEGIN", 0)
		do(t, importer, "SET", "session", "s", "PX", 100)
		do(t, importer, "SET", "forgotten", "f", "PXAT", 1000)
		do(t, importer, "HSET", "hash", "f", "v", "lasting", "v")
		do(t, importer, "HPEXPIRE", "hash", 100, "FIELDS", 1, "f")
		time.Sleep(3 * time.Second)

		for _, args := range [][]any{{"SET", "k", "v"}, {"MSET", "a", 1, "b", 2}, {"FLUSHDB"}, {"FLUSHALL"}} {
			wantError(t, other, "READONLY", args...)
		}
		want(t, other, 0, "EXISTS", "session")
		want(t, other, 1, "HLEN", "hash")
		want(t, other, "[hash]", "KEYS", "*")
		if keys := do(t, importer, "KEYS", "*").([]any); len(keys) != 3 {
			t.Errorf("the importer lists %v", keys)
		}
		want(t, importer, "OK", "IMPORT", "SETTLE", 5000)
		want(t, importer, 1, "PEXPIRE", "session", 60_000)
		want(t, importer, "[1]", "HPERSIST", "hash", "FIELDS", 1, "f")

		want(t, other, "OK", "IMPORT", "END")
		want(t, other, "s", "GET", "session")
		want(t, other, "v", "HGET", "hash", "f")
		time.Sleep(3 * time.Second)
		if n := infoField(t, w.awaitStrongLeader(0, 3, all...).client(), "stats", "expired_keys"); n != "1" {
			t.Errorf("the leader counts %s expired keys", n)
		}
	})
}

// Listing more keys than fit into a tick is a long run that has no script.
func TestAStrongDatabaseListsManyKeys(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const keys = 100_000
		n1 := w.machine("n1", standalone)
		n1.up()
		w.awaitStrongLeader(0, 1, n1)
		c := n1.client()
		do(t, c, "EVAL", "for i = 1, ARGV[1] do redis.call('set', 'k' .. i, 'v') end return 1", 0, keys)
		if n := len(do(t, c, "KEYS", "*").([]any)); n != keys {
			t.Errorf("KEYS lists %d of %d keys", n, keys)
		}
		want(t, c, []any{}, "KEYS", "none*")
	})
}
