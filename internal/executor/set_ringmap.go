package executor

import (
	"cmp"
	"errors"
	"fmt"

	"shoal/internal/admin"
	"shoal/internal/member"
	"shoal/ring"
)

// The first executor speaks for the node about members and ring maps.

// Map returns the agreed ring map; nil until the node has one. All executors have reached it on return.
func (s *Set) Map() (m *ring.Map) {
	x := s.first()
	x.locked(func() { m = x.member.Map() })
	if m != nil && s.board.lags(m) {
		s.Adopt(m)
	}
	return m
}

// Adopt installs a map of this cluster, if it is newer than the node's.
func (s *Set) Adopt(m *ring.Map) {
	for _, x := range s.all {
		x.tick(func(now int64) { x.member.Adopt(now, m) })
	}
}

// Propose proposes the successor of a ring map, ahead of moves. plan runs under the lock.
func (s *Set) Propose(m *ring.Map, plan admin.Planner) (err error) {
	x := s.first()
	x.tick(func(now int64) {
		if x.member.Map().Epoch != m.Epoch {
			err = errors.New("the ring map has just changed")
			return
		}
		var next *ring.Map
		if next, err = plan(m, func(id ring.NodeID) bool { return x.member.Roster.Away(now, id) }); err != nil {
			return
		}
		if err = x.member.ProposeUrgent(now, next); err != nil {
			err = fmt.Errorf("another change of the ring map is in progress: %w", err)
		}
	})
	return err
}

// Withdraw is ring.Agreement.Withdraw.
func (s *Set) Withdraw(next *ring.Map) (withdrawn bool) {
	x := s.first()
	x.locked(func() { withdrawn = x.member.Withdraw(next) })
	return withdrawn
}

// ProposeJoin proposes the successor of a ring map that admits a node; see member.Roster.Successor.
func (s *Set) ProposeJoin(m *ring.Map, req member.JoinRequest, found member.Probe) error {
	x := s.first()
	return s.Propose(m, func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
		next, err := x.member.Roster.Successor(x.clock.Now(), m, req, found)
		if errors.As(err, new(member.Refusal)) {
			return nil, err
		}
		return next, cmp.Or(x.member.Roster.CheckMajority(m), err)
	})
}

// Away is member.Roster.Away.
func (s *Set) Away(id ring.NodeID) (away bool) {
	x := s.first()
	x.locked(func() { away = x.member.Roster.Away(x.clock.Now(), id) })
	return away
}

// Met is member.Roster.Met.
func (s *Set) Met(id ring.NodeID) (met bool) {
	x := s.first()
	x.locked(func() { met = x.member.Roster.Met(id) })
	return met
}

// CheckGone is member.Roster.CheckGone.
func (s *Set) CheckGone(old ring.Member, found member.Probe) (err error) {
	x := s.first()
	x.locked(func() { err = x.member.Roster.CheckGone(old, found) })
	return err
}

// Replaces is member.Roster.Replaces.
func (s *Set) Replaces(id ring.NodeID) (replaces bool) {
	x := s.first()
	x.locked(func() { replaces = x.member.Roster.Replaces(id) })
	return replaces
}

// HasLeft reports whether this node has left the cluster at an operator's request.
func (s *Set) HasLeft() (left bool) {
	x := s.first()
	x.locked(func() { left = x.service.leftKnownBy != nil })
	return left
}

// Closing is member.Moves.Closing.
func (s *Set) Closing() (closing bool) {
	x := s.first()
	x.locked(func() { closing = x.member.Moves.Closing() })
	return closing
}

// ConfirmLeft records that a member knows that this node has left. It requires HasLeft.
func (s *Set) ConfirmLeft(id ring.NodeID) {
	x := s.first()
	x.locked(func() { x.service.leftKnownBy[id] = true })
}

// Live reports whether a member is this node or connected to it.
func (s *Set) Live(id ring.NodeID) (live bool) {
	x := s.first()
	x.locked(func() { live = id == x.self.ID || x.member.Connected(id) })
	return live
}
