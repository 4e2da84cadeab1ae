package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The Collector does not remove expired hash fields itself: a replica may forget a version only as part of a row that
// all owners have. It asks the partition's coordinator for a write that does so, as HDEL would. A removal wins over a
// concurrent TTL change, so the write covers only deadlines for which this replica knows all acknowledged changes.

// reclaimBurst is how many ms a partition is visited in every Tick after a request, because one write removes only some
// of a large hash's expired fields.
const reclaimBurst = 100

// Reclaims returns the operations that the driver should execute, since the last call. Each is requested again if its
// fields remain. They share no memory with the Collector.
func (m *Collector) Reclaims() []wire.Op {
	ops := m.reclaims
	m.reclaims = nil
	return ops
}

// reclaim requests the removal of a row's expired fields, if that is due and safe. It returns when to examine the row
// again (Unix ms), or 0 if no field has a TTL.
func (m *Collector) reclaim(now int64, ref wire.Ref, row causal.Row, expired int64) (until int64) {
	first := row.Deadlines().First
	if first == 0 || first > expired {
		return first
	}
	requested := len(m.reclaims) > 0 && string(m.reclaims[len(m.reclaims)-1].Key) == string(ref.Key)
	if m.Leads != nil && m.Leads(ref.Partition) && !requested && len(m.reclaims) < m.cfg.Rows {
		if by := m.changesKnownUntil(now, ref.Partition, first, expired); first <= by {
			op := wire.Op{Code: types.Reclaim, Key: slices.Clone(ref.Key), Args: types.ReclaimArgs(by)}
			m.reclaims, m.partitions[ref.Partition].burst = append(m.reclaims, op), now+reclaimBurst
		}
	}
	return m.retryAt(first, expired)
}

// changesKnownUntil returns the time (Unix ms), at most expired, before which no TTL change was acknowledged that this
// replica lacks. It hurries the syncs that are older than a deadline.
//
// If every member owns the partition, there are no hints, and an acknowledged write is on W owners. Up to W-1 of them
// may then be unreachable, unless each site has its own W.
func (m *Collector) changesKnownUntil(now int64, p ring.Partition, deadline, expired int64) int64 {
	times := []int64{expired}
	for i := range m.syncer.syncs[p] {
		if e := &m.syncer.syncs[p][i]; m.ring.Position(p, e.peer) >= 0 {
			at := m.syncedUntil(e)
			times = append(times, min(at, expired))
			if at < deadline {
				m.syncer.Hurry(now, p, e.peer)
			}
		}
	}
	slices.Sort(times)
	if len(m.ring.Members) > len(times) || m.ring.HasSites() {
		return times[0]
	}
	return times[m.syncer.cfg.W.Of(len(times))-1]
}
