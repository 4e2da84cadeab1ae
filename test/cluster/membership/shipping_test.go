package membership

import (
	"fmt"
	"testing"
	"time"

	"shoal/coord"
	. "shoal/test/cluster"
)

// writeAndReadEachType uses small keys of every type through each machine in turn.
func writeAndReadEachType(t *testing.T, machines []*Machine) (total coord.Stats) {
	time.Sleep(5 * time.Second) // the first syncs
	for i := range 60 {
		c, reader := machines[i%len(machines)].Client(), machines[i/2%len(machines)].Client()
		key := func(kind string) string { return fmt.Sprint(kind, "\x00", i/2) }
		n := int64(i%2 + 1)
		Do(t, c, "SET", key("string"), i, "EX", 1000)
		Do(t, c, "INCR", key("counter"))
		Do(t, c, "HSET", key("hash"), i, "v")
		Do(t, c, "SADD", key("set"), i)
		Do(t, c, "ZADD", key("zset"), 1, i)
		Do(t, c, "RPUSH", key("list"), i)
		Do(t, c, "XADD", key("stream"), "*", "f", "v")
		Do(t, c, "EVAL", "return redis.call('incr', KEYS[1])", 1, key("script"))
		Want(t, c, "OK", "SET", fmt.Sprint("lock", i), "v", "NX")
		Want(t, reader, fmt.Sprint(i), "GET", key("string"))
		Want(t, reader, fmt.Sprint(n), "GET", key("counter"))
		Want(t, reader, fmt.Sprint(n), "GET", key("script"))
		for kind, command := range map[string]string{
			"hash": "HLEN", "set": "SCARD", "zset": "ZCARD", "list": "LLEN", "stream": "XLEN",
		} {
			Want(t, reader, n, command, key(kind))
		}
	}
	time.Sleep(time.Second) // the last copies
	for _, m := range machines {
		s := m.Status().Coord
		total.Shipped += s.Shipped
		total.Appended += s.Appended
		total.CheckedReads += s.CheckedReads
	}
	return total
}

func syncedRows(machines []*Machine) (rows uint64) {
	for _, m := range machines {
		rows += m.Status().Sync.KeysTaken
	}
	return rows
}

func TestSmallWritesOfEveryTypeAreShipped(t *testing.T) {
	const copies = 60 * 9 * 2
	for name, start := range map[string]func(*World) []*Machine{
		"three nodes": func(w *World) []*Machine {
			n1, n2, n3 := w.Three()
			return []*Machine{n1, n2, n3}
		},
		"five nodes": func(w *World) []*Machine { return w.Five() },
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				machines := start(w)
				got := writeAndReadEachType(t, machines)
				if got.Shipped != copies || got.CheckedReads < 60 {
					t.Errorf("%d of %d copies shipped, %d reads checked", got.Shipped, copies, got.CheckedReads)
				}
				// An incremental sync can overtake the copies that no client waits for. A key has at most two writes.
				synced := syncedRows(machines)
				if got.Appended > copies || got.Appended+2*synced < copies || synced > copies/100 {
					t.Errorf("%d of %d copies were appended, and %d rows were synced", got.Appended, copies, synced)
				}
			})
		})
	}
}

func TestNothingIsShippedWhileTheFeatureLevelIsHeld(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(atLevel3)
		if got := writeAndReadEachType(t, []*Machine{n1, n2, n3}); got.Shipped+got.CheckedReads != 0 {
			t.Errorf("%d copies were shipped and %d reads checked", got.Shipped, got.CheckedReads)
		}
	})
}
