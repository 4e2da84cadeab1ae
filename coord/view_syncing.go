package coord

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// onSyncing records which of a peer's replicas are in a full sync.
func (v *View) onSyncing(from ring.NodeID, it *wire.Message) {
	s := v.syncing[from]
	s.Apply(it)
	v.syncing[from] = s
}

// PeersSyncing is how many replicas on connected peers are in a full sync.
func (v *View) PeersSyncing() (n int) {
	if v.ring == nil {
		return 0
	}
	for _, s := range v.syncing { // order-free: a sum
		n += s.Count(v.ring.Span().Partitions(v.ring.Q))
	}
	return n
}

// PeerIsSyncing reports whether a connected peer has reported a full sync of the partition.
func (v *View) PeerIsSyncing(n ring.NodeID, p ring.Partition) bool {
	s := v.syncing[n]
	return s.Has(p)
}

// reaches reports whether a peer is connected and has not reported a full sync of the partition.
func (v *View) reaches(n ring.NodeID, p ring.Partition) bool {
	return v.up[n] && (len(v.syncing) == 0 || !v.PeerIsSyncing(n, p))
}

func (v *View) selfSyncing(p ring.Partition) bool {
	rep := v.store.Replica(p)
	return rep != nil && rep.Syncing
}

// serves reports whether this owner evaluates a request itself. A replica that is not in sync does so only if no other
// owner can: its row may predate a deletion whose tombstone the others have garbage-collected, and neither their
// answers nor its own clock would show that.
func (v *View) serves(op *wire.Op, o origin) bool {
	switch {
	case v.selfSyncing(op.Partition) || op.Code.Write() && v.store.Full():
		return false
	case v.inSync(op.Partition) || !op.Code.Keyed():
		return true
	case o.from != 0:
		return false // the peer tries another owner
	}
	_, ok := v.alternative(op, v.ring.OwnersOf(op.Partition), 0)
	return !ok
}
