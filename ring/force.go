package ring

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Changing the ring map requires a majority of its members. When a majority is permanently lost, an operator can force
// a new map, and the survivors continue as a different cluster. A node that was only behind a network partition must
// never be heard again, and may even continue on its own. The new cluster ID shares its first half with the old one,
// and the epoch jumps to the next generation, so that a survivor that was down can recognize its successor.

// generation is the number of epochs reserved for each forced map, more than any cluster ever decides.
const generation = 1_000_000_000

// ErrNoSurvivors is returned by Forced if all members are lost.
var ErrNoSurvivors = errors.New("ring: no member would be left")

// Forced returns the map of the members that survive the loss of the given ones, with a new cluster ID. The ID depends
// only on m and lost, so that two operators who run the same command on two nodes do not split the survivors.
//
// A partition without a surviving owner goes to nodes that may still hold some of its data, or starts empty. Data that
// was only on lost nodes is gone. An earlier quorum may have included no survivor, so no replica is in sync until it
// has synced from all survivors: each must restart as a node that may have lost recent writes. If the home site has no
// survivor, the standby site becomes home. The only error is ErrNoSurvivors.
func (m *Map) Forced(lost []NodeID) (*Map, error) {
	next := m.successor()
	next.Epoch = (m.Epoch/generation+1)*generation + m.Epoch%generation + 1
	binary.BigEndian.PutUint64(next.Cluster[8:], m.hashWithout(lost))
	next.Members = slices.DeleteFunc(next.Members, func(x Member) bool { return slices.Contains(lost, x.ID) })
	if len(next.Members) == 0 {
		return nil, ErrNoSurvivors
	}
	// Cancel the departures if no member would remain to take the data.
	if !slices.ContainsFunc(next.Members, func(x Member) bool { return x.State == Staying }) {
		for i := range next.Members {
			next.Members[i].State = Staying
		}
	}
	for p, list := range next.Next { // learners may hold data from the lost owners, so they must be asked
		for _, x := range list {
			if next.Knows(x) && next.Position(Partition(p), x) < 0 && !next.LeftBy(Partition(p), x) {
				next.Left[p] = append(slices.Clone(next.Left[p]), x)
			}
		}
	}
	clear(next.Next)
	for p, list := range next.Prior { // the predecessor of a lost owner may hold data that no other node has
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
		next.Owners[p], next.Prior[p] = owners, prior
	}
	next.forceSites()
	fresh := next.assignAtHome()
	for p, owners := range next.Owners {
		if owners == nil { // prefer nodes that may have data: an empty owner would only wait for them
			left := next.Left[p]
			owners = slices.Clone(left[:min(len(left), m.N)])
		}
		if len(owners) == 0 {
			owners = fresh[p]
		}
		next.Owners[p] = owners
		next.Left[p] = slices.DeleteFunc(slices.Clone(next.Left[p]), func(id NodeID) bool {
			return slices.Contains(owners, id)
		})
	}
	return next.plan(nil), nil
}

// assignAtHome returns owner lists from scratch, in the home site if there are sites.
func (m *Map) assignAtHome() [][]NodeID {
	home := *m
	if m.HasSites() {
		site := m.Sites().ByID(m.Sites().Home)
		home.Members, home.N = m.MembersOf(site.ID), site.Replicas
	}
	return assign(home.staying(), m.Q, home.N, nil, 0)
}

// hashWithout hashes the identity of this map together with the lost members.
func (m *Map) hashWithout(lost []NodeID) uint64 {
	b := binary.BigEndian.AppendUint64(slices.Clone(m.Cluster[:]), m.Epoch)
	for _, id := range slices.Compact(slices.Sorted(slices.Values(lost))) {
		b = binary.BigEndian.AppendUint64(b, uint64(id))
	}
	return xxhash.Sum64(b)
}

// Losses counts the partitions that have no surviving owner, and those with too few survivors to be sure to hold every
// write that w owners of one site acknowledged.
func (m *Map) Losses(lost []NodeID, w int) (none, few int) {
	survivors := func(list []NodeID) int {
		return len(slices.DeleteFunc(slices.Clone(list), func(id NodeID) bool { return slices.Contains(lost, id) }))
	}
	sites := m.bySite()
	for p, list := range m.Owners {
		lacksQuorum := func(site *Map) bool {
			n := len(site.Owners[p])
			return n > 0 && survivors(site.Owners[p]) < n-min(w, n)+1
		}
		switch {
		case survivors(list) == 0:
			none++
		case slices.ContainsFunc(sites, lacksQuorum):
			few++
		}
	}
	return none, few
}

// Succeeds reports whether m belongs to a cluster that was forced from the cluster of old.
func (m *Map) Succeeds(old *Map) bool {
	return m.Cluster != old.Cluster && [8]byte(m.Cluster[:8]) == [8]byte(old.Cluster[:8]) &&
		m.Epoch/generation > old.Epoch/generation
}
