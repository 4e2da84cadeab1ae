package coord

import (
	"fmt"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// In a cluster with sites, the machine's ring map shows its own site only (ring.Map.SeenFrom). Quorums, the election,
// hints, locks and leases therefore never wait for another site. Two things cross:
//   - A coordinator sends each write once to each other site, and nobody waits for it; see crossing.
//   - An operation that needs one order runs in the home site; see remoteCaller.

// sites is what the machine knows beyond its own site.
type sites struct {
	whole  *ring.Map
	all    ring.Sites
	own    ring.SiteID
	others []otherSite          // nil without sites
	far    map[ring.NodeID]bool // the members of other sites; only true entries

	home      ring.SiteID // the one that acts as home: that of the map, unless another has taken over
	takeover  string      // the name of the site that has; "": none
	away      bool        // this site must not run the operations that need one order
	moveSeen  int64       // since when the home site is known to move; 0: it does not
	self      ring.NodeID
	returning map[ring.NodeID]int64 // the members of the home site that do not act as such yet, and since when
	started   int64                 // when the first map was installed
}

// otherSite is the owners in another site.
type otherSite struct {
	id     ring.SiteID
	owners [][]ring.NodeID // by partition
}

func (s *sites) install(now int64, r *ring.Map, self ring.NodeID) {
	if s.whole == nil {
		s.started = now
	}
	s.self = self
	was := s.all.Move.Since
	s.whole, s.all, s.own, s.others, s.far = r, r.Sites(), r.SiteOf(self), nil, nil
	if move := s.all.Move; !move.Active() {
		s.moveSeen = 0
	} else if move.Since != was {
		s.moveSeen = now
	}
	if r.HasSites() {
		s.findOthers()
	}
	s.findHome()
}

func (s *sites) findOthers() {
	s.far = map[ring.NodeID]bool{}
	for _, site := range s.all.InOrder() {
		if site.ID == s.own {
			continue
		}
		for _, x := range s.whole.MembersOf(site.ID) {
			s.far[x.ID] = true
		}
		other := otherSite{id: site.ID, owners: make([][]ring.NodeID, s.whole.Q)}
		for p, owners := range s.whole.Owners {
			other.owners[p] = s.whole.InSite(site.ID, owners)
		}
		s.others = append(s.others, other)
	}
}

func (s *sites) findHome() {
	s.home = s.all.Home
	if site, ok := s.all.ByName(s.takeover); ok && site.ID != s.all.Home {
		s.home = site.ID
	} else {
		s.takeover = ""
	}
	_, returning := s.returning[s.self]
	s.away = s.home != s.own || s.moving() || returning
}

// moving reports whether no site acts as home, because the home site is being moved.
func (s *sites) moving() bool { return s.moveSeen != 0 && s.takeover == "" }

// awaitsMove reports whether what needs the home site still waits for the end of a move.
func (s *sites) awaitsMove(now, timeout int64) bool {
	return s.moving() && now < s.moveSeen+movePatience*timeout
}

// locksForAll reports whether this site grants locks to transactions that need one order.
func (s *sites) locksForAll() bool { return s.home == s.own && !s.moving() }

// handsOver reports whether this site would act as home but for a move. It then finishes the transactions that hold its
// locks, because the new home site knows nothing of those.
func (s *sites) handsOver() bool {
	_, returning := s.returning[s.self]
	return s.home == s.own && s.moving() && !returning
}

// isFar reports whether a peer is in another site.
func (s *sites) isFar(peer ring.NodeID) bool { return s.far != nil && s.far[peer] }

// homeOwners returns a partition's owners in the site that acts as home, or nil if that is this one.
func (s *sites) homeOwners(p ring.Partition) []ring.NodeID {
	for i := range s.others {
		if s.others[i].id == s.home {
			return s.others[i].owners[p]
		}
	}
	return nil
}

// classOf returns types.Local for an operation that this site runs itself.
func (s *sites) classOf(op *wire.Op) types.Class {
	if !s.away {
		return types.Local
	}
	return op.Class(s.all.Rules)
}

// readsAtHome reports whether a rule sends some of this site's reads to another one.
func (s *sites) readsAtHome() bool {
	return s.away && slices.ContainsFunc(s.all.Rules, func(r ring.SiteRule) bool { return r.Place == ring.AlwaysHome })
}

func (s *sites) hasHomeRule(key []byte) bool { return s.all.Rules.PlaceOf(key) == ring.AlwaysHome }

// namesOnlyHomeKeys reports whether every key that an operation names has a home rule.
func (s *sites) namesOnlyHomeKeys(op *wire.Op) bool {
	only := true
	types.NamedKeys(op.Code, op.Key, op.Args, func(key []byte, _ types.Code, _ [][]byte) {
		only = only && s.hasHomeRule(key)
	})
	return only
}

// decides reports whether the owners in this site may vote on an operation, which has touched the keys of g, if that
// is not nil.
func (s *sites) decides(op *wire.Op, o *origin, g *group) bool {
	if !s.away || o.finishing {
		return true
	}
	isLocal := op.Place(s.all.Rules) == ring.AlwaysHere
	for i := 0; isLocal && g != nil && i < len(g.keys); i++ {
		isLocal = s.all.Rules.PlaceOf(g.keys[i].Key) == ring.AlwaysHere
	}
	return isLocal
}

// usesUndeclaredHomeKey reports whether an operation has run a script outside the home site, and has touched a key with
// a home rule although it names none. g has its keys, and space its outcome.
func (s *sites) usesUndeclaredHomeKey(op *wire.Op, g *group, space *types.Space) bool {
	if !s.away || op.AtHome || space.Attempts() == 0 {
		return false
	}
	hasHomeRule := func(k wire.KeyRow) bool { return s.hasHomeRule(k.Key) }
	return slices.ContainsFunc(g.keys, hasHomeRule) && op.Place(s.all.Rules) != ring.AlwaysHome
}

// SetTakeover makes a site act as home, as far as this node is concerned. An empty name ends that. If the home site is
// only cut off, a conditional write then has a winner on each side.
func (m *Machine) SetTakeover(name string) error {
	s := &m.sites
	if site, _ := s.all.ByName(name); name != "" && site.Replicas == 0 {
		return fmt.Errorf("no site with replicas is named %q", name)
	}
	s.takeover = name
	s.findHome()
	return nil
}

// SetReturning says whether this node, which is in the home site, may lack the writes of a takeover.
func (m *Machine) SetReturning(now int64, returning bool) {
	if m.sites.whole != nil {
		m.PeerReturning(now, m.cfg.Self, returning)
		m.sites.findHome()
	}
}

// PeerReturning says the same of a peer.
func (m *Machine) PeerReturning(now int64, peer ring.NodeID, returning bool) {
	s := &m.sites
	switch _, known := s.returning[peer]; {
	case !returning:
		delete(s.returning, peer)
	case s.returning == nil:
		s.returning = map[ring.NodeID]int64{peer: now}
	case !known:
		s.returning[peer] = now
	}
}

// Takeover returns the name of the site that acts as home in place of the ring map's, or "".
func (m *Machine) Takeover() string { return m.sites.takeover }

// Away reports whether the commands that need one order run outside this node's site.
func (m *Machine) Away() bool { return m.sites.away }

// StillDecides reports whether this node still evaluates or replicates a write that began no later than the given time,
// or has a transaction to finish: see sites.handsOver.
func (m *Machine) StillDecides(then int64) bool {
	for p := range m.ops.all {
		if (p.timer.begun <= then || p.origin.finishing) && p.op.Code.Write() && p.coordinatedHere() {
			return true
		}
	}
	return m.keeper.anyOrdered()
}
