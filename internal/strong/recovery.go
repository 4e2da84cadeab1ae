package strong

import (
	"errors"
	"math"
	"slices"

	"shoal/ring"
)

// A recovery replaces a generation, and so discards whatever the other replicas have. A node decides that by itself
// only if no other replica can have a vote, and acts on an operator's decision only while its grounds are fresh.

// recoverWithin is the time, in ms, for which a node proposes the generation that a recovery has started.
const recoverWithin = 10_000

// mandate allows a node to propose a recovered generation. It is not stored, so it ends with the process.
type mandate struct {
	until int64
	ring  *ring.Map // under which it was given; nil: there is none
}

// holds is false once the old generation may have regained its majority, or the map has members that the operator could
// not take into account.
func (m mandate) holds(now int64, current *ring.Map) bool {
	isNew := func(x ring.Member) bool { return !m.ring.Knows(x.ID) }
	return m.ring != nil && now < m.until && !slices.ContainsFunc(current.Members, isNew)
}

// inherited reports whether this node is the only member, and a database still has the generation of a copy.
func inherited(e *env, db int) bool {
	generation := e.modes[db].Generation
	return generation != 0 && generation == e.cfg.Copy.Generations[db] && len(e.ring.Members) == 1
}

// mayBeOutgrown reports whether a database may be serving on nodes that the ring map does not list.
func mayBeOutgrown(e *env, db int) bool { return inherited(e, db) && !e.cfg.Copy.Isolated }

// wasAlone reports whether the stored replica was the only one, in a cluster of one node. No other can have more.
func (g *group) wasAlone() bool {
	d := g.disk
	return d.exists && len(g.ring.Members) == 1 && len(d.state.members) == 1 && !mayBeOutgrown(g.env, d.db)
}

var errStoreBusy = errors.New("the store is busy: try again")

// recover starts a new generation from the stored rows and the whole log, committed or not.
func (g *group) recover() error {
	d, replaces := g.disk, g.modes[g.disk.db].Generation
	switch {
	case replaces == 0:
		return errors.New("the database has no Raft group")
	case g.candidate():
		g.mandate = mandate{g.now + recoverWithin, g.ring}
		return nil
	case g.health.DiskFull:
		return errors.New("the disk is full: free some space, or recover on another node")
	}
	g.stop()
	if !d.exists && !d.prepareSpare() {
		return errStoreBusy
	}
	d.markLost() // it is about to apply entries that may never be committed
	a := applier{disk: d, catchingUp: math.MaxUint64, recovering: true}
	for d.state.index < d.last {
		if err := a.apply(d.logged(d.state.index + 1).entry); err != nil {
			g.warn(d.db, "recovery omits the end of the log: %v", err)
			break
		}
	}
	if a.omitted > 0 {
		g.warn(d.db, "recovery deletes the keys of %d logged changes that cannot be applied", a.omitted)
	}
	if d.damaged && !g.giveUpUnreadable() {
		return errStoreBusy
	}
	d.startGeneration(replaces)
	g.recovered = d.generation
	g.fsync, g.mandate = g.fsyncs.request(), mandate{g.now + recoverWithin, g.ring}
	g.effects.Unsettled |= ring.OneDatabase(d.db)
	g.warn(d.db, "recovering from this node's rows; acknowledged writes that it lacks are lost")
	return nil
}

// giveUpUnreadable deletes the unreadable rows and logs their keys. It returns false if it must be repeated.
func (g *group) giveUpUnreadable() (done bool) {
	const keysLogged, bytesLogged = 100, 200
	db, dropped := g.disk.db, 0
	done = g.disk.dropUnreadable(func(stored []byte) {
		dropped++
		if dropped <= keysLogged {
			_, key := ring.DatabaseOf(stored)
			g.notify(Notice{
				DB: db, Warning: true, Text: "DATA LOSS: recovery deletes an unreadable key. Restore it from a backup",
				Key: string(key[:min(len(key), bytesLogged)]),
			})
		}
	})
	if dropped > keysLogged {
		g.warn(db, "DATA LOSS: recovery deletes %d more unreadable keys", dropped-keysLogged)
	}
	return done
}

// maxRepeats is how often a node repeats an operator's recovery.
const maxRepeats = 10

// mustRepeatRecovery reports whether a recovered replica has met a corrupt row before it had a second voter. Only a
// replica that is known to be damaged is read in full, so its recovery may have missed that row. The wait leaves the
// store time to remove the corrupt block.
func (g *group) mustRepeatRecovery() bool {
	d := g.disk
	if !d.lost || !d.damaged || d.generation != g.recovered || d.generation != g.modes[d.db].Generation {
		return false
	}
	onlyVoter := slices.Equal(d.state.conf.Voters, []uint64{d.replica}) && len(d.state.conf.VotersOutgoing) == 0
	return onlyVoter && g.now >= g.mandate.until && g.repeats < maxRepeats
}

// decidingVoters returns the half of a joint configuration on which an election depends: the outgoing voters if only
// they lack a majority among the connected replicas, and otherwise the incoming ones. A voter whose node has a new
// replica is listed as node 0, so that the new one is not counted for it.
func (g *group) decidingVoters() (nodes []ring.NodeID) {
	s := &g.disk.state
	if !g.reachesMajority(s.conf.Voters) || g.reachesMajority(s.conf.VotersOutgoing) {
		return s.nodesOf(s.conf.Voters)
	}
	incoming := s.nodesOf(s.conf.Voters)
	nodes = s.nodesOf(s.conf.VotersOutgoing)
	for i, id := range s.conf.VotersOutgoing {
		if !slices.Contains(s.conf.Voters, id) && slices.Contains(incoming, nodes[i]) {
			nodes[i] = 0
		}
	}
	return nodes
}

// reachesMajority reports whether most of some replicas run on this node or on connected ones.
func (g *group) reachesMajority(replicas []uint64) bool {
	running := 0
	for _, id := range replicas {
		a := g.advertOf(g.disk.state.nodeOf(id), g.disk.db)
		if a != nil && a.replica == id || g.replica != nil && g.replica.id == id {
			running++
		}
	}
	return 2*running > len(replicas)
}
