package ring

import (
	"errors"
	"fmt"
	"slices"
)

// A partition changes owners one replica position at a time. Map.Next only records the target; it commits to nothing,
// and may be replanned or dropped at any time. A target owner first copies the data as a learner, then takes a position
// by proposing a map that also records its predecessor. The predecessor has stopped serving by the time the new owner
// starts: see package antientropy.

// ErrLast is returned when the last staying member tries to leave.
var ErrLast = errors.New("ring: no member would be left to own the data")

// ErrLost is returned on an attempt to reinstate a member that was declared lost. Other nodes have stopped waiting for
// its data, and would have to wait again.
var ErrLost = errors.New("ring: the node was forgotten, and can rejoin only with an empty data directory")

// of returns a partition's entry in a table that may be nil.
func of(lists [][]NodeID, p int) []NodeID {
	if lists == nil {
		return nil
	}
	return lists[p]
}

// NextOf returns a partition's target owners, or nil if it is not moving.
func (m *Map) NextOf(p Partition) []NodeID { return of(m.Next, int(p)) }

// FinalOwnersOf returns a partition's owners once its move, if any, has ended.
func (m *Map) FinalOwnersOf(p Partition) []NodeID {
	if next := m.NextOf(p); next != nil {
		return next
	}
	return m.Owners[p]
}

// IsLearner reports whether a node is a target owner of a partition but not yet an owner.
func (m *Map) IsLearner(p Partition, id NodeID) bool {
	return slices.Contains(m.NextOf(p), id) && m.Position(p, id) < 0 && !m.hides(p)
}

// Assigned reports whether a node is a current or target owner of a partition.
func (m *Map) Assigned(p Partition, id NodeID) bool {
	return m.Position(p, id) >= 0 || m.IsLearner(p, id)
}

// PriorOf returns an owner's predecessor in its replica position: the owner itself if the position was new, and 0 if it
// is unknown.
func (m *Map) PriorOf(p Partition, id NodeID) NodeID {
	if at, prior := m.Position(p, id), of(m.Prior, int(p)); at >= 0 && prior != nil {
		return prior[at]
	}
	return 0
}

// LeftBy reports whether a node gave up a position of the partition without a successor.
func (m *Map) LeftBy(p Partition, id NodeID) bool { return slices.Contains(of(m.Left, int(p)), id) }

// WasOwner reports whether a non-owner is the predecessor of a current owner, or gave up a position without a
// successor.
func (m *Map) WasOwner(p Partition, id NodeID) bool {
	return !m.hides(p) && m.Position(p, id) < 0 && (slices.Contains(of(m.Prior, int(p)), id) || m.LeftBy(p, id))
}

// Knows reports whether the map lists a node.
func (m *Map) Knows(id NodeID) bool {
	_, ok := m.search(id)
	return ok
}

// Lost reports whether no node should wait for id's data, because an operator declared it lost or it is not in the map.
func (m *Map) Lost(id NodeID) bool {
	x, ok := m.Member(id)
	return !ok || x.State == Lost
}

// Moving returns the number of partitions that have not reached their target owners.
func (m *Map) Moving() (n int) {
	for _, list := range m.Next {
		if list != nil {
			n++
		}
	}
	return n
}

// SameOwners reports whether two maps agree on a partition's current and former owners.
func (m *Map) SameOwners(o *Map, p Partition) bool {
	i := int(p)
	return slices.Equal(m.Owners[i], o.Owners[i]) && slices.Equal(of(m.Prior, i), of(o.Prior, i)) &&
		slices.Equal(of(m.Left, i), of(o.Left, i))
}

// OnlyReorders reports whether every partition has the same owners as in an earlier map, in any order.
func (m *Map) OnlyReorders(was *Map) bool { return slices.EqualFunc(m.Owners, was.Owners, sameNodes) }

// sameNodes reports whether two lists of distinct nodes differ at most in their order.
func sameNodes(a, b []NodeID) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(id NodeID) bool { return !slices.Contains(b, id) })
}

// successor returns a modifiable copy with the next epoch. The per-partition lists are shared, and must be replaced
// rather than modified.
func (m *Map) successor() *Map {
	next := *m
	next.Epoch++
	next.Members = slices.Clone(m.Members)
	for _, lists := range []*[][]NodeID{&next.Owners, &next.Next, &next.Prior, &next.Left} {
		was := *lists
		*lists = make([][]NodeID, m.Q)
		copy(*lists, was)
	}
	return &next
}

// tidy gives a successor its normal form, so that equivalent maps compare equal. Empty tables are nil.
func (m *Map) tidy() *Map {
	if m.HasSites() {
		m.dropEmptySites()
		m.sortBySite()
	}
	for _, lists := range []*[][]NodeID{&m.Next, &m.Prior, &m.Left} {
		if !slices.ContainsFunc(*lists, func(list []NodeID) bool { return len(list) > 0 }) {
			*lists = nil
		}
	}
	return m
}

// forget removes a node from Prior and Left.
func (m *Map) forget(id NodeID) {
	replaced(m.Prior, id, 0)
	for p, list := range m.Left {
		if slices.Contains(list, id) {
			m.Left[p] = slices.DeleteFunc(slices.Clone(list), func(x NodeID) bool { return x == id })
		}
	}
}

// plan computes the target owners among the staying members. An unreachable member keeps what it has, and gets only
// what no other can take. A list that only changes its order changes immediately. A preference ends unless its member
// is staying.
func (m *Map) plan(away func(NodeID) bool) *Map {
	preferred := m.preferredID()
	if preferred == 0 {
		m.setPreference("")
	}
	for i, want := range m.targets(away) {
		p := Partition(i)
		m.Next[p] = toFront(want, preferred)
		m.reorder(p, toFront(m.Owners[p], preferred)) // a forced map may have made it an owner
		m.settle(p)
	}
	return m.tidy()
}

// targets returns the owners that each partition should have. Each site assigns its own.
func (m *Map) targets(away func(NodeID) bool) [][]NodeID {
	all := make([][]NodeID, m.Q)
	for _, site := range m.bySite() {
		if site.N == 0 {
			continue
		}
		if len(site.staying()) == 0 { // they are all idle: see Replenished
			for p := range all {
				all[p] = append(all[p], site.FinalOwnersOf(Partition(p))...)
			}
			continue
		}
		for p, want := range assign(site.staying(), m.Q, site.N, site.Owners, m.preferredID()) {
			all[p] = append(all[p], site.reachable(Partition(p), want, away)...)
		}
	}
	return all
}

func (m *Map) staying() []Member {
	return slices.DeleteFunc(slices.Clone(m.Members), func(x Member) bool { return x.State != Staying })
}

// settle finishes the move of a partition whose owners equal its target owners, and puts them in the target order.
func (m *Map) settle(p Partition) {
	if want := m.Next[p]; sameNodes(want, m.Owners[p]) {
		m.Next[p] = nil
		m.reorder(p, want)
	}
}

// reorder puts a partition's owners in the given order. Each keeps its predecessor.
func (m *Map) reorder(p Partition, want []NodeID) {
	have := m.Owners[p]
	if slices.Equal(want, have) {
		return
	}
	m.Owners[p] = want
	if of(m.Prior, int(p)) != nil {
		prior := make([]NodeID, len(want))
		for i, id := range want {
			prior[i] = m.Prior[p][slices.Index(have, id)]
		}
		m.Prior[p] = prior
	}
}

// PlanJoin adds a member and plans the moves that give it its share. away reports unreachable members, and may be nil.
// The errors are those of WithMember.
func (m *Map) PlanJoin(add Member, away func(NodeID) bool) (*Map, error) {
	next, err := m.with(add)
	if err != nil {
		return nil, err
	}
	return next.plan(away), nil
}

// Staged adds a member that gets no partitions until the next plan, whatever triggers that. This lets several nodes
// join together, or one replace another. The errors are those of WithMember.
func (m *Map) Staged(add Member) (*Map, error) {
	next, err := m.with(add)
	if err != nil {
		return nil, err
	}
	return next.tidy(), nil
}

func (m *Map) with(add Member) (*Map, error) {
	if err := m.admits(add); err != nil {
		return nil, err
	}
	next := m.successor()
	add, err := next.enter(add)
	if err != nil {
		return nil, err
	}
	i, _ := m.search(add.ID)
	next.Members = slices.Insert(next.Members, i, add)
	return next, nil
}

// Idle reports whether a member is staying but is neither a current nor a target owner of any partition.
func (m *Map) Idle(id NodeID) bool {
	x, ok := m.Member(id)
	has := func(list []NodeID) bool { return slices.Contains(list, id) }
	return ok && x.State == Staying && !slices.ContainsFunc(m.Owners, has) && !slices.ContainsFunc(m.Next, has)
}

// Planned returns the next map, replanned for the current members.
func (m *Map) Planned(away func(NodeID) bool) *Map { return m.successor().plan(away) }

// PlanChange applies change to a member's weight or state, and replans. The error wraps ErrUnknownID, ErrLast,
// ErrLost, ErrBadMember or ErrHomeEmpty. A site loses its replicas with its last staying member.
func (m *Map) PlanChange(id NodeID, away func(NodeID) bool, change func(*Member)) (*Map, error) {
	i, ok := m.search(id)
	if !ok {
		return nil, fmt.Errorf("%w: %v", ErrUnknownID, id)
	}
	next := m.successor()
	change(&next.Members[i])
	if m.Members[i].State == Lost && next.Members[i].State != Lost {
		return nil, ErrLost
	}
	if err := next.Members[i].Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadMember, err)
	}
	if !slices.ContainsFunc(next.Members, func(x Member) bool { return x.State == Staying }) {
		return nil, ErrLast
	}
	if err := next.vacateSites(); err != nil {
		return nil, err
	}
	return next.plan(away), nil
}

// PlanState is PlanChange for the state only.
func (m *Map) PlanState(id NodeID, away func(NodeID) bool, to MemberState) (*Map, error) {
	return m.PlanChange(id, away, func(x *Member) { x.State = to })
}

// Cancelled returns the next map with all moves cancelled. It also cancels one member's departure; a map may change
// only one member (see checkNext). A partition without an owner in the home site, which only a forced map has, keeps
// moving: no home command on it can run until then.
func (m *Map) Cancelled() *Map {
	next := m.successor()
	for p := range next.Next {
		if m.ownedAtHome(Partition(p)) {
			next.Next[p] = nil
		}
	}
	if i := slices.IndexFunc(next.Members, func(x Member) bool { return x.State == Leaving }); i >= 0 {
		next.Members[i].State = Staying
	}
	return next.tidy()
}

// Cancellable reports whether Cancelled would cancel a move or a departure.
func (m *Map) Cancellable() bool {
	for p, want := range m.Next {
		if want != nil && m.ownedAtHome(Partition(p)) {
			return true
		}
	}
	return slices.ContainsFunc(m.Members, func(x Member) bool { return x.State == Leaving })
}

// ownedAtHome reports whether a partition has an owner in the home site, or there are no sites.
func (m *Map) ownedAtHome(p Partition) bool {
	return !m.HasSites() || len(m.InSite(m.Sites().Home, m.Owners[p])) > 0
}

// WithPositionsTaken returns the next map, in which by takes a position in each partition where it is a target owner
// and may returns true. may receives the previous holder, or 0 if the position is new. WithPositionsTaken returns nil
// if nothing changes, and while the home site moves.
func (m *Map) WithPositionsTaken(by NodeID, may func(p Partition, from NodeID) bool) *Map {
	if m.Sites().Move.Active() {
		return nil
	}
	var next *Map
	preferred := m.preferredID()
	for i := range m.Q {
		p := Partition(i)
		if !m.IsLearner(p, by) {
			continue
		}
		from := m.DonorFor(p, by)
		if have, _, n := m.listsNear(p, by); from == 0 && len(have) >= n || !may(p, from) {
			continue
		}
		if next == nil {
			next = m.successor()
		}
		list, prior := slices.Clone(m.Owners[p]), make([]NodeID, len(m.Owners[p]))
		copy(prior, next.Prior[p])
		if from == 0 {
			list, prior = append(list, by), append(prior, by)
		} else {
			at := slices.Index(list, from)
			list[at], prior[at] = by, from
		}
		next.Owners[p], next.Prior[p] = list, prior
		next.reorder(p, toFront(list, preferred))
		next.Left[p] = slices.DeleteFunc(slices.Clone(next.Left[p]), func(id NodeID) bool { return id == by })
		next.settle(p)
	}
	if next == nil {
		return nil
	}
	return next.tidy()
}

// DonorFor returns the owner whose position a target owner will take. It returns 0 while the partition has fewer than N
// owners, because the node then takes a new position; no position is ever vacant. Only the node's site counts.
func (m *Map) DonorFor(p Partition, to NodeID) NodeID {
	have, want, n := m.listsNear(p, to)
	if len(have) < n {
		return 0
	}
	turn := 0
	for _, id := range want[:slices.Index(want, to)] {
		if !slices.Contains(have, id) {
			turn++
		}
	}
	for _, id := range have {
		if slices.Contains(want, id) {
			continue
		}
		if turn == 0 {
			return id
		}
		turn--
	}
	return 0
}

// WithPositionsReleased returns the next map, in which by is removed from each owner list that is to shrink and for
// which may returns true. It returns nil if nothing changes, and while the home site moves. Each list keeps an owner
// that is not lost, because no node could take over a partition from lost owners alone.
func (m *Map) WithPositionsReleased(by NodeID, may func(p Partition) bool) *Map {
	if m.Sites().Move.Active() {
		return nil
	}
	var next *Map
	for i := range m.Q {
		p := Partition(i)
		have, want, at := m.Owners[p], m.NextOf(p), m.Position(p, by)
		if at < 0 || slices.Contains(want, by) || !m.Shrinks(p, by) || !m.hasOther(p, by) || !may(p) {
			continue
		}
		if next == nil {
			next = m.successor()
		}
		next.Owners[p] = slices.Delete(slices.Clone(have), at, at+1)
		next.Left[p] = append(slices.Clone(next.Left[p]), by)
		if next.Prior[p] != nil {
			next.Prior[p] = slices.Delete(slices.Clone(next.Prior[p]), at, at+1)
		}
		next.settle(p)
	}
	if next == nil {
		return nil
	}
	return next.tidy()
}

// hasOther reports whether a partition has an owner other than by that is not lost. It must be in the same site, unless
// that gives the partition up.
func (m *Map) hasOther(p Partition, by NodeID) bool {
	owners, want, _ := m.listsNear(p, by)
	if len(want) == 0 {
		owners = m.Owners[p]
	}
	return slices.ContainsFunc(owners, func(id NodeID) bool { return id != by && !m.Lost(id) })
}

// Without returns the next map without a member, or nil unless the member is neither a current nor a target owner.
func (m *Map) Without(id NodeID) *Map {
	at, ok := m.search(id)
	if !ok || slices.ContainsFunc(m.Owners, func(list []NodeID) bool { return slices.Contains(list, id) }) ||
		slices.ContainsFunc(m.Next, func(list []NodeID) bool { return slices.Contains(list, id) }) {
		return nil
	}
	next := m.successor()
	next.Members = slices.Delete(next.Members, at, at+1)
	next.forget(id)
	return next.tidy()
}
