package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	. "shoal/test/cluster"
)

// A command on one large element would otherwise read and rewrite its neighbours too.
func TestLargeElementsShareNoPage(t *testing.T) {
	const n = 6
	large := func(i int) string { return fmt.Sprint(i, strings.Repeat("v", 130<<10)) }
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory)
		c := n1.Client()
		var want []string
		for i := range n {
			want = append(want, large(i))
			Do(t, c, "HSET", "h", i, large(i))
			Do(t, c, "RPUSH", "l", large(i))
			Do(t, c, "SADD", "s", large(i))
			Do(t, c, "ZADD", "z", i, large(i))
		}
		w.PageOut(n1, n2, n3)
		pageReads := func() int64 { return n1.Status().PageReads + n2.Status().PageReads + n3.Status().PageReads }
		c = n2.Client()
		listings := [][]any{{"HVALS", "h"}, {"LRANGE", "l", 0, -1}, {"SMEMBERS", "s"}, {"ZRANGE", "z", 0, -1}}
		for _, list := range listings {
			before := pageReads()
			got, err := c.Do(Background, list...).StringSlice()
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("%v returns %d elements, which differ: %v", list, len(got), err)
			}
			if reads := pageReads() - before; reads < n {
				t.Errorf("%v finds %d elements in %d pages", list, n, reads)
			}
		}
	})
}
