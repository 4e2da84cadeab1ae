package coord

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// While A is disconnected, B and C garbage-collect an expired collection, which is then created again. A keeps the old
// TTL version next to the new element, and collects a tombstone that the others keep. To them its row seems to have a
// void version.
func TestOwnersThatKeptDifferentTombstonesConfirmEachOther(t *testing.T) {
	x := newCluster(t)
	x.machines[a].cfg.Strict = true
	x.expect(x.do(a, op("hset", "old", "1")), wire.OK)
	x.expect(x.do(a, op("expire", "1000")), wire.OK)
	before := x.stores[a].rows["k"]
	ending := before.Versions[slices.IndexFunc(before.Versions, func(v causal.Version) bool { return v.IsTTL() })]
	ending.HLC += 100 << 16 // A's clock was ahead, so the version is not the older one
	for _, s := range x.stores {
		clear(s.rows)
	}
	x.now += 10
	x.down(a)
	x.expect(x.do(b, op("hset", "new", "2", "gone", "3")), wire.OK)
	x.expect(x.do(b, op("hdel", "gone")), wire.OK)
	theirs := x.stores[b].rows["k"]
	for _, s := range x.stores[:d] {
		s.replica.Clock.Union(&x.stores[b].replica.Clock)
		s.replica.Watermark = before.Vector.Join(theirs.Vector)
	}
	row := causal.Merge(causal.Row{Versions: []causal.Version{ending}, Vector: before.Vector}, theirs)
	row.Versions = slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool {
		return v.Kind == causal.KindTombstone && !v.IsTTL()
	})
	x.stores[a].rows["k"] = row
	for _, n := range []int{b, c} {
		x.machines[a].Up(x.ids[n])
		x.machines[n].Up(x.ids[a])
	}
	if r := x.do(a, op("hget", "new")); string(r.Value) != "2" {
		t.Fatalf("status %d %s, %q", r.Status, r.Err, r.Value)
	}
}
