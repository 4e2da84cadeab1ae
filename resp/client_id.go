package resp

import (
	"sync/atomic"

	"shoal/ring"
)

// A client's ID is unique in the cluster, so that CLIENT KILL and REDIRECT cannot hit a stranger when a load balancer
// takes them to another node. Its low bits are the node's tag, and the others count the node's connections. So IDs
// increase, and stay below 2^53, which JavaScript needs, for 100 billion connections.
const tagBits = 16

// firstCounts is the range in which the count begins. The time of the start chooses the place, so that the IDs which
// other nodes' clients remember do not name new connections after a restart.
const firstCounts = 1 << 35

// nextClientID needs no tag on a server whose clients no other node can name.
func (s *Server) nextClientID() int64 {
	if s.opts.Nodes == nil {
		return s.ids.issued.Add(1)
	}
	return s.started.UnixMilli()%firstCounts<<tagBits + s.ids.next(s.opts.Backend.Ring(), s.opts.Backend.Self())
}

// clientIDs issues the IDs of one node.
type clientIDs struct {
	issued atomic.Int64
	cached atomic.Pointer[cachedTag]
}

type cachedTag struct {
	of  *ring.Map
	tag uint16
}

// next returns a new ID. m is the ring map, or nil.
func (x *clientIDs) next(m *ring.Map, self ring.NodeID) int64 {
	c := x.cached.Load()
	if c == nil || c.of != m {
		c = &cachedTag{m, nodeTag(m, self)}
		x.cached.Store(c)
	}
	return x.issued.Add(1)<<tagBits | int64(c.tag)
}

// nodeTag returns the low bits of a node's ID or, if an earlier member has those, the next free number.
func nodeTag(m *ring.Map, self ring.NodeID) uint16 {
	if m == nil {
		return uint16(self)
	}
	taken := map[uint16]bool{}
	for _, x := range m.Members {
		tag := uint16(x.ID)
		for taken[tag] {
			tag++
		}
		if x.ID == self {
			return tag
		}
		taken[tag] = true
	}
	return uint16(self)
}
