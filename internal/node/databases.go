package node

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// countDatabases returns the sizes of databases other than 0, each from the first live owner of its partition.
func (b *backend) countDatabases(list ...int) (out []wire.Result) {
	ops := make([]wire.Op, len(list))
	for i, db := range list {
		ops[i] = wire.Op{Code: wire.OpCountDatabase, Slot: ring.SlotOfDatabase(db)}
	}
	out = make([]wire.Result, len(list))
	b.Exec(ops, out)
	return out
}

// DBSize counts the live keys of a database. For database 0, that is all keys minus those of the other databases.
func (b *backend) DBSize(db int) (int64, wire.Result) {
	if db > 0 {
		out := b.countDatabases(db)
		keys, _, _ := out[0].DatabaseSize()
		return keys, out[0]
	}
	out, res := b.everyPartition(wire.Op{Code: wire.OpCount})
	out = append(out, b.countDatabases(otherDatabases...)...)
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

var otherDatabases = func() (list []int) {
	for db := 1; db < ring.Databases; db++ {
		list = append(list, db)
	}
	return list
}()
