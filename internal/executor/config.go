package executor

import (
	"log/slog"
	"time"

	"shoal/engine"
	"shoal/internal/conflict"
	"shoal/internal/evict"
	"shoal/internal/process"
	"shoal/internal/pubsub"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Config holds the settings of a Set, and what it shares with the rest of its node.
type Config struct {
	Self   ring.Member
	Stores []*engine.Store     // one for each span, in order
	Stats  func() engine.Stats // of all of them
	Maps   MapStore
	Tasks  *process.Tasks
	Clock  *process.Clock
	Log    *slog.Logger

	Dir         string        // of the stores, for messages
	Timeout     time.Duration // deadline of an operation
	Postpone    time.Duration // delay of a replica write that no client waits for, with 3 nodes
	SiblingWarn int           // a warning is logged when a key has more live values
	SiblingMax  int           // VSET is refused beyond, as that warning says
	NoLoop      bool          // every connection has a goroutine

	Uptime     func() time.Duration     // includes time in suspend; nil: the machine is never suspended
	NameOf     func(ring.NodeID) string // for messages
	DiskFailed func(error)              // the node must stop, because writes may not be stored
}

// MapStore keeps a member's part in the agreement on ring maps; see member.Store. It must be safe for concurrent
// use: every executor asks it to keep each map, and a slow one may bring a map that is no longer the newest.
type MapStore interface {
	KeepMap(r *ring.Map) bool
	KeepAcceptor(s *ring.AcceptorState) bool
}

// Clients is the server whose clients the executors serve. They call it concurrently. Unless noted, they hold their
// lock, so its methods must not block or call the Set.
type Clients interface {
	// Commands counts the commands that clients have sent.
	Commands() int64
	// MaxMemory returns the limit on the node's data in bytes, or 0, and what happens beyond it. samples is how many
	// keys eviction compares.
	MaxMemory() (bytes int64, policy *evict.Policy, samples int64)
	// KeepsExpired reports whether expired keys must stay until a client touches them.
	KeepsExpired() bool
	// SetMemoryShort and SetDiskShort say whether any node lacks room, so that writes must be checked: see
	// Set.OutOfMemory and Set.OutOfDisk.
	SetMemoryShort(short bool)
	SetDiskShort(short bool)
	// Follow is given the ring map, which may be nil, and whether the node is about to leave.
	Follow(m *ring.Map, draining bool)
	// Dismiss says whether clients must be turned away, and reports whether they are and their commands have ended.
	Dismiss(closing bool) (idle bool)

	// Tracks reports whether any client caches keys. Changed and ChangedAll invalidate them.
	Tracks() bool
	Changed(changes []wire.Change)
	ChangedAll()
	// Deliver passes a message to the local subscribers. It is also called without the lock.
	Deliver(m pubsub.Message) (receivers int)
	// DeliverDirect is given another node's direct message, without the lock.
	DeliverDirect(d pubsub.Direct)

	// NewEvaluator returns the interpreter for the scripts that run in a tick.
	NewEvaluator(topics *Topics, shortage func(ring.Slot) script.Shortage) *script.Evaluator
	// RunLongScript calls run, without the lock, as a script that clients can kill. It reports whether that was
	// stopped.
	RunLongScript(e *script.Evaluator, cancel func(now time.Time) error,
		run func(scripts types.Scripts, check func() error)) (stopped bool)
}

// Observer is told of the events that concern a whole node. Its methods are called concurrently, with an executor's
// lock held, and must not call the Set.
type Observer interface {
	// Adopted is given each ring map that an executor has installed, before that sends anything under it.
	Adopted(m *ring.Map)
	// Installed is given the ring maps in order, once all executors have reached them.
	Installed(m *ring.Map)
	// TimersFired is given the number of rows that full syncs have received so far.
	TimersFired(syncedRows int64)
	// Conflicts is given the new conflicts of a stored key, which it must not keep. leads says that this node reports
	// and resolves those of the partition.
	Conflicts(p ring.Partition, key []byte, found []conflict.Conflict, wall int64, leads bool)
	// Lost is given partitions of which every copy was lost, at most once a second, and when the node stops.
	Lost(partitions []ring.Partition)
}
