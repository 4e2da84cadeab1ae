package node

import (
	"cmp"

	"shoal/internal/strong"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// DBSize counts the live keys of a database.
func (b *backend) DBSize(db int) (keys int64, _ wire.Result) {
	if db > 0 || b.Ring().IsStandalone() {
		return b.countDatabase(db, wire.AnySide)
	}
	counts, res := b.countSharded()
	for _, n := range counts {
		keys += n
	}
	return keys, res
}

func (b *backend) countDatabase(db int, side wire.Side) (int64, wire.Result) {
	out := make([]wire.Result, 1)
	b.Exec([]wire.Op{{Code: wire.OpCountDatabase, Slot: ring.SlotOfDatabase(db), Side: side}}, out)
	keys, _, _ := out[0].DatabaseSize()
	return keys, out[0]
}

// countSharded returns the live keys of a merging database 0 in each partition.
func (b *backend) countSharded() ([]int64, wire.Result) {
	out, res := b.everyPartition(wire.CountSharded())
	counts := make([]int64, len(out))
	for p, r := range out {
		counts[p], _, _ = r.DatabaseSize()
		if r.Status == wire.OK && r.Form == types.Int {
			counts[p], r = b.withoutOtherDatabases(ring.Partition(p), r.Int)
		}
		if r.Status != wire.OK {
			return nil, r
		}
	}
	return counts, res
}

// withoutOtherDatabases corrects an earlier release's count of a partition. The result is exact only while the other
// databases keep their sizes. A strong database has keys in the partition only while it switches.
func (b *backend) withoutOtherDatabases(p ring.Partition, keys int64) (int64, wire.Result) {
	m := b.Ring()
	for db := 1; db < ring.Databases; db++ {
		if m.Home(db) != p {
			continue
		}
		side := wire.AnySide
		if m.RaftDatabases().Has(db) {
			side = wire.MergingSide
		}
		other, r := b.countDatabase(db, side)
		if r.Status != wire.OK {
			return 0, r
		}
		keys -= other
	}
	return max(0, keys), wire.Result{}
}

// FewestVoters implements resp.Voters. A node without a replica does not know the voters, and counts the owners.
func (b *backend) FewestVoters(dbs ring.DatabaseSet) (n int) {
	m := b.Ring()
	n = m.N
	for _, s := range b.executors.StrongStatuses() {
		if dbs.Has(s.DB) {
			n = min(n, cmp.Or(len(s.Voters), len(strong.Voters(m, s.DB))))
		}
	}
	return n
}
