package cluster

import (
	"testing"
	"time"

	"shoal/internal/node"
)

func TestNewestKeepsTheNewestWriteOfThreeSides(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.R, o.W = 1, 1 })
		sides := clients(n1, n2, n3)
		want(t, sides[0], "OK", "CONFLICTS", "POLICY", "SET", "*", "NEWEST")
		w.net.CutBoth(n1.ip, n2.ip)
		isolateThird := func() {
			w.net.CutBoth(n1.ip, n3.ip)
			w.net.CutBoth(n2.ip, n3.ip)
		}
		isolateThird()
		time.Sleep(10 * time.Second)
		for i, writes := range []string{
			"SET string a; HSET hash f a; ZADD scores 3 m; HSET mixed f a",
			"SET string b; HSET hash f b; ZADD scores 2 m; SET mixed b",
			"SET string c; HSET hash f c; ZADD scores 1 m; HSET mixed g c",
		} {
			time.Sleep(time.Second)
			runAll(t, sides[i], writes)
		}

		w.net.HealAll()
		isolateThird()
		becomes(w, sides[0], "b", "GET", "string")
		becomes(w, sides[0], "[0 [[mixed [type]]]]", "CONFLICTS", "SCAN", 0)
		time.Sleep(10 * time.Second)

		w.net.HealAll()
		time.Sleep(30 * time.Second)
		for _, c := range sides {
			becomes(w, c, "0", "CONFLICTS", "COUNT")
			want(t, c, "c", "GET", "string")
			want(t, c, "c", "HGET", "hash", "f")
			want(t, c, "1", "ZSCORE", "scores", "m")
			want(t, c, "[a c]", "HMGET", "mixed", "f", "g")
		}
	})
}
