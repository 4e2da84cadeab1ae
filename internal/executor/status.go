package executor

import (
	"encoding/hex"
	"slices"

	"shoal/internal/pubsub"
	"shoal/internal/snapshot/online"
	"shoal/internal/stats"
	"shoal/internal/wire"
	"shoal/ring"
)

// FillStatus adds the executors' state to a status. current is the ring map with the members' current addresses, or
// nil.
func (s *Set) FillStatus(st *stats.Status, current *ring.Map) {
	s.first().fillStatus(st, current)
	for _, x := range s.all[1:] {
		part := &stats.Status{LastSave: st.LastSave}
		x.fillStatus(part, current)
		st.AddExecutor(part)
	}
	s.board.topics.with(func(r *pubsub.Relay) {
		st.Relay, st.Channels = r.Stats, r.Count(pubsub.Channel)
		st.Patterns, st.ShardChannels = r.Count(pubsub.Pattern), r.Count(pubsub.Shard)
	})
	st.MovesWithoutFsync = s.movesWithoutFsync.Load()
	es := s.first().opts.Stats()
	st.RowBytes, st.LogBytes, st.DiskBytes, st.StoredBytes = es.MemoryBytes, es.LogBytes, es.DiskBytes, es.Bytes
	st.Rows, st.Tombstones, st.SiblingsKeys, st.SiblingsMax = es.Rows, es.Tombstones, es.SiblingsKeys, es.SiblingsMax
	st.Hints, st.HintBytes, st.LogEntries, st.LogTrimmed = int(es.Hints), es.HintBytes, es.LogEntries, es.LogTrimmed
	st.BlockingReads, st.PageReads, st.Unreadable = es.BlockingReads, es.PageReads, es.Unreadable
	if st.HasSites() {
		st.Sites.LogKeptBytes, st.Sites.LogMaxBytes = es.LogKeptBytes, es.LogKeepBytes
	}
}

// fillStatus adds what stats.Status.AddExecutor joins, and what all executors know alike.
func (x *Executor) fillStatus(st *stats.Status, current *ring.Map) {
	x.mu.Lock()
	defer x.mu.Unlock()
	m, now := x.member, x.clock.Now()
	st.Ready, st.Displaced, st.ClockOff = current != nil, x.service.refusal, m.Clock.Skewed()
	st.DiskFull = m.Disks.Own() > wire.SpaceAmple
	st.DiskStalled = m.Disks.Stall.Stalled()
	st.Unsupported, st.FramesSent, st.Combined = m.Unsupported, x.ticks.framesSent, m.CombinedOperations()
	st.Pending, st.PacePercent, st.RepairThrottled = m.Coord.Pending(), m.RatePercent(), m.Throttled(now)
	st.Coord, st.Sync, st.Compare = m.Coord.Stats, m.Syncer.Stats, m.Comparer.Stats
	st.Handoff, st.GC, st.Close = m.Keeper.Stats, m.Collector.Stats, m.Retirer.Stats
	st.Seal = m.Sealer.Stats
	st.CompareAgeMs, st.CompareDue = m.Comparer.Age(now), m.Comparer.Due(now)
	st.BlockingKeys, st.BlockingGroupKeys = x.blocked.waiters.Keys()

	st.DataBytes, st.Evicted = dataBytes(m, x.store), x.evictor.evicted
	st.ReadsPending, st.BackgroundReads = x.disk.loader.Reads()
	st.ThreadLoads = []stats.ThreadLoad{{Operations: x.ticks.operations, DataBytes: st.DataBytes}}
	st.UnsavedWrites = x.store.writes.since(st.LastSave)

	syncs := m.FullSyncer.Progress()
	st.FullSync = stats.FullSyncStatus{FullSyncStats: m.FullSyncer.Stats, Syncing: syncs.Syncing, Taken: syncs.Rows}
	st.PendingTransfers = syncs.Syncing + m.Coord.View.PeersSyncing()
	st.Retired = len(m.Leaver.RetiredReplicas())
	if !x.service.closed && current != nil {
		x.fillKeyCounts(st, current)
		x.fillRingStatus(st, current)
		x.fillStrongStatus(st, current)
		st.Sites = x.sitesStatus(current)
		x.relay.conflicts.fillStatus(st, x.store.Store)
	}
}

// fillRingStatus adds the ring map and the peers. The lock is held.
func (x *Executor) fillRingStatus(st *stats.Status, current *ring.Map) {
	m := x.member
	for _, t := range m.Keeper.Targets() {
		st.HintsFor = append(st.HintsFor, stats.HintTarget{
			Name: x.opts.NameOf(t.Node), Waiting: t.Waiting, Replayed: t.Replayed, Rejected: t.Rejected,
		})
	}
	st.Cluster, st.Epoch, st.Moving = hex.EncodeToString(current.Cluster[:]), current.Epoch, current.Moving()
	st.FeatureLevel = int(current.Level())
	st.Imports = current.Imports().List()
	st.N, st.Partitions, st.Members, st.Live = current.N, current.Q, len(current.Members), 1
	st.ReplicasInSync, st.Replicas = m.Syncer.InSyncCount()
	for _, peer := range current.Members {
		if peer.ID == x.self.ID {
			continue
		}
		if m.Connected(peer.ID) {
			st.Live++
		}
		st.Peers = append(st.Peers, stats.PeerStatus{
			Name: peer.Name, ID: peer.ID.Hex(), Client: peer.Client, Peer: peer.Peer, Zone: peer.Zone,
			Up: m.Connected(peer.ID), ClockOffsetMs: m.Clock.Offset(peer.ID),
			LinkBroken: x.board.topics.behindBrokenLink(peer.ID),
		})
	}
}

// fillKeyCounts counts the keys of this node's replicas, and its share of each database. The shares of
// each site add up to the whole. The lock is held.
func (x *Executor) fillKeyCounts(st *stats.Status, current *ring.Map) {
	now, led := x.clock.Wall(), []ring.Partition(nil)
	st.OwnKeys = heldKeys(x.member, x.store, now)
	for _, p := range x.member.MergingPartitions(x.store.Partitions()) {
		st.GCWaiting += x.store.Waiting(p)
		if expired := x.store.Expired(p, now); x.member.Coord.Election.Leads(p) {
			x.ticks.expired, led = x.ticks.expired+expired, append(led, p)
		}
	}
	st.Expired, st.Databases[0] = x.ticks.expired, countSharded(x.store, led, now)
	st.ExpiredFields = x.ticks.reclaimer.fields
	for db := 1; db < ring.Databases; db++ {
		if !x.span.HasDatabase(db) {
			continue
		}
		p := current.PartitionOfSlot(ring.SlotOfDatabase(db))
		serving := x.servingOwners(current, p)
		if rank := slices.Index(serving, x.self.ID); rank >= 0 {
			st.Databases[db] = countDatabase(x.store, p, db, now).Share(rank, len(serving))
		}
	}
}

// fillStrongStatus adds the strong databases, and this node's share of their keys. The lock is held.
func (x *Executor) fillStrongStatus(st *stats.Status, current *ring.Map) {
	st.StrongStats = x.member.Strong.Stats
	if current.RaftDatabases() == 0 {
		return
	}
	modes, kept := current.Modes(), online.KeptStrong(current)
	for _, d := range x.member.Strong.Statuses() {
		leader, _ := current.Member(d.Leader)
		st.Strong = append(st.Strong, stats.StrongStatus{Status: d, Mode: modes[d.DB].Mode, LeaderName: leader.Name})
		if !kept.Has(d.DB) {
			continue
		}
		st.Databases[d.DB] = stats.DatabaseStatus{}
		serving := slices.DeleteFunc(slices.Sorted(slices.Values(d.Voters)), func(id ring.NodeID) bool {
			return id != x.self.ID && (x.board.topics.Via(id) == 0 || !current.Near(id, x.self.ID))
		})
		if rows, live := x.member.Strong.Rows(d.DB); live && slices.Contains(serving, x.self.ID) {
			whole := countDatabase(x.store, rows, d.DB, x.clock.Wall())
			st.Databases[d.DB] = whole.Share(slices.Index(serving, x.self.ID), len(serving))
		}
	}
}

// servingOwners returns the reachable owners of a partition in this site that are not in a full sync. The lock is held.
func (x *Executor) servingOwners(current *ring.Map, p ring.Partition) []ring.NodeID {
	return slices.DeleteFunc(slices.Clone(current.OwnersNear(p, x.self.ID)), func(id ring.NodeID) bool {
		if id == x.self.ID {
			r := x.store.Replica(p)
			return r == nil || r.Syncing
		}
		return x.board.topics.Via(id) == 0 || x.member.Coord.View.PeerIsSyncing(id, p)
	})
}
