package node

import (
	"log/slog"

	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// strongTimeouts is how many Timeouts an operation on a strong database may take, so that it outlasts an election.
const strongTimeouts = 2

// strongLogger logs the events of strong databases.
func strongLogger(log *slog.Logger, nameOf func(ring.NodeID) string) func(strong.Notice) {
	return func(n strong.Notice) {
		log := log.With("database", n.DB)
		if n.Node != 0 {
			log = log.With("peer", nameOf(n.Node))
		}
		if n.Warning {
			log.Warn("strong database: " + n.Text)
		} else {
			log.Info("strong database: " + n.Text)
		}
	}
}

// forLeader reports whether an operation belongs to one of the strong databases.
func forLeader(databases ring.DatabaseSet, op *wire.Op) bool {
	db, ok := op.Database()
	return ok && databases.Has(db) && op.Side != wire.MergingSide
}

// startOps passes operations to the coordinator, or to the leaders of their strong databases. The coordinator may
// combine them with those of other clients, if combine is set. The executor's lock is held.
func startOps(m *member.Member, b *batches, now int64, token uint64, ops []wire.Op, combine bool) {
	databases, forLeaders := m.Map().RaftDatabases(), 0
	for i := 0; databases != 0 && i < len(ops); i++ {
		if forLeader(databases, &ops[i]) {
			forLeaders++
		}
	}
	switch {
	case forLeaders == len(ops):
		m.Strong.Exec(now, token, ops)
	case forLeaders > 0:
		for _, strong := range []bool{false, true} {
			belongs := func(op *wire.Op) bool { return forLeader(databases, op) == strong }
			part, partToken := b.addPart(token, ops, belongs)
			startOps(m, b, now, partToken, part, false)
		}
	case !combine || !b.combiner.Add(token, ops):
		m.Coord.Exec(now, token, ops)
	}
}

// localRef returns where this node would store a key. ok is false if it has no ring map, or no replica of the key's
// strong database.
func localRef(m *member.Member, key []byte) (ref wire.Ref, ok bool) {
	if m.Map() == nil {
		return ref, false
	}
	ref, ok = wire.RefOf(m.Map(), key), true
	if m.Map().RaftDatabases().HasKey(key) {
		db, _ := ring.DatabaseOf(key)
		ref.Partition, ok = m.Strong.Rows(db)
	}
	return ref, ok
}

// finishStrong hands out the results of a stored tick's strong operations, and starts the fsync that others wait for.
// The lock is held.
func (x *executor) finishStrong() {
	machine := x.member.Strong
	effects := machine.Effects()
	for i := range effects.Done {
		d := &effects.Done[i]
		x.batches.put(d.Token, d.Index, &d.Result)
	}
	if effects.Unsettled != 0 {
		x.blocked.waiters.Recheck()
		x.timers.stirred = true
	}
	if !x.tasks.stopping() && machine.BeginSync() {
		x.fsyncThen(machine.Synced)
	}
}
