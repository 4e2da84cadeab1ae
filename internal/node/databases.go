package node

import (
	"cmp"

	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// countDatabases returns how many keys the partitions hold of each database other than 0, each from its first live
// owner. A strong database has keys there only while it switches.
func (b *backend) countDatabases() (out []wire.Result) {
	ops, raft := make([]wire.Op, len(otherDatabases)), b.Ring().RaftDatabases()
	for i, db := range otherDatabases {
		ops[i] = (wire.Op{Code: wire.OpCountDatabase, Slot: ring.SlotOfDatabase(db)})
		if raft.Has(db) {
			ops[i].Side = wire.MergingSide
		}
	}
	out = make([]wire.Result, len(ops))
	b.Exec(ops, out)
	return out
}

// DBSize counts the live keys of a database. For a merging database 0, that is all keys of the partitions minus those
// of the other databases.
func (b *backend) DBSize(db int) (int64, wire.Result) {
	if db > 0 || b.Ring().IsStandalone() {
		out := make([]wire.Result, 1)
		b.Exec([]wire.Op{{Code: wire.OpCountDatabase, Slot: ring.SlotOfDatabase(db)}}, out)
		keys, _, _ := out[0].DatabaseSize()
		return keys, out[0]
	}
	out, res := b.everyPartition(wire.Op{Code: wire.OpCount})
	out = append(out, b.countDatabases()...)
	keys := int64(0)
	for i := range out {
		if out[i].Status != wire.OK {
			return 0, out[i]
		}
		other, _, _ := out[i].DatabaseSize()
		keys += out[i].Int - other
	}
	return max(0, keys), res // the counts were taken at different times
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

var otherDatabases = func() (list []int) {
	for db := 1; db < ring.Databases; db++ {
		list = append(list, db)
	}
	return list
}()
