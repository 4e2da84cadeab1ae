package strong

import (
	"slices"

	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/ring"
)

// This file has the Machine's settings and the questions that it answers.

// Drift sets how many ms the wall clock is ahead of the now that the Machine is given. Only expiry uses the wall clock.
func (m *Machine) Drift(ms int64) { m.env.drift = ms }

// SetHealth sets what the node knows about itself.
func (m *Machine) SetHealth(now int64, h Health) {
	if e := m.env; h != e.health {
		e.now, e.health = now, h
		m.each(func(g *group) {
			if r := g.live(); r != nil && r.lead != nil {
				r.tick() // before the next request runs
			}
		})
	}
}

// Notify sets which keyspace events are wanted.
func (m *Machine) Notify(wanted types.Events) { m.env.runner.Rules.Events = wanted }

// TrackUses sets the usage tracker; nil turns tracking off.
func (m *Machine) TrackUses(u runner.Uses) { m.env.runner.Uses = u }

// KeepExpired sets whether expired keys stay until a client touches them, for DEBUG SET-ACTIVE-EXPIRE. Expired hash
// fields then stay even when touched, as in a merging database, so a leader with a slower clock could show them again.
func (m *Machine) KeepExpired(keep bool) { m.env.keepExpired = keep }

// Writer is the client, by Op.ClientID, whose write is being stored, or 0 if it is unknown. The Store may call it
// during Put.
func (m *Machine) Writer() int64 { return m.env.writer }

// Active reports whether any database is strong, or has rows that are yet to be deleted.
func (m *Machine) Active() bool { return m.active != 0 }

// Busy reports whether Tick should be called often.
func (m *Machine) Busy() bool {
	return len(m.router.requests) > 0 || m.active != 0 && slices.ContainsFunc(m.groups[:], func(g *group) bool {
		if g == nil {
			return false
		}
		r := g.live()
		return m.router.routes[g.disk.db].leader == 0 || r != nil &&
			(r.links.waiting() || r.lead != nil && (r.lead.sweeping || !r.disk.state.confirmed))
	})
}

// Leader returns the node that leads a database, or 0 if none is known.
func (m *Machine) Leader(db int) ring.NodeID { return m.router.routes[db].leader }

// Served reports whether a database has a leader that, as far as this node can tell, takes writes.
func (m *Machine) Served(db int) bool {
	if r := m.groups[db].live(); r != nil && r.lead != nil {
		return r.serving()
	}
	return m.Leader(db) != 0
}

// Nearest returns the leader of a database or, if that is not connected, a replica that hears it. 0: there is none.
func (m *Machine) Nearest(db int) ring.NodeID { return m.router.routes[db].via }

// Follows reports whether this node has a replica of a database that leads, or hears the leader.
func (m *Machine) Follows(db int) bool { return m.adverts[db].leader != 0 }

// Rows returns the partition with the applied rows of a database. ok is false if the node has no live replica.
func (m *Machine) Rows(db int) (p ring.Partition, ok bool) {
	if r := m.groups[db].live(); r != nil {
		return r.disk.rows(), true
	}
	return 0, false
}

// HoldsReplicas reports whether the node stores a replica that has not been dismissed.
func (m *Machine) HoldsReplicas() bool {
	return slices.ContainsFunc(m.groups[:], func(g *group) bool { return g != nil && g.disk.exists })
}

// HandedOver reports whether a stopping node has nothing left to hand over or to answer.
func (m *Machine) HandedOver() bool {
	return !slices.ContainsFunc(m.router.requests, func(r *request) bool { return r.from != 0 && !r.ended }) &&
		!slices.ContainsFunc(m.groups[:], func(g *group) bool {
			r := g.live()
			return r != nil && r.lead != nil && r.steward.votersInSync() > 1
		})
}

// Statuses describes the databases that are strong or switching.
func (m *Machine) Statuses() (list []Status) {
	for db, g := range m.groups {
		if g != nil && m.env.modes[db].Mode != ring.Merging {
			s := g.status()
			s.Leader = m.Leader(db)
			list = append(list, s)
		}
	}
	return list
}

// DropRows is runner.Runner.DropRows.
func (m *Machine) DropRows() { m.env.runner.DropRows() }
