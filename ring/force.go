package ring

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// A map can only change with a majority of its members. When that many are gone for good, an operator says so, and
// those who are left go on as another cluster: whoever is only cut off must never be heard again, and may even go on
// for itself. The new cluster's id shares its first half with that of the old one, and its reign is later, so that a
// survivor which was away finds its way.

// Reign is how many epochs lie between two forced maps, at least: more than any cluster ever decides.
const reign = 1_000_000_000

// ErrNobodyLeft is why a map cannot be forced, for errors.Is.
var ErrNobodyLeft = errors.New("ring: no member would be left")

// Forced is the map of the members that are left when some are lost, in a cluster with a new id. That follows from this
// map and the lost ones, so that two operators who say the same at two nodes do not part those that are left. A
// partition of which they have no place goes to who may have something of it, or begins empty. What stood only on those
// that are lost is lost. Quorums of the map before may have been such as none of those that are left now saw, so that
// no replica is whole before it has heard all that are left: each is to boot as one that may have lost a tail. The
// error is ErrNobodyLeft.
func (m *Map) Forced(lost []NodeID) (*Map, error) {
	next := m.successor()
	next.Epoch = (m.Epoch/reign+1)*reign + m.Epoch%reign + 1
	binary.BigEndian.PutUint64(next.Cluster[8:], m.without(lost))
	next.Members = slices.DeleteFunc(next.Members, func(x Member) bool { return slices.Contains(lost, x.ID) })
	if len(next.Members) == 0 {
		return nil, ErrNobodyLeft
	}
	// there is nobody any more to leave to
	if !slices.ContainsFunc(next.Members, func(x Member) bool { return x.State == Staying }) {
		for i := range next.Members {
			next.Members[i].State = Staying
		}
	}
	for p, list := range next.Next { // nor does anybody else ask who was to come, and has what the lost ones told it
		for _, x := range list {
			if next.Knows(x) && next.Position(Partition(p), x) < 0 && !next.LeftBy(Partition(p), x) {
				next.Left[p] = append(slices.Clone(next.Left[p]), x)
			}
		}
	}
	clear(next.Next)
	for p, list := range next.Prior { // who handed a place to a lost one may know what nobody else does
		for i, x := range list {
			if gone := slices.Contains(lost, next.Owners[p][i]); gone && next.Knows(x) &&
				next.Position(Partition(p), x) < 0 && !next.LeftBy(Partition(p), x) {
				next.Left[p] = append(slices.Clone(next.Left[p]), x)
			}
		}
	}
	for _, id := range lost {
		next.forget(id)
	}
	var stay []Member
	for _, x := range next.Members {
		if x.State == Staying {
			stay = append(stay, x)
		}
	}
	fresh := assign(stay, m.Q, m.N, nil)
	for p, list := range next.Owners {
		var owners, prior []NodeID
		for i, id := range list {
			if !slices.Contains(lost, id) {
				owners = append(owners, id)
				if next.Prior[p] != nil {
					prior = append(prior, next.Prior[p][i])
				}
			}
		}
		if owners == nil { // who may have something is not to be asked by one that has nothing, and waits for it
			left := next.Left[p]
			owners, prior = slices.Clone(left[:min(len(left), m.N)]), nil
		}
		if len(owners) == 0 {
			owners = fresh[p]
		}
		next.Owners[p], next.Prior[p] = owners, prior
		next.Left[p] = slices.DeleteFunc(slices.Clone(next.Left[p]), func(id NodeID) bool {
			return slices.Contains(owners, id)
		})
	}
	return next.plan(nil), nil
}

// without is a number for this map without these members.
func (m *Map) without(lost []NodeID) uint64 {
	b := binary.BigEndian.AppendUint64(slices.Clone(m.Cluster[:]), m.Epoch)
	for _, id := range slices.Compact(slices.Sorted(slices.Values(lost))) {
		b = binary.BigEndian.AppendUint64(b, uint64(id))
	}
	return xxhash.Sum64(b)
}

// Losses is the number of partitions of which none of the owners is left when some are lost, and of those that have
// fewer left than every acknowledged write of w copies must have reached.
func (m *Map) Losses(lost []NodeID, w int) (none, few int) {
	for _, list := range m.Owners {
		left := 0
		for _, id := range list {
			if !slices.Contains(lost, id) {
				left++
			}
		}
		switch {
		case left == 0:
			none++
		case left < len(list)-min(w, len(list))+1:
			few++
		}
	}
	return none, few
}

// Succeeds reports whether a map is of the cluster that was forced out of that of another map.
func (m *Map) Succeeds(old *Map) bool {
	return m.Cluster != old.Cluster && [8]byte(m.Cluster[:8]) == [8]byte(old.Cluster[:8]) &&
		m.Epoch/reign > old.Epoch/reign
}
