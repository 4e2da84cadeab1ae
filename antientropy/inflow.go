package antientropy

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// Inflow lets the copy of a partition outrun the writes to it. A learner or a replica in a full sync gets no
// replication messages, and only one answer per round trip. With answers of a fixed size it would never catch up with a
// busy slot, so each answer has room for twice the writes since the previous one. The extra work is proportional to the
// partition's write load, as replication is.
//
// The zero Inflow is ready for use.
type Inflow struct {
	writes map[ring.NodeID]map[ring.Partition]uint64 // the writes that the replica had at the last answer to a peer
}

// An answer is built under the node's lock, so its growth is bounded.
const (
	maxInflowItems = 8192    // log entries or rows
	MaxInflowBytes = 4 << 20 // approximate bytes of rows
)

// Room returns how many log entries or rows the answer to a peer may have regardless of the usual limits, and records
// that answer. clock is the local replica's.
func (x *Inflow) Room(peer ring.NodeID, p ring.Partition, clock *causal.Clock) int {
	writes := uint64(0)
	for e := range clock.Entries() {
		writes += clock.Max(e.Actor)
	}
	if x.writes == nil {
		x.writes = map[ring.NodeID]map[ring.Partition]uint64{}
	}
	if x.writes[peer] == nil {
		x.writes[peer] = map[ring.Partition]uint64{}
	}
	before, known := x.writes[peer][p]
	x.writes[peer][p] = writes
	if !known || writes < before {
		return 0
	}
	return 2 * int(min(writes-before, maxInflowItems/2))
}

// Forget drops what is known about a peer that has disconnected.
func (x *Inflow) Forget(peer ring.NodeID) { delete(x.writes, peer) }
