package executor

import (
	"slices"

	"shoal/internal/sentinel"
	"shoal/internal/strong"
	"shoal/ring"
)

// Outlook returns what this node sees of its cluster, without the candidates' boots.
func (s *Set) Outlook() sentinel.Outlook {
	o := s.first().outlook()
	for i := 1; o.Standalone && i < len(s.all); i++ {
		o.Unserved |= s.all[i].outlook().Unserved
	}
	return o
}

func (x *Executor) outlook() sentinel.Outlook {
	x.mu.Lock()
	defer x.mu.Unlock()
	m := x.member.Map()
	if m == nil || x.service.closed || x.service.refusal != "" {
		return sentinel.Outlook{Unserved: ring.AllDatabases}
	}
	o := sentinel.Outlook{Standalone: m.IsStandalone(), Candidates: x.candidates(m)}
	if !o.Standalone {
		if x.missingQuorum() != "" {
			o.Unserved = ring.AllDatabases
		}
		return o
	}
	o.Leader = x.member.Strong.Leader(0)
	for db := range ring.Databases {
		if x.span.HasDatabase(db) && !x.member.Strong.Served(db) {
			o.Unserved |= ring.OneDatabase(db)
		}
	}
	return o
}

// candidates returns the reachable members that could be the master. Each site of a merging cluster has its own.
// The lock is held.
func (x *Executor) candidates(m *ring.Map) (list []sentinel.Candidate) {
	voters, planned := strong.Voters(m, 0), m.FinalOwnersOf(m.Home(0))
	for _, peer := range m.Members {
		self := peer.ID == x.self.ID
		if !self && x.board.topics.Via(peer.ID) == 0 || m.IsStandalone() && !slices.Contains(voters, peer.ID) {
			continue
		}
		if !m.IsStandalone() && !m.Near(peer.ID, x.self.ID) {
			continue
		}
		stopping := self && x.member.Coord.Election.Resigned()
		departs := peer.State != ring.Staying || m.IsStandalone() && !slices.Contains(planned, peer.ID)
		list = append(list, sentinel.Candidate{
			ID: peer.ID, Preferred: m.Prefers(peer.ID),
			Unfit: stopping || departs || x.member.Coord.View.IsSkewed(peer.ID),
		})
	}
	return list
}

// MissingQuorum says why a node with a ring map cannot reach a write quorum; "" if it can.
func (s *Set) MissingQuorum() (why string) {
	x := s.first()
	x.locked(func() { why = x.missingQuorum() })
	return why
}

func (x *Executor) missingQuorum() string {
	m := x.member
	return describeMissingQuorum(m.SiteMap(), x.self.ID, m.WriteQuorum(), m.Connected)
}
