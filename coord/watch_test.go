package coord

import (
	"testing"

	"shoal/internal/wire"
)

// watching begins a transaction at A that writes {k}a unless {k}b has changed, and lets it read. Its vote is to come.
func (x *cluster) watching() (id uint64) {
	x.machines[a].Exec(x.now, 1001, []wire.Op{groupOp(map[string][]byte{"{k}b": x.mark("{k}b")}, "set {k}a 0")})
	x.hand(a, b)
	x.hand(b, a)
	return 1001
}

// A node joins and takes over the coordinator's position during the vote.
func TestAWatchingGroupEndsOnAFormerOwner(t *testing.T) {
	for _, want := range []wire.Status{wire.OK, wire.Uncertain} {
		x := newCluster(t)
		x.group(a, "OK OK", "set {k}a 1", "set {k}b 1")
		id := x.watching()
		if want == wire.Uncertain { // another coordinator has written the watched key
			row := x.stores[b].rows["{k}b"]
			v := row.Versions[0]
			v.Dot = x.stores[b].replica.Next()
			x.stores[b].rows["{k}b"] = row.Discard(row.Context()).Add(v)
		}
		x.owned(b, c, d)
		x.ends(id, want)
	}
}
