package stats

import (
	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/pubsub"
	"shoal/internal/strong"
	"shoal/resp"
	"shoal/ring"
)

// Status is a snapshot of a node. INFO, /metrics and /status.json render it through the metric table.
type Status struct {
	Name, ID    string
	Ready       bool
	Cluster     string
	Incarnation uint64
	Epoch       uint64
	// FeatureLevel is the level of the ring map, and NodeFeatureLevel the one that this node announces.
	FeatureLevel, NodeFeatureLevel int
	Imports                        []int // the databases under import

	ThreadLoads       []ThreadLoad // one for each thread
	MovesWithoutFsync int64        // moves between threads that did not wait for a slow fsync

	N, R, W    int
	Partitions int
	Members    int
	Live       int // members that answer this node, itself included
	ClockOff   bool
	Displaced  string // why this node refuses operations

	PartitionsLost int // partitions that lost every replica in the last 24 hours

	LastBackup  int64 // when the last good backup of the cluster began, unix ms; 0: there is none
	BackupAgeMs int64 // how long ago that was; -1: there is none

	LastSave      int64 // of the cluster, by a backup or as an RDB file, unix ms; 0: there is none
	UnsavedWrites int64 // that this node has stored since then

	Replicas       int // partition replicas of this node
	ReplicasInSync int // those that are in sync

	Databases [ring.Databases]DatabaseStatus
	Expired   int64 // keys that have expired while this node coordinated them, since its start
	// ExpiredFields is the number of expired hash fields that this node has reclaimed, since its start.
	ExpiredFields int64

	Strong      []StrongStatus // one for each database that is strong or switching
	StrongStats strong.Stats

	OwnKeys      int64 // live keys of this node's replicas
	Rows         int64
	Tombstones   int64
	SiblingsKeys int64
	SiblingsMax  int64

	// ConflictKeys is by database. Like ConflictsDetected, it covers the partitions that this node leads.
	ConflictKeys      [ring.Databases]int64
	ConflictsDetected int64
	PolicyResolved    int64 // conflicts that the merge policies have resolved on this node
	PolicyFailures    int64

	RowBytes    int64 // rows in memory
	StoredBytes int64 // all rows, in memory or not, with tombstones and expired values
	DiskBytes   int64
	LogBytes    int64  // the log's share of DiskBytes
	DataBytes   int64  // keys with their values, in memory or not: what maxmemory limits
	Evicted     uint64 // keys, since the node's start
	DiskFull    bool   // writes are refused
	DiskStalled bool   // an fsync is overdue
	Unreadable  int64  // rows and blocks that the store found unreadable
	PageReads   int64  // pages of large values read from the disk
	Pending     int    // operations that wait for other nodes
	FramesSent  uint64
	Combined    uint64 // see coord.Combiner
	Unsupported uint64 // peer messages that this version does not know

	BlockingReads   int64 // of the sorted store, under the node's lock
	BackgroundReads int64 // of the sorted store, while other requests ran
	ReadsPending    int   // background reads that have not finished

	Coord coord.Stats
	Sync  antientropy.Stats

	Compare antientropy.CompareStats
	// CompareAgeMs is the age of the oldest anti-entropy comparison; -1: some partition was never compared.
	CompareAgeMs int64
	CompareDue   int // comparisons due or under way

	Hints      int // kept for owners that could not be reached
	HintBytes  int64
	Handoff    handoff.HintStats
	HintsFor   []HintTarget // owners of partitions with hints
	LogEntries int64        // kept since some owner is not known to have them on its disk
	LogTrimmed int64        // log entries dropped at the log's cap
	GC         antientropy.GCStats
	GCWaiting  int // dead rows that cannot be garbage-collected yet
	Close      antientropy.RetireStats
	Seal       antientropy.SealStats
	FullSync   FullSyncStatus

	Relay                             pubsub.Stats // messages between nodes
	Channels, Patterns, ShardChannels int          // with a subscriber on any node

	BlockingKeys, BlockingGroupKeys int // that this node's clients wait for: in any command, and in XREADGROUP

	MaxClients, MaxMemory int64
	Server                *resp.Stats // live counters of the RESP server

	// Clients and Process are expensive, so they are computed on demand.
	Clients    func() resp.Usage
	Process    func() Process
	Rates      Throughput
	PeakMemory int64 // bytes

	PendingTransfers int // replicas in a full sync, on all reachable members
	Moving           int // partitions that are moving to other owners
	Retired          int // retired replicas, kept until every owner has their data

	PacePercent     int  // current rate limit of repair, as a share of its maximum
	RepairThrottled bool // repair is throttled because this node or a peer has clients

	Peers []PeerStatus
	Sites SitesStatus

	SettingsDiffer  []SettingDifference
	SettingsIgnored []IgnoredSetting
}

// HintTarget counts the hints that this node holds or held for one owner.
type HintTarget struct {
	Name               string
	Waiting            int
	Replayed, Rejected uint64
}

// FullSyncStatus is the progress of this node's full syncs.
type FullSyncStatus struct {
	handoff.FullSyncStats
	Syncing int   // replicas in a full sync
	Taken   int64 // rows that they have received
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
	LinkBroken    bool   `json:"link_broken,omitempty"` // it is reached only through another member
}

// DatabaseStatus is this node's share of a database. The shares of a site's nodes add up to the whole. Of database 0
// it is the keys that the node coordinates. Any other database lies in one partition, whose owners take equal shares.
// So do the voters of a strong database.
type DatabaseStatus struct {
	Keys, Expiring int64 // live keys, and how many of them will expire
	AverageTTL     int64 // remaining TTL of those keys, ms
	FieldTTLs      int64 // hashes with a field that has a TTL
}

// Share returns the part of a whole database that one of n nodes reports. rank is from 0 to n-1.
func (d DatabaseStatus) Share(rank, n int) DatabaseStatus {
	part := func(whole int64) int64 { return (whole + int64(n-1-rank)) / int64(n) }
	return DatabaseStatus{part(d.Keys), part(d.Expiring), d.AverageTTL, part(d.FieldTTLs)}
}

// twoValues counts how often one dot was seen with two values, which must never happen.
func (s *Status) twoValues() uint64 {
	return s.Coord.TwoValues + s.Sync.TwoValues + s.Compare.TwoValues + s.Handoff.TwoValues + s.FullSync.TwoValues
}

// unreadable counts corrupt rows and blocks. The store sees most of what the protocols count, plus blocks that they
// never see, so the larger count is the better one.
func (s *Status) unreadable() uint64 {
	return max(uint64(s.Unreadable), s.Coord.Unreadable+s.Sync.Unreadable+s.Compare.Unreadable+s.Handoff.Unreadable+
		s.FullSync.Unreadable)
}
