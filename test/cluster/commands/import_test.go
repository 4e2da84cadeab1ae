package commands

import (
	"fmt"
	mrand "math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

func TestExpiredKeysWaitForTheImporter(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Want(t, n1.Client(), "OK", "IMPORT", "BEGIN", 0, 2)
		Want(t, n3.Client(), "[0 2]", "IMPORT", "STATUS")
		if got := InfoField(t, n2.Client(), "ring", "importing_databases"); got != "2" {
			t.Errorf("INFO shows %s databases under import", got)
		}
		if got := Do(t, n2.Client(), "RING", "STATUS").(string); !strings.Contains(got, "2 is being imported") {
			t.Errorf("RING STATUS does not show the import:\n%s", got)
		}
		importer, other := n2.Client(AsImporter), n3.Client()
		Do(t, importer, "SET", "session", "s", "PX", 100)
		Do(t, importer, "SET", "forgotten", "f", "PXAT", 1000)
		Do(t, importer, "HSET", "hash", "f", "v", "lasting", "v")
		Do(t, importer, "HPEXPIRE", "hash", 100, "FIELDS", 1, "f")
		Do(t, importer, "RPUSH", "list", "a")
		Do(t, importer, "PEXPIRE", "list", 100)
		Do(t, n1.Client(Database(1)), "SET", "elsewhere", "e", "PX", 100)
		time.Sleep(20 * time.Second)
		PowerCut(100, n1, n2, n3)
		w.RestartAll()
		importer = n2.Client(AsImporter)
		time.Sleep(20 * time.Second)

		Want(t, other, "[hash]", "KEYS", "*")
		Want(t, other, 1, "HLEN", "hash")
		Want(t, other, 0, "EXISTS", "session", "list")
		Want(t, importer, 0, "PTTL", "session")
		if keys := Do(t, importer, "KEYS", "*").([]any); len(keys) != 4 {
			t.Errorf("the importer lists %v", keys)
		}
		w.AwaitRows(4, n1, n2, n3) // without that of database 1
		Want(t, importer, 1, "PEXPIRE", "session", 60_000)
		Want(t, importer, "[1]", "HPERSIST", "hash", "FIELDS", 1, "f")
		Want(t, importer, 2, "RPUSH", "list", "b")
		Want(t, importer, 1, "PERSIST", "list")

		Want(t, n1.Client(), "OK", "IMPORT", "END")
		Want(t, other, "[]", "IMPORT", "STATUS")
		Want(t, other, "s", "GET", "session")
		Want(t, other, "v", "HGET", "hash", "f")
		Want(t, other, 3, "RPUSH", "list", "c")
		Want(t, importer, 0, "EXISTS", "forgotten")
		w.AwaitRows(3, n1, n2, n3)
	})
}

func TestOnlyTheImporterWrites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Limited("allkeys-lru"))
		c, outside, importer := n1.Client(), n1.Client(Database(1)), n2.Client(AsImporter)
		Do(t, c, "SET", "k", "v")
		Do(t, outside, "SET", "mine", "m")
		Do(t, c, "IMPORT", "BEGIN", 0)
		for _, args := range [][]any{
			{"SET", "k", "w"}, {"DEL", "absent"}, {"MSET", "a", 1, "b", 2}, {"MSETNX", "a", 1, "b", 2},
			{"RENAME", "k", "j"}, {"COPY", "k", "j"}, {"MOVE", "k", 1}, {"BLPOP", "list", 0}, {"FLUSHDB"}, {"FLUSHALL"},
			{"SUNIONSTORE", "k", "a", "b"}, {"EVAL", "return redis.call('del', KEYS[1])", 1, "k"},
		} {
			WantError(t, c, "READONLY", args...)
		}
		for _, args := range [][]any{{"MOVE", "mine", 0}, {"COPY", "mine", "j", "DB", 0}, {"FLUSHALL"}} {
			WantError(t, outside, "READONLY", args...)
		}
		Want(t, outside, "[mine]", "KEYS", "*")
		Want(t, c, "v", "EVAL", "return redis.call('get', KEYS[1])", 1, "k")
		Want(t, c.Conn(), "OK", "WATCH", "k")
		for _, p := range []redis.Pipeliner{c.Pipeline(), c.TxPipeline()} {
			write, read := p.Append(Background, "k", "x"), p.Get(Background, "k")
			_, _ = p.Exec(Background)
			if !redis.HasErrorPrefix(write.Err(), "READONLY") || read.Val() != "v" {
				t.Errorf("a write and a read in one batch: %v, %v", write, read)
			}
		}
		Want(t, outside, "OK", "FLUSHDB")

		Do(t, importer, "SET", "expired", "v", "PXAT", 1000)
		Want(t, importer, "OK", "FLUSHDB")
		Want(t, importer, 0, "EXISTS", "k", "expired")

		stored := 0 // nothing is evicted, so the importer runs out of memory
		for ; importer.Set(Background, fmt.Sprint("key", stored), strings.Repeat("x", 9000), 0).Err() == nil; stored++ {
			time.Sleep(100 * time.Millisecond)
			if stored > 200 {
				t.Fatal("maxmemory does not stop the importer")
			}
		}
		WantError(t, importer, "OOM", "SET", "more", "v")
		Want(t, c, stored, "DBSIZE")
		Do(t, c, "IMPORT", "END", 0)
		w.Below(n1, n2, n3)
	})
}

func TestAScriptCannotFlushADatabaseUnderImport(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client(Database(1))
		Do(t, c, "SET", "k", "v")
		Do(t, c, "IMPORT", "BEGIN", 1)
		WantError(t, c, "READONLY", "EVAL", "return redis.call('flushdb')", 0)
		Want(t, c, "v", "GET", "k")
	})
}

// lateCommand returns a random write on few keys. Its deadlines are offsets from base.
func lateCommand(r *mrand.Rand, base int64) []any {
	pick := func(prefix string) string { return fmt.Sprint(prefix, r.IntN(2)) }
	at, kind := base+r.Int64N(1000), []string{"s", "h", "l", "z", "x"}[r.IntN(5)]
	many := func(args ...any) []any { // enough for the large form
		for i := range 1 + 300*(r.IntN(6)/5) {
			args = append(args, i+r.IntN(3), fmt.Sprint("f", i+r.IntN(3)))
		}
		return args
	}
	all := [][]any{
		{"SET", pick("s"), 1, "PXAT", at}, {"SET", pick("s"), 2, "KEEPTTL"}, {"INCR", pick("s")}, {"INCR", pick("s")},
		{"APPEND", pick("s"), 0}, {"GETEX", pick("s"), "PXAT", at}, {"SETNX", pick("s"), 3},
		many("HSET", pick("h")), {"HINCRBY", pick("h"), "n", 1}, {"HDEL", pick("h"), "n", 0, 1, 2},
		{"HPEXPIREAT", pick("h"), at, "FIELDS", 2, "n", 1}, {"HPERSIST", pick("h"), "FIELDS", 1, "n"},
		many("RPUSH", pick("l")), {"LPOP", pick("l"), 3}, many("ZADD", pick("z")), {"ZPOPMIN", pick("z")},
		{"ZUNIONSTORE", pick("z"), 2, "z0", "z1"}, {"XADD", pick("x"), "1-*", "f", "v"},
		{"PEXPIREAT", pick(kind), at}, {"PEXPIREAT", pick(kind), at}, {"PEXPIREAT", pick(kind), at, "GT"},
		{"PERSIST", pick(kind)}, {"DEL", pick(kind)}, {"COPY", kind + "0", kind + "1", "REPLACE"},
		{"RENAME", kind + "1", kind + "0"},
	}
	return all[r.IntN(len(all))]
}

// contents describes the keys of lateCommand, with their deadlines as offsets from base.
func contents(t *testing.T, c *redis.Client, base int64) (all []string) {
	offset := func(at any) any { return max(-2, at.(int64)) - base*min(1, max(0, at.(int64))) }
	for _, read := range [][]any{{"GET", "s"}, {"HLEN", "h"}, {"LLEN", "l"}, {"ZCARD", "z"}, {"XLEN", "x"}} {
		for i := range 2 {
			key := fmt.Sprint(read[1], i)
			all = append(all, fmt.Sprint(key, " ", Do(t, c, read[0], key), " ", offset(Do(t, c, "PEXPIRETIME", key))))
			if read[1] == "h" {
				for _, at := range Do(t, c, "HPEXPIRETIME", key, "FIELDS", 2, "n", 1).([]any) {
					all = append(all, fmt.Sprint(offset(at)))
				}
			}
		}
	}
	return all
}

// An importer that is an hour late gets what a client gets that runs the same commands an hour before their deadlines.
func TestALateImporterGetsTheResultsOfTheSource(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		Do(t, n1.Client(), "IMPORT", "BEGIN", 0, 2)
		sides := []struct {
			c    *redis.Client
			base int64
		}{
			{n1.Client(Database(1)), time.Now().Add(time.Hour).UnixMilli()},
			{n2.Client(AsImporter), time.Now().Add(-time.Hour).UnixMilli()},
			{n2.Client(AsImporter, Database(2)), time.Now().Add(-time.Hour).UnixMilli()},
		}
		for round := range uint64(150) {
			var first []string
			for i, side := range sides {
				r, p := mrand.New(mrand.NewPCG(1, round)), side.c.Pipeline()
				if round%2 == 0 {
					p = side.c.TxPipeline()
				}
				for range 6 {
					p.Do(Background, lateCommand(r, side.base)...)
				}
				cmds, _ := p.Exec(Background)
				if key := []string{"s0", "h0", "l0", "z0", "x0"}[round%5]; round%3 == 0 {
					if dump := Do(t, side.c, "DUMP", key); dump != nil {
						Do(t, side.c, "RESTORE", key, side.base+7, dump, "REPLACE", "ABSTTL")
					}
				}
				got := contents(t, side.c, side.base)
				for _, cmd := range cmds {
					got = append(got, fmt.Sprint(cmd.Name(), cmd.(*redis.Cmd).Val(), cmd.Err()))
				}
				if i == 0 {
					first = got
				} else if !slices.Equal(got, first) {
					t.Fatalf("round %d: importer %d has\n%q, and the source\n%q", round, i, got, first)
				}
			}
			time.Sleep(50 * time.Millisecond)
		}
	})
}

// A write that only its dead coordinator has may appear later.
func TestSettleWaitsForAWriteOnADeadCoordinator(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "IMPORT", "BEGIN", 0)
		Want(t, n1.Client(), "OK", "IMPORT", "SETTLE", 1000)
		p := n3.Client(AsImporter).Pipeline()
		Do(t, n3.Client(AsImporter), "PING")
		w.Net.CutBoth(IPOf("n3"), IPOf("n1"))
		w.Net.CutBoth(IPOf("n3"), IPOf("n2"))
		var keys []any
		for i := range 30 {
			keys = append(keys, fmt.Sprint("k", i))
			p.Set(Background, fmt.Sprint("k", i), 1, 0)
		}
		_, _ = p.Exec(Background)
		n3.Kill()
		w.Net.HealAll()
		exists := append([]any{"EXISTS"}, keys...)
		Want(t, n1.Client(), 0, exists...)
		WantError(t, n1.Client(), "TIMEOUT earlier writes may still appear: n3 cannot", "IMPORT", "SETTLE", 500)
		WantError(t, n1.Client(), "TIMEOUT the import mode is set, but n3", "IMPORT", "BEGIN", 1)

		n3.Up()
		Want(t, n2.Client(), "OK", "IMPORT", "SETTLE", 9000)
		own := n3.Status().OwnKeys
		if own == 0 || n1.Status().OwnKeys != own || n2.Status().OwnKeys != own {
			t.Fatalf("the owners have %d, %d and %d keys", n1.Status().OwnKeys, n2.Status().OwnKeys, own)
		}
		Want(t, n3.Client(), "[0 1]", "IMPORT", "STATUS")
	})
}

func TestSettleWaitsForOtherImportersAndClosesNamesakes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		named := func(name string) func(*redis.Options) { return func(o *redis.Options) { o.ClientName = name } }
		old := n2.Client(AsImporter, named("shard")).Conn()
		Do(t, old, "MULTI")
		Do(t, old, "INCR", "k")
		WantError(t, n1.Client(named("other")), "TIMEOUT earlier writes may still appear: n2 has an importer",
			"IMPORT", "SETTLE", 200)
		Want(t, n1.Client(AsImporter, named("shard")), "OK", "IMPORT", "SETTLE", 1000)
		if err := old.Do(Background, "EXEC").Err(); err == nil {
			t.Fatal("the replaced connection ran its transaction")
		}
		Want(t, n1.Client(), 0, "EXISTS", "k")
	})
}

func TestANamedImportWritesOnlyToItsOwnDatabases(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		old, later, other := n1.Client().Conn(), n2.Client().Conn(), n3.Client()
		Want(t, old, "OK", "CLIENT", "IMPORT-SOURCE", "ON", "old")
		Want(t, later, "OK", "CLIENT", "IMPORT-SOURCE", "ON", "later")
		const ended, mark = "ERR IMPORT END or another import has taken", "shoal-import:abcdefghij-0:{1}"
		Want(t, old, "OK", "IMPORT", "BEGIN", 0)
		Want(t, old, "OK", "MSET", "k", "old", mark, 1)
		WantError(t, later, "ERR another import is using database 0", "IMPORT", "BEGIN", 0)
		WantError(t, later, ended, "SET", "k", "early")

		Do(t, old, "MULTI")
		Do(t, old, "SET", "k", "queued")
		Want(t, other, "OK", "IMPORT", "END")
		WantError(t, old, "EXECABORT", "EXEC")
		refusesWrites := func() {
			WantError(t, old, ended, "FLUSHDB")
			WantError(t, old, ended, "DEL", mark, "k")
			WantError(t, old, ended, "EVAL", "return redis.call('del', KEYS[1])", 1, "k")
			Want(t, old, "old", "GET", "k")
		}
		refusesWrites()
		Want(t, old, 1, "DEL", mark)

		Want(t, other, "OK", "IMPORT", "BEGIN", 0)
		refusesWrites()
		Want(t, old, "OK", "IMPORT", "BEGIN", 0, "TAKEOVER")
		Want(t, old, "OK", "SET", mark, 2)
		Want(t, later, "OK", "IMPORT", "BEGIN", 0, "TAKEOVER")
		refusesWrites()
		WantError(t, old, ended, "DEL", mark)
		Want(t, old, "OK", "IMPORT", "END")
		Want(t, old, "[0]", "IMPORT", "STATUS")
		Want(t, old, "[]", "IMPORT", "STATUS", "OWN")
		Want(t, later, "[0]", "IMPORT", "STATUS", "OWN")
		Want(t, later, "OK", "SET", "k", "later")
		Want(t, later, "OK", "IMPORT", "END")
		Want(t, other, "OK", "SET", "k", "other")
	})
}

func TestImportCommandsRefuseBadInput(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(AtLevel2)
		c := n1.Client()
		WantError(t, c, "ERR an import needs feature level 3", "IMPORT", "BEGIN", 0)
		WantError(t, c, "ERR DB index is out of range", "IMPORT", "BEGIN", 16)
		WantError(t, c, "ERR the timeout must be", "IMPORT", "SETTLE", 0)
		WantError(t, c, "ERR syntax error", "CLIENT", "IMPORT-SOURCE", "maybe")
		WantError(t, c, "ERR syntax error", "CLIENT", "IMPORT-SOURCE", "OFF", "name")
		WantError(t, c, "ERR syntax error", "IMPORT", "STATUS", "all")
		Want(t, c, "OK", "IMPORT", "END")
	})
}
