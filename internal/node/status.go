package node

import (
	"encoding/hex"
	"sync"

	"shoal/internal/pubsub"
	"shoal/internal/stats"
	"shoal/ring"
)

// Status reads the node's state.
func (n *Node) Status() stats.Status {
	shown := n.directory.shown.Load()
	rates, peak := n.rates.PerSecond(n.sampleRates())
	differ, ignored := n.config.peers.differences(), n.config.ignoredSettings()
	r, w := n.config.tunables.quorums()
	n.mu.Lock()
	defer n.mu.Unlock()
	st := stats.Status{
		Name: n.opts.Name, ID: n.id.Node.Hex(), Ready: shown != nil,
		Incarnation: uint64(n.store.Incarnation()),
		R:           r, W: w, SettingsDiffer: differ, SettingsIgnored: ignored,
		ClockOff: n.mu.Clock.Off(), Displaced: n.mu.displaced,
		DiskFull: n.mu.Full(), Unsupported: n.mu.Unsupported, FramesSent: n.mu.frames,
		Pending: n.mu.Coord.Pending(), PacePercent: n.mu.PacePercent(), Combined: n.mu.batches.combiner.Saved,
		MindsClients: n.mu.MindsClients(n.now()),
		Coord:        n.mu.Coord.Stats, Sync: n.mu.Syncer.Stats, Compare: n.mu.Comparer.Stats,
		CompareAgeMs: n.mu.Comparer.Age(n.now()), CompareDue: n.mu.Comparer.Due(n.now()),
	}
	st.Rates, st.PeakMemory = rates, peak
	st.Clients, st.Process = sync.OnceValue(n.server.Holdings), sync.OnceValue(stats.MeasureProcess)
	st.Server, st.MaxClients, st.MaxMemory = n.server.Stats(), n.settings.MaxClients.Load(), n.settings.MaxMemory.Load()
	st.Relay = n.relay.topics.Stats
	st.Channels, st.Patterns, st.ShardChannels = n.relay.topics.Count(pubsub.Channel),
		n.relay.topics.Count(pubsub.Pattern),
		n.relay.topics.Count(pubsub.Shard)
	es := n.store.Stats()
	st.RowBytes, st.LogBytes = es.MemoryBytes, es.LogBytes
	st.Rows, st.Tombstones, st.SiblingsKeys, st.SiblingsMax, st.DiskBytes = es.Rows, es.Tombstones, es.SiblingsKeys,
		es.SiblingsMax, es.DiskBytes
	st.Unreadable = es.Unreadable
	st.DataBytes, st.Evicted = n.store.Data(), n.evictor.evicted
	st.Hints, st.HintBytes, st.LogEntries, st.LogTrimmed = int(es.Hints), es.HintBytes, es.LogEntries, es.LogTrimmed
	st.Handoff, st.GC, st.Close = n.mu.Keeper.Stats, n.mu.Collector.Stats, n.mu.Retirer.Stats
	fills := n.mu.FullSyncer.Progress()
	st.FullSync = stats.FullSyncStatus{FullSyncStats: n.mu.FullSyncer.Stats, Syncing: fills.Syncing, Taken: fills.Rows}
	st.PendingTransfers = fills.Syncing + n.mu.Coord.View.PeersSyncing()
	st.PartitionsLost = len(n.mu.losses.recent(n.wall()))
	st.Retired = len(n.mu.Leaver.Holding())
	if n.mu.closed || shown == nil {
		return st
	}
	for _, t := range n.mu.Keeper.Targets() {
		st.HintsFor = append(st.HintsFor, stats.HintTarget{
			Name: n.directory.nameOf(t.Node), Waiting: t.Waiting, Replayed: t.Replayed, Rejected: t.Rejected,
		})
	}
	n.countKeys(&st)
	st.Cluster, st.Epoch, st.N, st.Partitions, st.Members = hex.EncodeToString(shown.Cluster[:]), shown.Epoch, shown.N, shown.Q,
		len(shown.Members)
	st.Moving = shown.Moving()
	st.ReplicasInSync, st.Replicas = n.mu.Syncer.InSyncCount()
	st.Live = 1
	for _, m := range shown.Members {
		if m.ID == n.id.Node {
			continue
		}
		if n.mu.Linked(m.ID) {
			st.Live++
		}
		st.Peers = append(st.Peers, stats.PeerStatus{
			Name: m.Name, ID: m.ID.Hex(), Client: m.Client, Peer: m.Peer, Zone: m.Zone,
			Up: n.mu.Linked(m.ID), ClockOffsetMs: n.mu.Clock.Lead(m.ID),
		})
	}
	return st
}

// countKeys counts the keys of this node's replicas, and those that it coordinates. The lock is held.
func (n *Node) countKeys(st *stats.Status) {
	now, left := n.wall(), [ring.Databases]int64{}
	for _, p := range n.store.Partitions() {
		st.OwnKeys += n.store.Count(p, now)
		st.GCWaiting += n.store.Waiting(p)
		expired := n.store.Expired(p, now)
		if !n.mu.Coord.View.Leads(p) {
			continue
		}
		n.mu.expired += expired
		for db := range st.Databases {
			keys, expiring, lasts := n.store.CountDatabase(p, db, now)
			d := &st.Databases[db]
			d.Keys, d.Expiring, left[db] = d.Keys+keys, d.Expiring+expiring, left[db]+lasts
		}
	}
	st.Expired = n.mu.expired
	for db := range st.Databases {
		d := &st.Databases[db]
		d.AverageTTL = left[db] / max(1, d.Expiring)
	}
}

func (n *Node) sampleRates() stats.Sample {
	st := n.server.Stats()
	return stats.Sample{
		At: n.now(), Commands: st.Commands.Load(), Input: st.BytesIn.Load(), Output: st.BytesOut.Load(),
		Synced: n.filled.Load(),
	}
}
