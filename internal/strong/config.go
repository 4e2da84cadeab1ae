package strong

import (
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// Config is a Machine's settings. Times are in ms.
type Config struct {
	runner.Config
	Self    ring.NodeID
	Span    ring.Span // the Machine has only its databases
	Timeout int64     // from a request's arrival to its deadline; Travel adds time for large values
	Travel  wire.Travel
	Random  func() uint64 // for replica IDs and election delays
	Limits  Limits        // zero: DefaultLimits
	Copy    Copy          // zero: the data directory is no copy with a ring map of one member

	// Sending, if set, reports whether large frames are still on their way to a peer in another site.
	Sending func(peer ring.NodeID) bool

	MaxPending int // new requests are refused while this many are in progress

	// StableLeader keeps the leader of database 0 from yielding to an earlier owner that is not the preferred node,
	// because its clients would have to reconnect.
	StableLeader bool

	// Notify is told of the events that an operator should see. It may be nil.
	Notify func(Notice)
}

// Copy describes a data directory that was opened as a copy, with this node as the only member of its ring map.
type Copy struct {
	Generations [ring.Databases]uint64 // that the map named then
	// Isolated says that the operator has made it a cluster of its own. Otherwise the cluster may have grown since the
	// copy was taken, and those generations may be serving on nodes that this one has never heard of.
	Isolated bool
}

// Limits bound a replica's log and messages, in bytes unless noted.
type Limits struct {
	Log        int // of applied entries that are kept for a replica that is away
	CatchUpLog int // the same, for a replica that is catching up or receives a snapshot
	Entry      int // no further request joins an entry of this size
	Chunk      int // of a snapshot; the transport keeps messages up to this size in order
	Results    int // of values in the results for a peer, after which its request's next write begins a new request
	LargeFrom  int // elements from which the Store keeps a collection in the large form
}

// DefaultLimits are those of a real node.
var DefaultLimits = Limits{
	Log: 64 << 20, CatchUpLog: 1 << 30, Entry: 1 << 20, Chunk: 192 << 10, Results: 1 << 20, LargeFrom: 24,
}

// Notice is an event of a strong database.
type Notice struct {
	DB      int
	Warning bool // data or redundancy may have been lost
	Text    string
	Node    ring.NodeID // that the event is about; 0: none
	Key     string      // the beginning of the key that it is about, if any
}

// Health is what a node knows about itself. An unfit node hands its databases to other leaders.
type Health struct {
	ClockSkewed, DiskFull, DiskStalled, Stopping bool
}

func (h Health) fit() bool { return h == Health{} }

// Stats counts events since the Machine was created.
type Stats struct {
	Proposed, Applied                uint64 // log entries
	Deferred                         uint64 // entries that a follower was sent late, because no majority needed it
	Elections                        uint64 // that this node has won
	Forwarded, Relayed               uint64 // requests
	Refused, Uncertain               uint64 // operations of this node's clients that ended so
	SnapshotsSent, SnapshotsReceived uint64
	ReplicasLost                     uint64 // that lost durable state, or met a corrupt row
	Expired, ExpiredFields           uint64 // removed as the leader
	Hits, Misses                     uint64 // reads of one key, as the leader
	LongScripts                      uint64
}
