package cluster

import (
	"context"
	"fmt"
	mrand "math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

func usingDB(db int) func(*redis.Options) { return func(o *redis.Options) { o.DB = db } }

func asImporter(o *redis.Options) {
	o.OnConnect = func(ctx context.Context, c *redis.Conn) error {
		return c.Do(ctx, "CLIENT", "IMPORT-SOURCE", "ON").Err()
	}
}

func TestExpiredKeysWaitForTheImporter(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		want(t, n1.client(), "OK", "IMPORT", "BEGIN", 0, 2)
		want(t, n3.client(), "[0 2]", "IMPORT", "STATUS")
		if got := infoField(t, n2.client(), "ring", "importing_databases"); got != "2" {
			t.Errorf("INFO shows %s databases under import", got)
		}
		if got := do(t, n2.client(), "RING", "STATUS").(string); !strings.Contains(got, "2 is being imported") {
			t.Errorf("RING STATUS does not show the import:\n%s", got)
		}
		importer, other := n2.client(asImporter), n3.client()
		do(t, importer, "SET", "session", "s", "PX", 100)
		do(t, importer, "SET", "forgotten", "f", "PXAT", 1000)
		do(t, importer, "HSET", "hash", "f", "v", "lasting", "v")
		do(t, importer, "HPEXPIRE", "hash", 100, "FIELDS", 1, "f")
		do(t, importer, "RPUSH", "list", "a")
		do(t, importer, "PEXPIRE", "list", 100)
		do(t, n1.client(usingDB(1)), "SET", "elsewhere", "e", "PX", 100)
		time.Sleep(20 * time.Second)
		powerCut(100, n1, n2, n3)
		w.restartAll()
		importer = n2.client(asImporter)
		time.Sleep(20 * time.Second)

		want(t, other, "[hash]", "KEYS", "*")
		want(t, other, 1, "HLEN", "hash")
		want(t, other, 0, "EXISTS", "session", "list")
		want(t, importer, 0, "PTTL", "session")
		if keys := do(t, importer, "KEYS", "*").([]any); len(keys) != 4 {
			t.Errorf("the importer lists %v", keys)
		}
		w.awaitRows(4, n1, n2, n3) // without that of database 1
		want(t, importer, 1, "PEXPIRE", "session", 60_000)
		want(t, importer, "[1]", "HPERSIST", "hash", "FIELDS", 1, "f")
		want(t, importer, 2, "RPUSH", "list", "b")
		want(t, importer, 1, "PERSIST", "list")

		want(t, n1.client(), "OK", "IMPORT", "END")
		want(t, other, "[]", "IMPORT", "STATUS")
		want(t, other, "s", "GET", "session")
		want(t, other, "v", "HGET", "hash", "f")
		want(t, other, 3, "RPUSH", "list", "c")
		want(t, importer, 0, "EXISTS", "forgotten")
		w.awaitRows(3, n1, n2, n3)
	})
}

func (w *world) awaitRows(rows int64, machines ...*machine) {
	w.t.Helper()
	w.eventually(30*time.Second, fmt.Sprint("each node has ", rows, " rows"), func() string {
		for _, m := range machines {
			if n := m.status().Rows; n != rows {
				return fmt.Sprint(m.name, " has ", n)
			}
		}
		return ""
	})
}

func TestOnlyTheImporterWrites(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(limited("allkeys-lru"))
		c, outside, importer := n1.client(), n1.client(usingDB(1)), n2.client(asImporter)
		do(t, c, "SET", "k", "v")
		do(t, outside, "SET", "mine", "m")
		do(t, c, "IMPORT", "BEGIN", 0)
		for _, args := range [][]any{
			{"SET", "k", "w"}, {"DEL", "absent"}, {"MSET", "a", 1, "b", 2}, {"MSETNX", "a", 1, "b", 2},
			{"RENAME", "k", "j"}, {"COPY", "k", "j"}, {"MOVE", "k", 1}, {"BLPOP", "list", 0}, {"FLUSHDB"}, {"FLUSHALL"},
			{"SUNIONSTORE", "k", "a", "b"}, {"EVAL", "return redis.call('del', KEYS[1])", 1, "k"},
		} {
			wantError(t, c, "READONLY", args...)
		}
		for _, args := range [][]any{{"MOVE", "mine", 0}, {"COPY", "mine", "j", "DB", 0}, {"FLUSHALL"}} {
			wantError(t, outside, "READONLY", args...)
		}
		want(t, outside, "[mine]", "KEYS", "*")
		want(t, c, "v", "EVAL", "return redis.call('get', KEYS[1])", 1, "k")
		want(t, c.Conn(), "OK", "WATCH", "k")
		for _, p := range []redis.Pipeliner{c.Pipeline(), c.TxPipeline()} {
			write, read := p.Append(background, "k", "x"), p.Get(background, "k")
			_, _ = p.Exec(background)
			if !redis.HasErrorPrefix(write.Err(), "READONLY") || read.Val() != "v" {
				t.Errorf("a write and a read in one batch: %v, %v", write, read)
			}
		}
		want(t, outside, "OK", "FLUSHDB")

		do(t, importer, "SET", "expired", "v", "PXAT", 1000)
		want(t, importer, "OK", "FLUSHDB")
		want(t, importer, 0, "EXISTS", "k", "expired")

		stored := 0 // nothing is evicted, so the importer runs out of memory
		for ; importer.Set(background, fmt.Sprint("key", stored), strings.Repeat("x", 9000), 0).Err() == nil; stored++ {
			time.Sleep(100 * time.Millisecond)
			if stored > 200 {
				t.Fatal("maxmemory does not stop the importer")
			}
		}
		wantError(t, importer, "OOM", "SET", "more", "v")
		want(t, c, stored, "DBSIZE")
		do(t, c, "IMPORT", "END", 0)
		w.below(n1, n2, n3)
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
			all = append(all, fmt.Sprint(key, " ", do(t, c, read[0], key), " ", offset(do(t, c, "PEXPIRETIME", key))))
			if read[1] == "h" {
				for _, at := range do(t, c, "HPEXPIRETIME", key, "FIELDS", 2, "n", 1).([]any) {
					all = append(all, fmt.Sprint(offset(at)))
				}
			}
		}
	}
	return all
}

// An importer that is an hour late gets what a client gets that runs the same commands an hour before their deadlines.
func TestALateImporterGetsTheResultsOfTheSource(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		do(t, n1.client(), "IMPORT", "BEGIN", 0, 2)
		sides := []struct {
			c    *redis.Client
			base int64
		}{
			{n1.client(usingDB(1)), time.Now().Add(time.Hour).UnixMilli()},
			{n2.client(asImporter), time.Now().Add(-time.Hour).UnixMilli()},
			{n2.client(asImporter, usingDB(2)), time.Now().Add(-time.Hour).UnixMilli()},
		}
		for round := range uint64(150) {
			var first []string
			for i, side := range sides {
				r, p := mrand.New(mrand.NewPCG(1, round)), side.c.Pipeline()
				if round%2 == 0 {
					p = side.c.TxPipeline()
				}
				for range 6 {
					p.Do(background, lateCommand(r, side.base)...)
				}
				cmds, _ := p.Exec(background)
				if key := []string{"s0", "h0", "l0", "z0", "x0"}[round%5]; round%3 == 0 {
					if dump := do(t, side.c, "DUMP", key); dump != nil {
						do(t, side.c, "RESTORE", key, side.base+7, dump, "REPLACE", "ABSTTL")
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n1.client(), "IMPORT", "BEGIN", 0)
		want(t, n1.client(), "OK", "IMPORT", "SETTLE", 1000)
		p := n3.client(asImporter).Pipeline()
		do(t, n3.client(asImporter), "PING")
		w.net.CutBoth(ipOf("n3"), ipOf("n1"))
		w.net.CutBoth(ipOf("n3"), ipOf("n2"))
		var keys []any
		for i := range 30 {
			keys = append(keys, fmt.Sprint("k", i))
			p.Set(background, fmt.Sprint("k", i), 1, 0)
		}
		_, _ = p.Exec(background)
		n3.kill()
		w.net.HealAll()
		exists := append([]any{"EXISTS"}, keys...)
		want(t, n1.client(), 0, exists...)
		wantError(t, n1.client(), "TIMEOUT earlier writes may still appear: n3 cannot", "IMPORT", "SETTLE", 500)
		wantError(t, n1.client(), "TIMEOUT the import mode is set, but n3", "IMPORT", "BEGIN", 1)

		n3.up()
		want(t, n2.client(), "OK", "IMPORT", "SETTLE", 9000)
		own := n3.status().OwnKeys
		if own == 0 || n1.status().OwnKeys != own || n2.status().OwnKeys != own {
			t.Fatalf("the owners have %d, %d and %d keys", n1.status().OwnKeys, n2.status().OwnKeys, own)
		}
		want(t, n3.client(), "[0 1]", "IMPORT", "STATUS")
	})
}

func TestSettleWaitsForOtherImportersAndClosesNamesakes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		named := func(name string) func(*redis.Options) { return func(o *redis.Options) { o.ClientName = name } }
		old := n2.client(asImporter, named("shard")).Conn()
		do(t, old, "MULTI")
		do(t, old, "INCR", "k")
		wantError(t, n1.client(named("other")), "TIMEOUT earlier writes may still appear: n2 has an importer",
			"IMPORT", "SETTLE", 200)
		want(t, n1.client(asImporter, named("shard")), "OK", "IMPORT", "SETTLE", 1000)
		if err := old.Do(background, "EXEC").Err(); err == nil {
			t.Fatal("the replaced connection ran its transaction")
		}
		want(t, n1.client(), 0, "EXISTS", "k")
	})
}

func TestImportCommandsRefuseBadInput(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(atLevel2)
		c := n1.client()
		wantError(t, c, "ERR an import needs feature level 3", "IMPORT", "BEGIN", 0)
		wantError(t, c, "ERR DB index is out of range", "IMPORT", "BEGIN", 16)
		wantError(t, c, "ERR the timeout must be", "IMPORT", "SETTLE", 0)
		wantError(t, c, "ERR syntax error", "CLIENT", "IMPORT-SOURCE", "maybe")
		want(t, c, "OK", "IMPORT", "END")
	})
}
