package node

import (
	"slices"

	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// keyReplica is an engine partition that holds keys of clients. The engine's other partitions hold Raft logs,
// unfinished snapshots and retired replicas of strong databases.
type keyReplica struct {
	stored ring.Partition
	// number is the same on all nodes: a merging partition's own, or Q plus the number of a strong database.
	number ring.Partition
}

// keyReplicas returns the node's replicas of merging partitions and strong databases, ordered by their numbers.
func keyReplicas(m *member.Member, s *store) (list []keyReplica) {
	r := m.Map()
	for _, p := range mergingPartitions(r, s.Partitions()) {
		list = append(list, keyReplica{p, p})
	}
	for _, db := range r.RaftDatabases().List() {
		if rows, ok := m.Strong.Rows(db); ok {
			list = append(list, keyReplica{rows, ring.Partition(r.Q + db)})
		}
	}
	return list
}

// mergingPartitions removes those of strong databases from an ordered list of engine partitions. m may be nil.
func mergingPartitions(m *ring.Map, all []ring.Partition) []ring.Partition {
	if m == nil {
		return all
	}
	end, _ := slices.BinarySearch(all, ring.Partition(m.Q))
	return all[:end]
}

// dataBytes returns the size of the node's keys and values, which maxmemory limits.
func dataBytes(m *member.Member, s *store) int64 {
	bytes := s.Data()
	if !m.Strong.Active() {
		return bytes
	}
	for i := range strong.Partitions {
		bytes -= s.Sampler().Bytes(ring.Partition(m.Map().Q + i))
	}
	for db := range ring.Databases {
		if rows, live := m.Strong.Rows(db); live {
			bytes += s.Sampler().Bytes(rows)
		}
	}
	return bytes
}

// strongStatus returns the status of a database, which is zero if it is merging.
func strongStatus(m *member.Member, db int) strong.Status {
	for _, st := range m.Strong.Statuses() {
		if st.DB == db {
			return st
		}
	}
	return strong.Status{}
}

// readIndexes executes wire.OpReadIndex on some databases that are strong or switching.
func (x *executor) readIndexes(dbs []int) []wire.Result {
	ops, out, modes := make([]wire.Op, len(dbs)), make([]wire.Result, len(dbs)), x.book.current.Load().Modes()
	for i, db := range dbs {
		ops[i] = (wire.Op{Code: wire.OpReadIndex, Slot: ring.SlotOfDatabase(db)})
		if modes[db].Mode.Switching() {
			ops[i].Side = wire.StrongSide
		}
	}
	x.run(ops, out)
	return out
}

// heldKeys counts the live keys of the node's replicas.
func heldKeys(m *member.Member, s *store, now int64) (keys int64) {
	for _, r := range keyReplicas(m, s) {
		keys += s.Count(r.stored, now)
	}
	return keys
}
