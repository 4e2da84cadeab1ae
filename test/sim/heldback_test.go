package sim

import (
	"testing"

	"shoal/internal/causal"
)

// Garbage that may wait for the next write to its key, or for a correct clock, is not overdue. The same garbage in a
// row without live versions is.
func TestOverdueGarbage(t *testing.T) {
	const now = epochMs
	version := func(seq uint64, k causal.Kind, expiry int64) causal.Version {
		return causal.Version{Dot: causal.Dot{Actor: 1, Seq: seq}, Kind: k, Expiry: expiry}
	}
	over, count := version(1, causal.KindString, now-1), version(2, causal.KindCount, now-1)
	live := version(3, causal.KindString, 0)
	field, ending := version(4, causal.KindHash, now-1), version(5, causal.KindTombstone, now-1)
	deleted := version(6, causal.KindTombstone, 0)
	right, off := &node{}, &node{drift: hour}
	for _, x := range []struct {
		what string
		at   *node
		row  []causal.Version
		want uint64 // the seq of the overdue version; 0: none
	}{
		{"a value", right, []causal.Version{live}, 0},
		{"an end beside a value", right, []causal.Version{over, live}, 1},
		{"counts that ended beside a value", right, []causal.Version{over, count, live}, 0},
		{"counts that ended", right, []causal.Version{over, count}, 1},
		{"elements that ended", right, []causal.Version{field, ending}, 4},
		{"elements, by a clock that is off", off, []causal.Version{field, ending}, 0},
		{"a deletion, by a clock that is off", off, []causal.Version{over, deleted}, 6},
	} {
		got := uint64(0)
		if v := x.at.overdue(causal.Row{Versions: x.row}, now); v != nil {
			got = v.Dot.Seq
		}
		if got != x.want {
			t.Errorf("%s: %d is overdue, not %d", x.what, got, x.want)
		}
	}
}
