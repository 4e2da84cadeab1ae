package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// This file chooses the nodes that a full sync copies from.

// sole reports whether this node is the only owner of a partition, and is not awaiting promotion.
func (m *FullSyncer) sole(p ring.Partition) bool {
	owners := m.ring.OwnersOf(p)
	rep := m.store.Replica(p)
	return len(owners) == 1 && owners[0] == m.cfg.Self && (rep == nil || rep.Learner == causal.NoLearner)
}

// sources returns the nodes to copy a replica from, normally the owners, those in this site first. A sole owner has
// only the retired replicas, which wait for it to serve. Any of them may be the newest, so all are merged.
func (m *FullSyncer) sources(f *fullSync) (list []ring.NodeID) {
	p := f.partition
	if !m.sole(p) {
		owners := m.ring.OwnersOf(p)
		list = slices.DeleteFunc(slices.Clone(owners), m.isFar)
		list = append(list, slices.DeleteFunc(slices.Clone(owners), m.isNear)...)
		if m.behindFormerOwner(f) {
			list = append(list, f.wanted)
		}
		return list
	}
	for _, x := range m.ring.Members {
		if m.ring.WasOwner(p, x.ID) || m.syncer.PeerHasRetired(x.ID, p) {
			list = append(list, x.ID)
		}
	}
	return list
}

func (m *FullSyncer) isNear(id ring.NodeID) bool { return m.ring.Near(id, m.cfg.Self) }
func (m *FullSyncer) isFar(id ring.NodeID) bool  { return !m.isNear(id) }

// awaitsFirstInSite reports whether a learner leaves it to another to bring a partition into their site, and then
// copies from that one. So the partition crosses once.
func (m *FullSyncer) awaitsFirstInSite(p ring.Partition) bool {
	holds := func(id ring.NodeID) bool { return m.isNear(id) && !m.ring.Lost(id) }
	if !m.ring.HasSites() || slices.ContainsFunc(m.ring.OwnersOf(p), holds) {
		return false
	}
	for _, id := range m.ring.NextOf(p) {
		if id == m.cfg.Self || m.isNear(id) && m.up[id] {
			return id != m.cfg.Self
		}
	}
	return false
}

// nearRetries bounds retryNear. A retry takes a quarter of FullSyncConfig.Retry.
const nearRetries = 40

// retryNear reports whether a learner asks the only owner in its site again, instead of copying from another site. That
// owner has just taken its position, and is in sync a few round trips later.
func (m *FullSyncer) retryNear(f *fullSync) bool {
	p := f.partition
	if !m.ring.HasSites() || !m.ring.IsLearner(p, m.cfg.Self) || f.retries == nearRetries {
		return false
	}
	near := m.ring.InSite(m.ring.SiteOf(m.cfg.Self), m.ring.OwnersOf(p))
	if len(near) != 1 || !m.up[near[0]] || !slices.Contains(f.notInSync, near[0]) && !m.PeerSyncing(p, near[0]) {
		return false
	}
	f.retries++
	f.notInSync = nil
	return true
}

// behindFormerOwner reports whether a learner has fallen behind a former owner, which it must sync from.
func (m *FullSyncer) behindFormerOwner(f *fullSync) bool {
	return f.wanted != 0 && m.ring.WasOwner(f.partition, f.wanted) &&
		m.store.Replica(f.partition).Learner != causal.NoLearner
}

// choose picks a source. In order of preference: the peer that this replica fell behind, one that may be in sync, any
// that is not merged yet, and one that is merged but may have become in sync since.
func (m *FullSyncer) choose(f *fullSync) bool {
	owners := m.sources(f)
	if prior := m.ring.PriorOf(f.partition, m.cfg.Self); prior != 0 && prior != m.cfg.Self {
		owners = append(owners, prior)
	}
	find := func(may func(id ring.NodeID) bool) bool {
		for _, id := range owners {
			if id != m.cfg.Self && m.up[id] && !slices.Contains(f.refused, id) && may(id) {
				f.begin(id)
				return true
			}
		}
		return false
	}
	idle := func(id ring.NodeID) bool { return !m.PeerSyncing(f.partition, id) && !slices.Contains(f.notInSync, id) }
	fresh := func(id ring.NodeID) bool { return !slices.Contains(f.merged, id) }
	f.acceptAny = true
	if find(func(id ring.NodeID) bool { return id == f.wanted && fresh(id) }) {
		return true
	}
	f.acceptAny = false
	if find(func(id ring.NodeID) bool { return fresh(id) && idle(id) }) {
		return true
	}
	f.acceptAny = true
	if find(fresh) {
		return true
	}
	f.acceptAny = false
	return find(idle)
}

// remainingSources counts the sources that are neither merged nor lost. After an intact one, other sites do not count.
func (m *FullSyncer) remainingSources(f *fullSync) (n int) {
	for _, id := range m.sources(f) {
		if id != m.cfg.Self && !slices.Contains(f.merged, id) && !m.ring.Lost(id) && (m.isNear(id) || !f.intact) {
			n++
		}
	}
	return n
}

// alone reports whether no other node may have data of a partition, because all that did are lost. Learners do not
// count, because they wait for this replica.
func (m *FullSyncer) alone(p ring.Partition) bool {
	return !slices.ContainsFunc(m.ring.Members, func(x ring.Member) bool {
		had := (m.ring.WasOwner(p, x.ID) || m.syncer.PeerHasRetired(x.ID, p)) && !m.ring.IsLearner(p, x.ID)
		return x.ID != m.cfg.Self && (m.ring.Position(p, x.ID) >= 0 || had)
	})
}
