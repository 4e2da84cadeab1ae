package node

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/executor"
	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// joinTimeout is how long a member waits for agreement on the map that admits a node.
const joinTimeout = 3 * time.Second

// membership reads the ring map, proposes changes to it and admits new members. member.Roster makes the decisions.
type membership struct {
	env
	executors *executor.Set
	book      *addressBook
	ask       requester
	users     *catalog.Users
	survivors []ring.Member // of the RING FORCE that caused this start, if one did
}

var _ admin.Membership = (*membership)(nil)

func (s *membership) Map() *ring.Map           { return s.executors.Map() }
func (s *membership) Live(id ring.NodeID) bool { return s.executors.Live(id) }
func (s *membership) Away(id ring.NodeID) bool { return s.executors.Away(id) }

func (s *membership) Restarting(id ring.NodeID) bool {
	return slices.ContainsFunc(s.survivors, func(x ring.Member) bool { return x.ID == id }) && !s.executors.Met(id)
}

func (s *membership) Propose(m *ring.Map, plan admin.Planner) error {
	return s.executors.Propose(m, plan)
}

func (s *membership) Withdraw(next *ring.Map) bool { return s.executors.Withdraw(next) }

func (s *membership) Gone(x ring.Member) error {
	found := s.checkAddress(x)
	found.Alive = found.Alive || errors.Is(found.Err, errBehindBrokenLink)
	return s.executors.CheckGone(x, found)
}

// welcome returns what a node without a ring map needs to start as a member of m.
func (s *membership) welcome(m *ring.Map, id ring.NodeID) reply {
	return reply{Map: m.Append(nil), Users: s.users.All(), Replaces: s.executors.Replaces(id)}
}

// admit checks the join request of a node at a feature level, proposes the next map and waits for agreement on it.
func (s *membership) admit(req member.JoinRequest, level ring.Level) reply {
	m, id := s.Map(), req.Member.ID
	if m == nil {
		return reply{Retry: "that node has no ring map yet"}
	}
	if err := member.CheckLevel(m, level); err != nil {
		return declined(err)
	}
	if _, ok := m.Member(id); ok {
		return s.welcome(m, id)
	}
	deadline := time.Now().Add(joinTimeout)
	var found member.Probe
	old, replaces := member.Namesake(m, req.Member)
	if replaces {
		found = s.checkAddress(old)
	}
	if err := s.executors.ProposeJoin(m, req, found); err != nil {
		return declined(err)
	}
	if replaces {
		s.log.Warn("replacing a lost member with a node of the same name that has an empty data directory",
			"name", old.Name, "old", old.ID.Hex(), "new", id.Hex())
	}
	for ; time.Now().Before(deadline); s.tasks.Sleep(pollEvery) {
		now := s.Map()
		switch _, ok := now.Member(id); {
		case ok:
			return s.welcome(now, id)
		case now.Epoch > m.Epoch:
			return reply{Retry: "another change of the ring map came first"}
		case s.tasks.Stopping():
			return reply{Retry: "that node is stopping"}
		}
	}
	return reply{Retry: "a majority of the members has not agreed to the next ring map yet"}
}

var errBehindBrokenLink = errors.New("another member is still connected to it")

// checkAddress finds out which node, if any, answers at a member's last known address. A firewall between two members
// may refuse connections, so a refusal does not count while a third member reaches the node.
func (s *membership) checkAddress(old ring.Member) member.Probe {
	addr := old.Peer
	if m := s.book.current.Load(); m != nil {
		if x, ok := m.Member(old.ID); ok {
			addr = x.Peer
		}
	}
	if via := s.executors.Via(old.ID); via != 0 && via != old.ID {
		return member.Probe{Addr: addr, Err: errBehindBrokenLink}
	}
	ctx, cancel := context.WithTimeout(s.tasks.Ctx, probeTimeout)
	defer cancel()
	err := errUnresolved
	for _, at := range s.ask.addresses(ctx, addr) {
		var id tcp.Identity
		id, err = s.ask.transport.Probe(ctx, at)
		switch {
		case err == nil && id.Node == old.ID:
			return member.Probe{Alive: true}
		case errors.Is(err, tcp.ErrSelf) || errors.Is(err, syscall.ECONNREFUSED):
			err = nil
		}
		if err != nil {
			break
		}
	}
	return member.Probe{Vacant: err == nil, Addr: addr, Err: err}
}
