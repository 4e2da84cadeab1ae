package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// local is what all parts of a Machine share: the node's settings, its rows, the ring map and the time.
type local struct {
	// Uptime is the time for leases, in ms, by a clock that keeps running while the host is suspended. The caller sets
	// it after the input for the next step has arrived.
	Uptime int64
	Stats  Stats
	Levels PeerLevels
	Spans  wire.PeerSpans // the caller sets a peer's before Up, and forgets it after Down

	cfg     Config
	store   Store
	ring    *ring.Map                 // as this node's site sees it
	imports ring.DatabaseSet          // of ring
	strong  ring.DatabaseSet          // likewise
	modes   ring.Modes                // likewise
	inSync  func(ring.Partition) bool // see New
	now     int64                     // of the current step
	drift   int64                     // see Machine.Drift
	retains bool                      // see Machine.Retains

	sites     sites
	hedger    hedger
	proposals proposalTable
	lastEntry shipping.Entry // see justStored
}

// wall is the wall-clock time of the current step.
func (l *local) wall() int64 { return l.now + l.drift }

// expiredForAll is a time by which a key's versions have expired on every node, whatever the clock skew.
func (l *local) expiredForAll(key []byte) int64 {
	return types.ExpiryTime(l.imports, key, l.wall()-2*causal.SkewBound)
}

// owns reports whether the ring map makes this node an owner of a partition.
func (l *local) owns(p ring.Partition) bool {
	return l.ring != nil && int(p) < l.ring.Q && l.ring.Position(p, l.cfg.Self) >= 0
}

// replicaOf is the replica that this node serves as an owner. It is nil for a non-owner and during a full sync.
func (l *local) replicaOf(p ring.Partition) *causal.Replica {
	if !l.owns(p) {
		return nil
	}
	if rep := l.store.Replica(p); rep != nil && !rep.Syncing {
		return rep
	}
	return nil
}

// siteOwns reports whether a partition has owners in this node's site.
func (l *local) siteOwns(p ring.Partition) bool {
	return l.ring != nil && int(p) < l.ring.Q && !slices.ContainsFunc(l.ring.OwnersOf(p), l.sites.isFar)
}

// storedReplica is replicaOf, but also during a full sync, which only merges, and after the position has gone to
// another node of this site. Such a replica takes no more writes, but keeps those that it has.
func (l *local) storedReplica(p ring.Partition) *causal.Replica {
	if !l.siteOwns(p) {
		return nil
	}
	return l.store.Replica(p)
}

// corrupt is the result of an operation whose local row is corrupt. A write on top of a lost row would claim to have
// seen dots of its own actor that it no longer holds, so nothing is written. The replica takes a new actor ID when the
// row is repaired, not here: each new ID costs an fsync, the syncs in progress, and an entry in other rows' vectors.
func (l *local) corrupt(err error) wire.Result {
	l.Stats.Unreadable++
	return wire.Result{
		Status: wire.Failed, Err: "this node's copy of the key is corrupt and was not used: " + err.Error(),
	}
}

// corruptRead is corrupt for a read. Another owner may succeed, so it is not an error of the command.
func (l *local) corruptRead(err error) wire.Result {
	r := l.corrupt(err)
	r.Status = wire.ClusterDown
	return r
}
