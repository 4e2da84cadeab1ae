package cluster

import (
	"fmt"
	"testing"
	"time"

	"shoal/coord"
)

// writeAndReadEachType uses small keys of every type through each machine in turn.
func writeAndReadEachType(t *testing.T, machines []*machine) (total coord.Stats) {
	time.Sleep(5 * time.Second) // the first syncs
	for i := range 60 {
		c, reader := machines[i%len(machines)].client(), machines[i/2%len(machines)].client()
		key := func(kind string) string { return fmt.Sprint(kind, "\x00", i/2) }
		n := int64(i%2 + 1)
		do(t, c, "SET", key("string"), i, "EX", 1000)
		do(t, c, "INCR", key("counter"))
		do(t, c, "HSET", key("hash"), i, "v")
		do(t, c, "SADD", key("set"), i)
		do(t, c, "ZADD", key("zset"), 1, i)
		do(t, c, "RPUSH", key("list"), i)
		do(t, c, "XADD", key("stream"), "*", "f", "v")
		do(t, c, "EVAL", "return redis.call('incr', KEYS[1])", 1, key("script"))
		want(t, c, "OK", "SET", fmt.Sprint("lock", i), "v", "NX")
		want(t, reader, fmt.Sprint(i), "GET", key("string"))
		want(t, reader, fmt.Sprint(n), "GET", key("counter"))
		want(t, reader, fmt.Sprint(n), "GET", key("script"))
		for kind, command := range map[string]string{
			"hash": "HLEN", "set": "SCARD", "zset": "ZCARD", "list": "LLEN", "stream": "XLEN",
		} {
			want(t, reader, n, command, key(kind))
		}
	}
	time.Sleep(time.Second) // the last copies
	for _, m := range machines {
		s := m.status().Coord
		total.Shipped += s.Shipped
		total.Appended += s.Appended
		total.CheckedReads += s.CheckedReads
	}
	return total
}

func TestSmallWritesOfEveryTypeAreShipped(t *testing.T) {
	const copies = 60 * 9 * 2
	for name, start := range map[string]func(*world) []*machine{
		"three nodes": func(w *world) []*machine {
			n1, n2, n3 := w.three()
			return []*machine{n1, n2, n3}
		},
		"five nodes": func(w *world) []*machine { return w.five() },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				got := writeAndReadEachType(t, start(w))
				if got.Shipped != copies || got.Appended != copies || got.CheckedReads < 60 {
					t.Errorf("of %d copies, %d were shipped and %d appended; %d reads were checked",
						copies, got.Shipped, got.Appended, got.CheckedReads)
				}
			})
		})
	}
}

func TestNothingIsShippedWhileTheFeatureLevelIsHeld(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(atLevel3)
		if got := writeAndReadEachType(t, []*machine{n1, n2, n3}); got.Shipped+got.CheckedReads != 0 {
			t.Errorf("%d copies were shipped and %d reads checked", got.Shipped, got.CheckedReads)
		}
	})
}
