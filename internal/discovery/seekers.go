package discovery

import (
	"maps"
	"slices"

	"shoal/ring"
)

const (
	seekerTTL  = 10_000 // ms for which a probe keeps a node from bootstrapping
	maxSeekers = 64
)

// Seekers holds the members that have probed a node without a ring map, looking for its name. While there are any, the
// node has probably lost its data directory, and must join them instead of bootstrapping. The zero value is empty.
type Seekers struct {
	byID map[ring.NodeID]seeker
}

type seeker struct {
	cluster ring.ClusterID
	address Address
	at      int64 // of its last probe
}

// Add records the sender of a probe, and returns the addresses of the other seekers of its cluster. If all of them have
// moved, this node is the only one through which they can find each other.
func (s *Seekers) Add(now int64, p Probe) map[ring.NodeID]Address {
	if s.byID == nil {
		s.byID = map[ring.NodeID]seeker{}
	}
	if _, known := s.byID[p.Member.ID]; known || len(s.byID) < maxSeekers {
		s.byID[p.Member.ID] = seeker{p.Cluster, AddressOf(p.Member, p.Boot), now}
	}
	others := map[ring.NodeID]Address{}
	for _, id := range slices.Sorted(maps.Keys(s.byID)) {
		if x := s.byID[id]; id != p.Member.ID && x.cluster == p.Cluster {
			others[id] = x.address
		}
	}
	return others
}

// Addresses returns the peer addresses of the recent seekers, and forgets the others.
func (s *Seekers) Addresses(now int64) (addrs []string) {
	for _, id := range slices.Sorted(maps.Keys(s.byID)) {
		if x := s.byID[id]; now-x.at > seekerTTL {
			delete(s.byID, id)
		} else {
			addrs = append(addrs, x.address.Peer)
		}
	}
	return addrs
}
