package coord

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica that is being filled answers no read, coordinates nothing and is no place. One that is not whole, though it
// takes copies, leaves coordinating to another owner while there is one: its row may be older than a deletion whose
// tombstone the others have reaped, and neither their answers nor its own clock could tell.

// onFilling takes in which of its replicas a peer is filling.
func (v *View) onFilling(from ring.NodeID, it *wire.Item) {
	f := v.filling[from]
	f.Take(it)
	v.filling[from] = f
}

// PeersSyncing is how many of their replicas the peers that are up fill, as they said.
func (v *View) PeersSyncing() (n int) {
	for _, f := range v.filling { // order-free: a sum
		n += f.Count()
	}
	return n
}

// reaches reports whether a peer is up and its replica of the partition is not being filled, as far as it said.
func (v *View) reaches(n ring.NodeID, p ring.Partition) bool {
	if !v.up[n] || len(v.filling) == 0 {
		return v.up[n]
	}
	f := v.filling[n]
	return !f.Has(p)
}

func (v *View) selfFilling(p ring.Partition) bool {
	rep := v.store.Replica(p)
	return rep != nil && rep.Syncing
}

// serves reports whether this owner evaluates an operation itself.
func (v *View) serves(op *wire.Op, o origin) bool {
	if v.selfFilling(op.Partition) || op.Code.Write() && v.store.Full() {
		return false
	}
	if v.whole(op.Partition) || !op.Code.Keyed() {
		return true
	}
	if o.from != 0 {
		return false // who asked tries another owner
	}
	_, ok := v.other(op, v.ring.OwnersOf(op.Partition), 0)
	return !ok
}
