package node

import (
	"sync"

	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/pubsub"
	"shoal/resp"
	"shoal/ring"
)

// Status is a node as its operator sees it: INFO, /metrics and /status.json show it by the table of numbers.
type Status struct {
	Name, ID    string
	Ready       bool
	Cluster     string
	Incarnation uint64
	Epoch       uint64
	N, R, W     int
	Partitions  int
	Members     int
	Live        int // members that answer this node, itself included
	ClockOff    bool
	Displaced   string // why this node takes no more operations

	PartitionsLost int // of which every copy was lost lately

	Replicas       int // partition replicas of this node
	ReplicasInSync int // ... that may answer a read by themselves

	Databases [ring.Databases]DatabaseStatus
	Expired   int64 // keys that have expired while this node coordinated them, since its start

	OwnKeys      int64 // live keys of this node's replicas
	Rows         int64
	Tombstones   int64
	SiblingsKeys int64
	SiblingsMax  int64
	RowBytes     int64 // rows in memory
	DiskBytes    int64
	LogBytes     int64  // ... of the log
	DataBytes    int64  // keys with their values, in memory or not: what maxmemory limits
	Evicted      uint64 // keys, since the node's start
	DiskFull     bool   // writes are refused
	Unreadable   int64  // rows and blocks that the store found unreadable
	Pending      int    // operations that wait for other nodes
	FramesSent   uint64
	Combined     uint64 // see coord.Combiner
	Unsupported  uint64 // items of other nodes that this version does not know

	Coord coord.Stats
	Sync  antientropy.Stats

	Compare antientropy.CompareStats
	// since the comparison longest ago, of all partitions with all other owners; -1: not all took place
	CompareAgeMs int64
	CompareDue   int // comparisons due or under way

	Hints      int // kept for owners that could not be reached
	HintBytes  int64
	Handoff    handoff.HintStats
	HintsFor   []HintTarget // owners of partitions with hints
	LogEntries int64        // kept since some owner is not known to have them on its disk
	LogTrimmed int64        // log entries forgotten at the log's cap
	GC         antientropy.GCStats
	GCWaiting  int // dead rows that cannot be garbage-collected yet
	Close      antientropy.RetireStats
	FullSync   FullSyncStatus

	Relay                             pubsub.Stats // messages between nodes
	Channels, Patterns, ShardChannels int          // that somebody listens to, on any node

	MaxClients, MaxMemory int64
	Front                 *resp.Stats // of the front door, live

	// What costs something to look at is looked at when it is asked for.
	door    func() resp.Holdings
	process func() process
	rates   perSecond
	peak    int64 // most memory that was in use, bytes

	PendingTransfers int // replicas that are being filled, of all members that are up
	Moving           int // partitions that are to get other owners
	Retired          int // replicas that this node holds without a place, until every owner has what they hold

	PacePercent  int  // share of its full pace that repair has at the moment: clients come first
	MindsClients bool // of this node or of a peer: fills and walks take small steps

	Peers []PeerStatus

	SettingsDiffer  []SettingDifference
	SettingsIgnored []IgnoredSetting
}

// HintTarget is what an owner is, or was, to be handed by this node.
type HintTarget struct {
	Name               string
	Waiting            int
	Replayed, Rejected uint64
}

// FullSyncStatus says what this node has had to fill, and how far it is.
type FullSyncStatus struct {
	handoff.FullSyncStats
	Syncing int   // replicas that are being filled
	Taken   int64 // rows that they have by now
}

// PeerStatus is another member as this node sees it.
type PeerStatus struct {
	Name          string `json:"name"`
	ID            string `json:"id"`
	Client        string `json:"client"`
	Peer          string `json:"peer"`
	Zone          string `json:"zone,omitempty"`
	Up            bool   `json:"up"`
	ClockOffsetMs int64  `json:"clock_offset_ms"`
}

// Status reads the node's state.
func (n *Node) Status() Status {
	shown := n.directory.shown.Load()
	rates, peak := n.rates.perSecond(n.sampleRates())
	differ, ignored := n.config.peers.differences(), n.config.ignoredSettings()
	r, w := n.config.tunables.quorums()
	n.mu.Lock()
	defer n.mu.Unlock()
	st := Status{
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
	st.rates, st.peak = rates, peak
	st.door, st.process = sync.OnceValue(n.server.Holdings), sync.OnceValue(measure)
	st.Front, st.MaxClients, st.MaxMemory = n.server.Stats(), n.settings.MaxClients.Load(), n.settings.MaxMemory.Load()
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
	st.FullSync = FullSyncStatus{FullSyncStats: n.mu.FullSyncer.Stats, Syncing: fills.Syncing, Taken: fills.Rows}
	st.PendingTransfers = fills.Syncing + n.mu.Coord.View.PeersSyncing()
	st.PartitionsLost = len(n.mu.losses.recent(n.wall()))
	st.Retired = len(n.mu.Leaver.Holding())
	if n.mu.closed || shown == nil {
		return st
	}
	for _, t := range n.mu.Keeper.Targets() {
		st.HintsFor = append(st.HintsFor, HintTarget{
			Name: n.directory.nameOf(t.Node), Waiting: t.Waiting, Replayed: t.Replayed, Rejected: t.Rejected,
		})
	}
	n.countKeys(&st)
	st.Cluster, st.Epoch, st.N, st.Partitions, st.Members = hex(shown.Cluster), shown.Epoch, shown.N, shown.Q,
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
		st.Peers = append(st.Peers, PeerStatus{
			Name: m.Name, ID: m.ID.Hex(), Client: m.Client, Peer: m.Peer, Zone: m.Zone,
			Up: n.mu.Linked(m.ID), ClockOffsetMs: n.mu.Clock.Lead(m.ID),
		})
	}
	return st
}

// DatabaseStatus is about the keys of a database that this node coordinates: those of all nodes add up to the
// cluster's. A database other than 0 has one coordinator.
type DatabaseStatus struct {
	Keys, Expiring int64 // live keys, and how many of them will expire
	AverageTTL     int64 // how long those last from now on, ms
}

// countKeys counts the keys of this node's replicas, and those that it coordinates. The lock is held.
func (n *Node) countKeys(st *Status) {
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

func hex(id ring.ClusterID) string {
	const digits = "0123456789abcdef"
	out := make([]byte, 0, 2*len(id))
	for _, b := range id {
		out = append(out, digits[b>>4], digits[b&15])
	}
	return string(out)
}

// twoValues is how often one dot was seen with two values: an alarm.
func (s *Status) twoValues() uint64 {
	return s.Coord.TwoValues + s.Sync.TwoValues + s.Compare.TwoValues + s.Handoff.TwoValues + s.FullSync.TwoValues
}

// unreadable is how often a damaged row or block was met: the store counts most of what the machines do, and blocks
// that they never see.
func (s *Status) unreadable() uint64 {
	return max(uint64(s.Unreadable), s.Coord.Unreadable+s.Sync.Unreadable+s.Compare.Unreadable+s.Handoff.Unreadable+
		s.FullSync.Unreadable)
}
