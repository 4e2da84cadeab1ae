package antientropy

import "shoal/ring"

// AllConnected reports whether every other owner of a partition is connected. If the replica is also in sync and
// current (Syncer.Current), no network partition hides a write from it.
func (m *PeerClocks) AllConnected(p ring.Partition) bool { return !m.ownerDown(p) }
