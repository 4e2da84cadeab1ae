package migration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	savedExpiry  = 4102444800000 // Unix ms, far in the future
	savedLibrary = "#!lua name=saved\nredis.register_function('seven', function() return 7 end)"
	savedOtherDB = 5
)

// savedData is data that does not change, with the reads that show all of it.
type savedData struct {
	reads   [][]any
	replies []any
}

// pipelined runs commands in pipelines, and returns their replies.
func pipelined(t testing.TB, c *redis.Client, commands [][]any) (replies []any) {
	t.Helper()
	for len(commands) > 0 {
		pipeline, n := c.Pipeline(), min(len(commands), 200)
		for _, args := range commands[:n] {
			pipeline.Do(t.Context(), args...)
		}
		done, _ := pipeline.Exec(t.Context()) // each command has its error
		for _, command := range done {
			if err := command.Err(); err != nil && err != redis.Nil {
				t.Fatalf("%.60v: %v", command.Args(), err)
			}
			replies = append(replies, command.(*redis.Cmd).Val())
		}
		commands = commands[n:]
	}
	return replies
}

// writeSavedData writes a key of each type, siblings, a function, and incompressible strings of some megabytes in all.
func writeSavedData(t testing.TB, s *instance, megabytes int) savedData {
	writes := [][]any{
		{"VSET", "conflict", "", "old"}, {"VSET", "conflict", "", "new", "PXAT", savedExpiry},
		{"INCRBY", "counter", 42}, {"RPUSH", "list", "a", "b", "a"}, {"PEXPIREAT", "list", savedExpiry},
		{"SADD", "set", "a"}, {"ZADD", "zset", 1.5, "a", "-inf", "b"}, {"HSET", "hash", "a", 1, "b", 2},
		{"XADD", "stream", "1-1", "f", "v"}, {"XADD", "stream", "2-1", "f", "w"},
		{"XGROUP", "CREATE", "stream", "g", 0},
		{"XREADGROUP", "GROUP", "g", "c", "COUNT", 1, "STREAMS", "stream", ">"}, {"FUNCTION", "LOAD", savedLibrary},
	}
	if *standalone {
		writes = append(writes[2:], []any{"SET", "conflict", "new", "PXAT", savedExpiry})
	}
	heavy := []any{"RPUSH", "heavy"}
	for i := range 5000 {
		heavy = append(heavy, i)
	}
	writes = append(writes, heavy)
	d := savedData{reads: [][]any{
		{"GET", "conflict"}, {"PEXPIRETIME", "conflict"}, {"GET", "counter"}, {"LRANGE", "list", 0, -1},
		{"PEXPIRETIME", "list"}, {"SMEMBERS", "set"}, {"ZRANGE", "zset", 0, -1, "WITHSCORES"},
		{"HMGET", "hash", "a", "b"}, {"XRANGE", "stream", "-", "+"}, {"XPENDING", "stream", "g"},
		{"LRANGE", "heavy", 0, -1}, {"FCALL", "seven", 0},
	}}
	const valueBytes = 2 << 10
	random := rand.NewChaCha8([32]byte{})
	for i := range megabytes << 20 / valueBytes {
		key, value := fmt.Sprint("bulk:", i), make([]byte, valueBytes)
		_, _ = random.Read(value) // it never fails
		writes = append(writes, []any{"SET", key, value, "PXAT", savedExpiry + i}[:3+i%2*2])
		d.reads = append(d.reads, []any{"GET", key}, []any{"PEXPIRETIME", key})
	}
	pipelined(t, s.client(0), writes)
	s.do(savedOtherDB, "SET", "counter", "other")
	d.replies = pipelined(t, s.client(0), d.reads)
	return d
}

// check compares what every Redis server can hold.
func (d savedData) check(t testing.TB, s *instance) {
	t.Helper()
	for i, got := range pipelined(t, s.client(0), d.reads) {
		if !reflect.DeepEqual(got, d.replies[i]) {
			t.Fatalf("%v is %.40q, want %.40q", d.reads[i], got, d.replies[i])
		}
	}
	wantSaved(t, s, savedOtherDB, "other", "GET", "counter")
}

func wantSaved(t testing.TB, s *instance, db int, want string, args ...any) {
	t.Helper()
	if got := fmt.Sprint(s.do(db, args...)); got != want {
		t.Errorf("%v in database %d is %s, want %s", args, db, got, want)
	}
}

// checkSiblings compares what only a merging database can hold.
func checkSiblings(t testing.TB, s *instance) {
	t.Helper()
	if *standalone {
		wantSaved(t, s, 0, "new", "GET", "conflict")
		return
	}
	var values []any
	for _, version := range s.do(0, "VGET", "conflict").([]any)[1].([]any) {
		values = append(values, version.([]any)[0])
	}
	if fmt.Sprint(values) != "[new old]" {
		t.Errorf("the siblings are %v", values)
	}
}

// transfers moves amounts between the two accounts of each of many slots, and counts the transfers of each slot.
type transfers struct {
	acknowledged [256]atomic.Int64
	stop         func()
}

func accountKeys(slot int) (from, to, count string) {
	tag := "{account:" + strconv.Itoa(slot) + "}"
	return tag + "from", tag + "to", tag + "count"
}

// startTransfers returns when every slot has had a transfer.
func startTransfers(t testing.TB, c *redis.Client) *transfers {
	x := new(transfers)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	x.stop = func() { cancel(); running.Wait() }
	t.Cleanup(x.stop)
	const clients = 4
	for client := range clients {
		running.Go(func() {
			for turn := client; ctx.Err() == nil; turn += clients {
				slot := turn % len(x.acknowledged)
				from, to, count := accountKeys(slot)
				_, err := c.TxPipelined(ctx, func(tx redis.Pipeliner) error {
					tx.DecrBy(ctx, from, int64(turn))
					tx.IncrBy(ctx, to, int64(turn))
					tx.Incr(ctx, count)
					return nil
				})
				if err == nil {
					x.acknowledged[slot].Add(1)
				}
				time.Sleep(2 * time.Millisecond)
			}
		})
	}
	eventually(t, "transfers", func() error {
		for slot, n := range x.counts() {
			if n == 0 {
				return fmt.Errorf("slot %d has none", slot)
			}
		}
		return nil
	})
	return x
}

func (x *transfers) counts() (counts []int64) {
	for i := range x.acknowledged {
		counts = append(counts, x.acknowledged[i].Load())
	}
	return counts
}

// checkTransfers checks that each slot has whole transfers, and at least the given number.
func checkTransfers(t testing.TB, s *instance, least []int64) {
	t.Helper()
	for slot, want := range least {
		from, to, count := accountKeys(slot)
		var v [3]int64
		for i, value := range s.do(0, "MGET", from, to, count).([]any) {
			v[i], _ = strconv.ParseInt(fmt.Sprint(value), 10, 64) // a missing key counts as 0
		}
		if v[0]+v[1] != 0 || v[2] < want {
			t.Fatalf("slot %d has the sum %d after %d transfers, of which %d were acknowledged before the backup",
				slot, v[0]+v[1], v[2], want)
		}
	}
}
