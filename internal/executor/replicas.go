package executor

import (
	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// dataBytes returns the size of an executor's keys and values. maxmemory limits their sum.
func dataBytes(m *member.Member, s *store) int64 { return s.Data() - m.Overhead(s.bytes) }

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
func (s *Set) readIndexes(dbs []int) []wire.Result {
	ops, out, modes := make([]wire.Op, len(dbs)), make([]wire.Result, len(dbs)), s.Map().Modes()
	for i, db := range dbs {
		ops[i] = wire.Op{Code: wire.OpReadIndex, Slot: ring.SlotOfDatabase(db)}
		if modes[db].Mode.Switching() {
			ops[i].Side = wire.StrongSide
		}
	}
	s.Run(ops, out)
	return out
}

// heldKeys counts the live keys of the node's replicas.
func heldKeys(m *member.Member, s *store, now int64) (keys int64) {
	for _, r := range m.Replicas(s.Partitions()) {
		keys += s.Count(r.Stored, now)
	}
	return keys
}
