package ring

import (
	"errors"
	"fmt"
	"slices"
)

// A partition changes its owners one place at a time. Next says what is wanted, decides nothing, and may be planned
// again, or dropped, at any moment. A node that is wanted fills itself and takes a place by a map of its own, which
// says who held it before. That node has stopped by the time at which the newcomer acts: see package antientropy.

// ErrLast is why a member cannot leave, for errors.Is.
var ErrLast = errors.New("ring: no member would be left to own the data")

// ErrLost is why a member that was given up is not changed any more, for errors.Is: others have stopped waiting for
// what it knows, and would wait again.
var ErrLost = errors.New("ring: the node was forgotten, and can rejoin only with an empty data directory")

// of is the list of a partition where some partitions may have one.
func of(lists [][]NodeID, p int) []NodeID {
	if lists == nil {
		return nil
	}
	return lists[p]
}

// NextOf is the list of owners that are wanted for a partition, nil when they are those that it has.
func (m *Map) NextOf(p Partition) []NodeID { return of(m.Next, int(p)) }

// Coming reports whether a node is to take a place of a partition.
func (m *Map) Coming(p Partition, id NodeID) bool {
	return slices.Contains(m.NextOf(p), id) && m.Position(p, id) < 0
}

// Concerns reports whether a node owns a partition or is to.
func (m *Map) Concerns(p Partition, id NodeID) bool { return m.Position(p, id) >= 0 || m.Coming(p, id) }

// PriorOf is who held the place of an owner before it: the owner itself where the place was new, 0 when that is not
// known.
func (m *Map) PriorOf(p Partition, id NodeID) NodeID {
	if at, prior := m.Position(p, id), of(m.Prior, int(p)); at >= 0 && prior != nil {
		return prior[at]
	}
	return 0
}

// LeftBy reports whether a node gave up a place of the partition that nobody took.
func (m *Map) LeftBy(p Partition, id NodeID) bool { return slices.Contains(of(m.Left, int(p)), id) }

// Gave reports whether a node that is no owner had a place of the partition, which nobody took or whose owner came
// next.
func (m *Map) Gave(p Partition, id NodeID) bool {
	return m.Position(p, id) < 0 && (slices.Contains(of(m.Prior, int(p)), id) || m.LeftBy(p, id))
}

// Knows reports whether the map lists a node.
func (m *Map) Knows(id NodeID) bool {
	_, ok := m.search(id)
	return ok
}

// Lost reports whether nobody is to wait for what a node may know: an operator has said so, or the map does not list
// it.
func (m *Map) Lost(id NodeID) bool {
	x, ok := m.Member(id)
	return !ok || x.State == Lost
}

// Moving is the number of partitions whose owners are not those wanted.
func (m *Map) Moving() (n int) {
	for _, list := range m.Next {
		if list != nil {
			n++
		}
	}
	return n
}

// SameOwners reports whether two maps say the same of who owns a partition, and who did.
func (m *Map) SameOwners(o *Map, p Partition) bool {
	i := int(p)
	return slices.Equal(m.Owners[i], o.Owners[i]) && slices.Equal(of(m.Prior, i), of(o.Prior, i)) &&
		slices.Equal(of(m.Left, i), of(o.Left, i))
}

// successor is a map of the next epoch to be changed. The lists of the partitions are shared and must not be.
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

// tidy leaves nothing where nothing is said, so that equal maps are equal.
func (m *Map) tidy() *Map {
	for _, lists := range []*[][]NodeID{&m.Next, &m.Prior, &m.Left} {
		if !slices.ContainsFunc(*lists, func(list []NodeID) bool { return len(list) > 0 }) {
			*lists = nil
		}
	}
	return m
}

// forget takes a node out of what was.
func (m *Map) forget(id NodeID) {
	replaced(m.Prior, id, 0)
	for p, list := range m.Left {
		if slices.Contains(list, id) {
			m.Left[p] = slices.DeleteFunc(slices.Clone(list), func(x NodeID) bool { return x == id })
		}
	}
}

// plan sets what is wanted for the members that stay. Who is away keeps what it has and gets nothing new. A list that
// only changes its order does so at once.
func (m *Map) plan(away func(NodeID) bool) *Map {
	var stay []Member
	for _, x := range m.Members {
		if x.State == Staying {
			stay = append(stay, x)
		}
	}
	for p, want := range assign(stay, m.Q, m.N, m.Owners) {
		m.Next[p] = m.reachable(Partition(p), want, away)
		m.settle(Partition(p))
	}
	return m.tidy()
}

// reachable leaves places with who has them where a newcomer is away.
func (m *Map) reachable(p Partition, want []NodeID, away func(NodeID) bool) []NodeID {
	for i := 0; i < len(want); i++ {
		if m.Position(p, want[i]) >= 0 || away == nil || !away(want[i]) {
			continue
		}
		at := slices.IndexFunc(m.Owners[p], func(id NodeID) bool {
			x, _ := m.Member(id)
			return x.State == Staying && !slices.Contains(want, id)
		})
		if at >= 0 {
			want[i] = m.Owners[p][at]
		} else if len(want) > 1 {
			want = slices.Delete(want, i, i+1)
			i--
		}
	}
	return want
}

// settle ends the move of a partition whose owners are those wanted: they get the order that is wanted.
func (m *Map) settle(p Partition) {
	want, have := m.Next[p], m.Owners[p]
	if len(want) != len(have) || slices.ContainsFunc(want, func(id NodeID) bool { return !slices.Contains(have, id) }) {
		return
	}
	if m.Next[p] = nil; slices.Equal(want, have) {
		return
	}
	if m.Owners[p] = want; m.Prior[p] != nil {
		prior := make([]NodeID, len(want))
		for i, id := range want {
			prior[i] = m.Prior[p][slices.Index(have, id)]
		}
		m.Prior[p] = prior
	}
}

// PlanJoin adds a member that is to get its share. away says who cannot be reached, nil: nobody. The errors are those
// of WithMember.
func (m *Map) PlanJoin(add Member, away func(NodeID) bool) (*Map, error) {
	next, err := m.with(add)
	if err != nil {
		return nil, err
	}
	return next.plan(away), nil
}

// Staged adds a member that gets nothing until the next plan, whatever that is made for: so several may come together,
// or one in the place of another. The errors are those of WithMember.
func (m *Map) Staged(add Member) (*Map, error) {
	next, err := m.with(add)
	if err != nil {
		return nil, err
	}
	return next.tidy(), nil
}

func (m *Map) with(add Member) (*Map, error) {
	add = add.normal()
	if err := m.admits(add); err != nil {
		return nil, err
	}
	next := m.successor()
	i, _ := m.search(add.ID)
	next.Members = slices.Insert(next.Members, i, add)
	return next, nil
}

// Idle reports whether a member stays, and neither has a place nor is to get one.
func (m *Map) Idle(id NodeID) bool {
	x, ok := m.Member(id)
	has := func(list []NodeID) bool { return slices.Contains(list, id) }
	return ok && x.State == Staying && !slices.ContainsFunc(m.Owners, has) && !slices.ContainsFunc(m.Next, has)
}

// Planned plans again for the members that there are.
func (m *Map) Planned(away func(NodeID) bool) *Map { return m.successor().plan(away) }

// PlanChange plans again with a member that change has changed: its weight or its state. The error is ErrUnknownID,
// ErrLast, ErrLost or ErrBadMember, wrapped.
func (m *Map) PlanChange(id NodeID, away func(NodeID) bool, change func(*Member)) (*Map, error) {
	i, ok := m.search(id)
	if !ok {
		return nil, fmt.Errorf("%w: %v", ErrUnknownID, id)
	}
	next := m.successor()
	if change(&next.Members[i]); m.Members[i].State == Lost && next.Members[i].State != Lost {
		return nil, ErrLost
	}
	if err := next.Members[i].Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadMember, err)
	}
	if !slices.ContainsFunc(next.Members, func(x Member) bool { return x.State == Staying }) {
		return nil, ErrLast
	}
	return next.plan(away), nil
}

// PlanState is PlanChange of the state alone.
func (m *Map) PlanState(id NodeID, away func(NodeID) bool, to MemberState) (*Map, error) {
	return m.PlanChange(id, away, func(x *Member) { x.State = to })
}

// Cancelled leaves the partitions where they are. A member that was to leave stays; of several, one does (see
// checkNext).
func (m *Map) Cancelled() *Map {
	next := m.successor()
	clear(next.Next)
	if i := slices.IndexFunc(next.Members, func(x Member) bool { return x.State == Leaving }); i >= 0 {
		next.Members[i].State = Staying
	}
	return next.tidy()
}

// Taken gives a node a place in each of the partitions where it is wanted and that may allows, which is told who held
// the place before, 0 where the list gets longer. nil: in none.
func (m *Map) Taken(by NodeID, may func(p Partition, from NodeID) bool) *Map {
	var next *Map
	for i := range m.Q {
		p := Partition(i)
		if !m.Coming(p, by) {
			continue
		}
		from := m.Gives(p, by)
		if from == 0 && len(m.Owners[p]) >= m.N || !may(p, from) {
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
		next.Left[p] = slices.DeleteFunc(slices.Clone(next.Left[p]), func(id NodeID) bool { return id == by })
		next.settle(p)
	}
	if next == nil {
		return nil
	}
	return next.tidy()
}

// Gives is whose place a coming node is to take, 0 when it makes the list longer, as it does while there are fewer than
// N: no place is ever without anybody.
func (m *Map) Gives(p Partition, to NodeID) NodeID {
	have, want := m.Owners[p], m.NextOf(p)
	if len(have) < m.N {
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

// GivenUp takes a node out of the lists that are to get shorter and that may allows. nil: there are none. Somebody who
// is not lost stays in each list: of lost ones alone nobody could ever take the partition over.
func (m *Map) GivenUp(by NodeID, may func(p Partition) bool) *Map {
	var next *Map
	for i := range m.Q {
		p := Partition(i)
		have, want, at := m.Owners[p], m.NextOf(p), m.Position(p, by)
		if at < 0 || want == nil || slices.Contains(want, by) || len(have) <= len(want) || !m.hasOther(p, by) ||
			!may(p) {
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

// hasOther reports whether a partition has an owner that is neither lost nor a certain node.
func (m *Map) hasOther(p Partition, by NodeID) bool {
	return slices.ContainsFunc(m.Owners[p], func(id NodeID) bool { return id != by && !m.Lost(id) })
}

// Without takes a member that owns nothing and is not wanted anywhere out of the map; else it returns nil.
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
