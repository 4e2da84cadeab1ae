package strong

import (
	"errors"
	"slices"

	"shoal/ring"
)

// group is a node's part in one database. It compares the disk with the ring map, and starts or stops the replica.
type group struct {
	*env
	disk    *disk
	replica *replica // nil: the node takes no part

	unfoundedSince int64  // when the map began to lack a generation
	fsync          uint64 // that makes a new generation's state durable
	mandate        mandate
	recovered      uint64 // the generation that the last recovery of this process has started
	repeats        int    // of the operator's last recovery: see mustRepeatRecovery
}

// foundStagger is the time, in ms, that each owner leaves to the one before it for starting the first generation.
const foundStagger = 2000

// loadGroup reads what the store has of a database. stateLost is Store.StateLost.
func loadGroup(e *env, db int, stateLost bool) *group {
	g := &group{env: e, disk: &disk{env: e, db: db}}
	err := g.disk.load()
	if err == nil && stateLost && g.disk.exists && !g.disk.lost {
		err = errors.New("the data directory was restored from a copy, or its log was corrupt")
	}
	if err != nil {
		g.lose(err)
	}
	return g
}

// lose retires the stored replica for good.
func (g *group) lose(cause error) {
	g.stop()
	g.disk.markLost()
	g.fsyncs.request()
	g.stats.ReplicasLost++
	g.warn(g.disk.db, "this node's replica no longer votes, and will be replaced from the leader: %v", cause)
}

func (g *group) stop() {
	if g.replica != nil {
		g.replica.stop()
		g.replica = nil
	}
}

// discard deletes all that the node has of the database.
func (g *group) discard() {
	g.stop()
	g.disk.forget()
}

// candidate reports whether the disk holds a generation that the map should name next.
func (g *group) candidate() bool {
	d, mode := g.disk, g.modes[g.disk.db]
	return d.exists && d.unnamed && mode.Mode != ring.Merging && d.replaces == mode.Generation &&
		(d.replaces == 0 || g.mandate.holds(g.now, g.ring))
}

// review starts or stops the replica, as the disk and the ring map require.
func (g *group) review() {
	d, mode := g.disk, g.modes[g.disk.db]
	g.chooseTiming()
	if r := g.replica; r != nil && r.failure != nil {
		g.lose(r.failure)
	} else if r != nil && (r.links.generation != mode.Generation || r.storage.joining && !g.owns(d.db)) {
		g.stop()
	}
	if mode.Mode == ring.Merging || mode.Generation != 0 {
		g.unfoundedSince = 0
	}
	switch {
	case g.mustRepeatRecovery():
		if g.recover() == nil {
			g.repeats++
		}
	case g.replica != nil || g.candidate():
	case mode.Generation == 0:
		if d.exists {
			g.discard()
		}
		if mode.Mode != ring.Merging {
			g.found()
		}
	case inherited(g.env, d.db) && g.cfg.Copy.Isolated:
		_ = g.recover() // it is tried again
	case d.exists && !d.lost && d.generation == mode.Generation:
		if d.unnamed {
			d.unnamed = false
			d.save()
		}
		g.replica = newReplica(d, false)
	case g.wasAlone():
		_ = g.recover() // likewise
	case g.owns(d.db):
		g.replica = newReplica(d, true)
	}
}

// found starts the first generation, if no earlier owner has in time.
func (g *group) found() {
	if g.unfoundedSince == 0 {
		g.unfoundedSince = g.now
	}
	rank := slices.Index(g.owners(g.disk.db), g.cfg.Self)
	if rank >= 0 && g.now >= g.unfoundedSince+int64(rank)*foundStagger && g.disk.prepareSpare() {
		g.disk.startGeneration(0)
		g.fsync = g.fsyncs.request()
	}
}

// onDismiss deletes a replica that the leader no longer needs. A leader that is behind it may not know that it was
// added again.
func (g *group) onDismiss(leaderApplied uint64) {
	d := g.disk
	if d.exists && !g.owns(d.db) && !g.candidate() && (g.replica == nil || leaderApplied >= d.state.index) {
		g.discard()
		g.notify(Notice{DB: d.db, Text: "this node's replica is no longer needed, and is deleted"})
	}
}

// live returns the replica if it has rows, and otherwise nil.
func (g *group) live() *replica {
	if g == nil || g.replica == nil || g.replica.storage.joining {
		return nil
	}
	return g.replica
}

func (g *group) advert() advert {
	a := advert{generation: g.modes[g.disk.db].Generation, stores: g.disk.exists, caching: g.caching}
	if r := g.replica; r != nil {
		a.replica, a.fit = r.id, r.fit()
	}
	if a.full = g.health.DiskFull; a.full && g.live() != nil {
		a.bytes = uint64(max(0, g.store.Bytes(g.disk.rows())))
	}
	if r := g.live(); r != nil && r.leader != 0 {
		a.leader, a.term = r.links.nodeOf(r.leader), r.term
	}
	return a
}

func (g *group) status() Status {
	d, r := g.disk, g.replica
	s := Status{DB: d.db, Role: NoRole, Unconfirmed: mayBeOutgrown(g.env, d.db)}
	switch {
	case r == nil && d.exists:
		s.Role = Retired
	case r == nil:
	case r.storage.joining:
		s.Role = Joining
	case r.lead != nil:
		s.Role, s.Serving, s.Settled = Leader, r.serving(), r.lead.eval != nil && r.steward.settled()
		s.InSync, s.Lag = r.steward.votersInSync(), d.last-min(d.last, r.steward.allHave())
	case d.state.votes(r.id):
		s.Role = Follower
	default:
		s.Role = Learner
	}
	if !d.exists {
		return s
	}
	s.Generation, s.Lost, s.Rows, s.Term, s.Applied = d.generation, d.lost, d.rows(), d.term, d.state.index
	s.LastTerm, s.LastIndex, s.LogBytes = d.termOf(d.last), d.last, d.log.bytes
	if d.unnamed {
		s.Replaces = d.replaces
	}
	for _, m := range d.state.members {
		if d.state.votes(m.id) {
			s.Voters = append(s.Voters, m.node)
		} else {
			s.Learners = append(s.Learners, m.node)
		}
	}
	if d.state.joint() && s.Role != Leader && d.generation == g.modes[d.db].Generation {
		s.Voters = g.decidingVoters()
	}
	return s
}
