package strong

import (
	"slices"

	"shoal/ring"
)

// handover is the state of a steward's attempts to make another replica the leader.
type handover struct {
	successor uint64 // 0: there is no attempt
	asked     bool   // Raft is transferring the leadership
	yielding  bool   // the attempt only restores the order of the owners
	endsAt    int64
	nextAt    int64 // no attempt begins earlier
	yieldAt   int64 // nor does one that yields

	wantedUntil int64       // a peer has asked for a new term: see msgNewTerm
	relay       ring.NodeID // that has passed its request on; 0: none
}

// preferAfter is the age, in ms, of a leadership and a connection before a fit leader yields to an earlier owner.
const preferAfter = 5000

// beginHandover chooses the first of the nodes that can lead, and reports whether there is one.
func (s *steward) beginHandover(nodes []ring.NodeID) bool {
	h := &s.handover
	if s.now < h.nextAt {
		return false
	}
	for _, node := range nodes {
		a := s.advertOf(node, s.disk.db)
		if a != nil && a.fit && s.disk.state.votes(a.replica) && slices.Contains(s.inSync(), a.replica) {
			within := s.times(s.disk.db).handOverWithin
			h.successor, h.endsAt, h.nextAt = a.replica, s.now+within, s.now+2*within
			return true
		}
	}
	return false
}

// yieldToEarlierOwner begins a handover if both nodes have been there for a while. A leader that is no owner yields to
// any, at once.
//
// Invariant: a failed attempt delays only its own repetition. Requests wait for the other handovers.
func (s *steward) yieldToEarlierOwner() bool {
	owners := s.owners(s.disk.db)
	rank := slices.Index(owners, s.cfg.Self)
	if rank < 0 {
		return s.beginHandover(owners)
	}
	if s.now < s.since+preferAfter || s.now < s.handover.yieldAt {
		return false
	}
	for i, owner := range owners[:rank] {
		if s.cfg.StableLeader && s.disk.db == 0 && !s.ring.Prefers(owner) && !s.bringsHome(owner) {
			continue
		}
		at, connected := s.findPeer(owner)
		if connected && s.now >= s.peers[at].since+preferAfter && s.beginHandover(owners[i:i+1]) {
			h := &s.handover
			h.yielding, h.yieldAt, h.nextAt = true, h.nextAt+preferAfter, 0
			return true
		}
	}
	return false
}

// bringsHome reports whether a node is in the home site, and this one is not.
func (s *steward) bringsHome(node ring.NodeID) bool {
	return !s.ring.Near(node, s.cfg.Self) && s.ring.SiteOf(node) == s.ring.Sites().Home
}

// wantNewTerm notes a peer's request. relay is the node that has passed it on, or 0.
func (s *steward) wantNewTerm(relay ring.NodeID) {
	s.handover.wantedUntil, s.handover.relay = s.now+2*askEvery, relay
}

// grantNewTerm begins the handover that a peer has asked for. If the peer reaches only a relay, that must lead.
func (s *steward) grantNewTerm() bool {
	switch h := &s.handover; {
	case s.now >= h.wantedUntil:
		return false
	case h.relay != 0:
		return s.beginHandover([]ring.NodeID{h.relay})
	}
	return s.beginHandover(s.owners(s.disk.db))
}

func (s *steward) handingOver() bool { return s.handover.successor != 0 }

// handOver transfers the leadership, if a successor is chosen. All writes must be applied.
func (s *steward) handOver() {
	if h := &s.handover; h.successor != 0 && !h.asked {
		h.asked = true
		s.node.TransferLeader(h.successor)
	}
}

// endLateHandover gives up an attempt whose time has passed. One that is needed lasts as long as Raft keeps trying.
func (s *steward) endLateHandover() {
	h := &s.handover
	if !s.handingOver() || s.now < h.endsAt {
		return
	}
	if h.yielding {
		s.node.TransferLeader(s.links.self) // this cancels a transfer
	}
	if s.node.BasicStatus().LeadTransferee == 0 {
		h.successor, h.asked, h.yielding = 0, false, false
	}
}
