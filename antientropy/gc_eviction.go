package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The Collector never removes an eviction (causal.Version.IsEviction). It asks the partition's coordinator for a write
// that replaces it, and the tombstone of that write is collected like any other. The write must have seen all that is
// concurrent with the eviction, or a part of the evicted value could still arrive and survive.

// clearEviction requests that write for a row with an eviction, if it is safe. It returns what the row waits for, which
// is never nothing.
func (m *Collector) clearEviction(
	now int64, ref wire.Ref, rep *causal.Replica, row causal.Row, stable causal.Frontier, expired int64,
) (dot causal.Dot, until int64) {
	p, evicted := ref.Partition, expired
	for i := range row.Versions {
		v := &row.Versions[i]
		if !v.IsEviction() {
			continue
		}
		if !stable.Covers(v.Dot) {
			return v.Dot, 0
		}
		evicted = min(evicted, int64(v.HLC>>16))
	}
	if m.Leads != nil && m.Leads(p) && m.hasAllConcurrent(now, p, rep) && len(m.reclaims) < maxOwed*m.cfg.Rows {
		m.reclaims = append(m.reclaims, wire.Op{
			Code: types.ClearEviction, Key: slices.Clone(ref.Key), Args: types.ClearEvictionArgs(row.Vector),
			NoTouch: true,
		})
	}
	return dot, m.retryAt(evicted, expired)
}

// hasAllConcurrent reports whether this replica has every write that is concurrent with a stable dot. An owner made
// such writes before it had the dot, so they are in its durable clock, unless it has lost them or given up its
// position.
func (m *Collector) hasAllConcurrent(now int64, p ring.Partition, rep *causal.Replica) bool {
	t := &m.partitions[p]
	if dot := m.unreceived(p, rep); dot != (causal.Dot{}) {
		t.block(now, dot)
		return false
	}
	all := !slices.ContainsFunc(m.syncer.syncs[p], func(e peerSync) bool {
		return e.retired && !e.drained && m.syncer.PeerHasRetired(e.peer, p) && !m.ring.Lost(e.peer)
	})
	// Hints may hold the lost writes of an actor that no owner has heard of. That actor has a successor, so one survey
	// after each new actor ID finds them. The number before that ID stands in for the unknown one.
	for _, current := range m.syncer.peers.currentActors(p) {
		if unknown := current - 1; m.syncer.peers.mayBeHinted(p, unknown) {
			t.block(now, causal.Dot{Actor: unknown, Seq: rep.Clock.Base(unknown) + 1})
			t.retiring, all = unknown, false
		}
	}
	return all
}
