package commands

import (
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func TestNewestKeepsTheNewestWriteOfThreeSides(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.R, o.W = 1, 1 })
		sides := Clients(n1, n2, n3)
		Want(t, sides[0], "OK", "CONFLICTS", "POLICY", "SET", "*", "NEWEST")
		w.Net.CutBoth(n1.IP, n2.IP)
		isolateThird := func() {
			w.Net.CutBoth(n1.IP, n3.IP)
			w.Net.CutBoth(n2.IP, n3.IP)
		}
		isolateThird()
		time.Sleep(10 * time.Second)
		for i, writes := range []string{
			"SET string a; HSET hash f a; ZADD scores 3 m; HSET mixed f a",
			"SET string b; HSET hash f b; ZADD scores 2 m; SET mixed b",
			"SET string c; HSET hash f c; ZADD scores 1 m; HSET mixed g c",
		} {
			time.Sleep(time.Second)
			RunAll(t, sides[i], writes)
		}

		w.Net.HealAll()
		isolateThird()
		Becomes(w, sides[0], "b", "GET", "string")
		Becomes(w, sides[0], "[0 [[mixed [type]]]]", "CONFLICTS", "SCAN", 0)
		time.Sleep(10 * time.Second)

		w.Net.HealAll()
		time.Sleep(30 * time.Second)
		for _, c := range sides {
			Becomes(w, c, "0", "CONFLICTS", "COUNT")
			Want(t, c, "c", "GET", "string")
			Want(t, c, "c", "HGET", "hash", "f")
			Want(t, c, "1", "ZSCORE", "scores", "m")
			Want(t, c, "[a c]", "HMGET", "mixed", "f", "g")
		}
	})
}
