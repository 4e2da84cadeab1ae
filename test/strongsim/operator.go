package strongsim

import (
	"cmp"
	"slices"
	"strconv"

	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/ring"
)

// This file stands for the operator, and for the agreement on ring maps. In a run without merging clients it also moves
// partitions, without waiting for their learners, so that the owners of strong databases change more abruptly.

const (
	maxNodes     = 9    // that ever exist in a run
	recoverAfter = 2500 // ms without service, if a majority may be lost
)

func (w *world) ring() *ring.Map { return w.maps[len(w.maps)-1] }

// bootstrap starts the cluster.
func (w *world) bootstrap() {
	var members []ring.Member
	for i := range w.config.nodes {
		members = append(members, w.memberOf(ring.NodeID(i+1)))
	}
	first := ring.NewMap(ring.ClusterID{1}, [32]byte{}, w.config.replicas, 4, members...).AtLevel(ring.LatestLevel)
	w.maps = append(w.maps, must(first.WithFoundingSites(members)))
	for range members {
		w.addNode(member.Origin{})
	}
	for _, number := range w.config.databases {
		db := &database{number: number, generations: map[uint64]*generation{}}
		w.databases = append(w.databases, db)
		w.setMode(db, ring.Strong)
	}
	w.connectAll()
	w.every(40, w.connectAll)
	w.every(150, w.operate)
	if w.config.clockJitter {
		w.every(35, w.jitterClocks)
	}
}

func (w *world) memberOf(id ring.NodeID) ring.Member {
	name := "n" + strconv.Itoa(int(id))
	return ring.Member{ID: id, Name: name, Client: name + ":1", Peer: name + ":2", Weight: 1, Site: w.config.siteOf(id)}
}

func (w *world) nextMember() ring.Member { return w.memberOf(ring.NodeID(len(w.nodes) + 1)) }

func (w *world) addNode(origin member.Origin) {
	n := &node{w: w, id: ring.NodeID(len(w.nodes) + 1), origin: origin}
	n.disk = newDisk(surroundings{
		random: w.random, largeFrom: w.config.limits.LargeFrom, newActor: n.newActor, onPut: n.stored,
		onMap: func() { w.observe(n) }, // a generation that it has just started is judged by the old map
	}, w.ring())
	w.nodes = append(w.nodes, n)
	n.start()
}

// decide makes a map the next one. Each node learns of it late, or from a peer.
func (w *world) decide(m *ring.Map, why string) {
	if len(m.Members) < len(w.ring().Members) {
		w.coverage["nodes removed"]++
	}
	w.maps = append(w.maps, m)
	for _, db := range w.databases {
		w.log("map %d (%s): database %d is %v on %d", m.Epoch, why, db.number, m.Modes()[db.number],
			m.OwnersOf(m.Home(db.number)))
	}
	for _, n := range w.running() {
		w.deliverMap(n)
	}
}

func (w *world) deliverMap(n *node) {
	m := w.ring()
	n.later(w.random.delay(w.config.mapDelay), func() {
		n.post(func(now int64) {
			if w.now >= n.undiscoveredUntil {
				n.member.Adopt(now, m)
			}
			if n.disk.ring.Epoch < m.Epoch && m == w.ring() { // it is undiscovered, or its disk is full
				n.later(100, func() { w.deliverMap(n) })
			}
		})
	})
}

// propose has a node's map decided, unless another comes first or the attempt fails. The node need not survive that.
func (w *world) propose(n *node, m *ring.Map) {
	w.checkProposal(n, m)
	n.proposing = true
	delay := w.random.delay(10)
	n.later(delay, func() { n.proposing = false })
	w.after(delay, func() {
		if m.Epoch == w.ring().Epoch+1 && (!w.faulty || w.random.percent(70)) {
			w.decide(m, "proposed by node "+strconv.Itoa(int(n.id)))
		}
	})
}

func (w *world) setMode(db *database, mode ring.Mode) {
	modes := w.ring().Modes()
	if modes[db.number].Mode != mode && (modes[db.number].Mode != ring.Merging || mode != ring.BecomingMerging) {
		modes[db.number].Mode = mode
		w.decide(w.ring().WithModes(modes), "mode")
	}
}

func (w *world) join(*node) {
	if len(w.nodes) < maxNodes {
		w.decide(must(w.ring().PlanJoin(w.nextMember(), nil)), "join")
		w.addNode(member.Origin{})
	}
}

func (w *world) leave(n *node) {
	if m, err := w.ring().PlanState(n.id, nil, ring.Leaving); err == nil {
		w.decide(m, "leave")
	}
}

// loseNode destroys a node. The operator replaces it later, or declares it lost.
func (w *world) loseNode(n *node) {
	if len(w.nodes) >= maxNodes || !w.ring().Knows(n.id) {
		return
	}
	w.noteStateLoss(n)
	n.remove()
	w.destroy(n, func() { n.disk.merging = newMergingStore(n.disk) })
	w.after(w.duration(), func() {
		if !w.ring().Knows(n.id) {
			return
		}
		if m, err := w.ring().PlanState(n.id, nil, ring.Lost); err == nil && w.random.percent(40) {
			w.decide(m, "lost")
			return
		}
		replaced, _ := w.ring().Member(n.id)
		replacement := w.nextMember()
		replacement.Site = replaced.Site
		w.decide(must(w.ring().WithReplacement(n.id, replacement)), "replace")
		w.addNode(member.Origin{Replaces: true})
	})
}

func (w *world) operate() {
	for _, x := range w.ring().Members {
		if !w.config.bothModes && w.random.percent(70) {
			w.move(w.node(x.ID), x.State)
		}
	}
	for _, db := range w.databases {
		w.watch(db)
	}
}

// move takes a node's next step in a change of the ring.
func (w *world) move(n *node, state ring.MemberState) {
	m := w.ring()
	if state != ring.Lost && (!n.awake() || n.disk.ring.Epoch != m.Epoch) {
		return
	}
	if next := cmp.Or(
		m.WithPositionsTaken(n.id, func(ring.Partition, ring.NodeID) bool { return true }),
		m.WithPositionsReleased(n.id, func(ring.Partition) bool { return true }),
	); next != nil {
		w.decide(next, "move")
	} else if next := m.Without(n.id); next != nil &&
		(state == ring.Lost || state == ring.Leaving && len(n.inbox) == 0 && !n.member.Strong.HoldsReplicas()) {
		w.decide(next, "exit")
		n.remove()
	}
}

// leader returns the running node that leads the current generation of a database in the highest term, or nil.
func (w *world) leader(db *database) (leader *node, status strong.Status) {
	for _, n := range w.nodes {
		if s := n.statuses[db.number]; s.Role == strong.Leader && s.Generation == w.generationOf(db) &&
			s.Term > status.Term {
			leader, status = n, s
		}
	}
	return leader, status
}

func (w *world) generationOf(db *database) uint64 {
	return w.ring().Modes()[db.number].Generation
}

// noteStateLoss notes that a node is about to lose durable state. Unless the group is settled and has a majority
// without such nodes, the operator may have to recover it.
func (w *world) noteStateLoss(n *node) {
	for _, db := range w.databases {
		if !slices.Contains(db.lostState, n) {
			db.lostState = append(db.lostState, n)
		}
		db.stateLostAt = w.now
		leader, s := w.leader(db)
		own := n.statuses[db.number]
		soleVoter := own.Role == strong.Retired && !own.Lost && own.Generation != s.Generation && len(own.Voters) == 1
		db.atRisk = db.atRisk || soleVoter // it is the only voter of a generation that the map may name next
		db.atRisk = db.atRisk || leader == nil || !s.Settled || 2*len(db.lostState) >= len(s.Voters)
	}
}

// watch recovers a database that has not served for a while, but only if faults may have destroyed its majority.
func (w *world) watch(db *database) {
	leader, s := w.leader(db)
	if s.Serving && (s.Settled || w.faulty) || w.generationOf(db) == 0 {
		db.servedAt = w.now
	}
	if leader != nil && s.Settled && s.InSync == len(s.Voters) && leader.awake() && w.now > db.stateLostAt+3000 {
		db.lostState = slices.DeleteFunc(db.lostState, func(n *node) bool { return !n.disk.hasCorruptRow() })
		db.atRisk = db.atRisk && len(db.lostState) > 0
	}
	patience := recoverAfter + 80*w.config.distance // a snapshot takes a round trip for each chunk
	if !db.atRisk || w.now < db.servedAt+patience || len(w.running()) == 0 {
		return
	}
	db.servedAt = w.now
	w.recoverOn(slices.MaxFunc(w.running(), func(x, y *node) int {
		rank := func(n *node) []uint64 {
			if s := n.statuses[db.number]; s.Generation == w.generationOf(db) {
				return []uint64{s.LastTerm, s.LastIndex}
			}
			return nil
		}
		return slices.Compare(rank(x), rank(y))
	}), db)
}

func (w *world) recoverOn(n *node, db *database) {
	n.post(func(now int64) {
		w.observe(n)
		from, intact := n.statuses[db.number], !n.disk.hasCorruptRow()
		w.noteStateLoss(n) // if the recovery is interrupted, the replica is lost
		n.recovering, n.recoveries[db.number] = true, recovery{w.now, n.disk.ring}
		err := n.member.Strong.Recover(now, db.number)
		n.recovering = false
		w.log("node %d recovers database %d: %v", n.id, db.number, err)
		for _, s := range n.member.Strong.Statuses() {
			if s.DB == db.number && s.Generation != from.Generation {
				w.recovered(n, db, from, s, intact)
			}
		}
	})
}
