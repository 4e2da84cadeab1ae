package engine

import (
	"shoal/engine/format"
	"shoal/engine/rowfiles"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// The store is built in layers. Each is a type that embeds the previous one, so it can use the layers below it and
// cannot refer to those above. They are declared from the bottom up.

// base holds what every layer uses: the shared parts of the directory, the tiers, the replicas and the counters.
type base struct {
	*shared
	id       storeID
	opt      Options
	wal      *wal.Log
	rowFiles *rowfiles.Set
	sorted   *sorted.Store
	rows     *rows.Memory
	loader   *Loader // nil: all reads are synchronous
	others   figures // of the other stores, as of a recent Maintain
	closed   bool

	abandoned bool // see Store.Abandon

	replicas replicas
	stats    counters
	arena    causal.Arena
	scratch  scratch
}

// journal builds a tick, appends it to the log as a record, and tracks the log position of each dot.
type journal struct {
	base
	tick           tick
	logged         loggedDots
	indexed        int      // dots in the indexes of all replicas
	candidateBytes int64    // of all replicas, as of a recent Maintain
	spiller        *spiller // writes checkpoints, which free log segments
}

// dotLog is the replication log: the dots that a replica has processed, above its GC watermark.
type dotLog struct{ journal }

// reader serves point reads, ordered scans and counts.
type reader struct {
	dotLog
	prefetching prefetching
}

// writer modifies rows and records candidates for garbage collection.
type writer struct {
	reader
	dying     uint64 // see DeadOrExpiring
	trimmedIn uint32 // the segment that has the newest Trim, 0: none

	onConflict func(p ring.Partition, key []byte, before, after causal.Row) // see OnConflict; may be nil
}

// collector finds the rows that can be garbage-collected.
type collector struct {
	writer
	deadWalk  deadWalk
	deadBatch deadBatch
}

// sweeper applies flushes: it hides the flushed data at once, then clears the replica or removes the data row by
// row.
type sweeper struct {
	collector
	sweeps  []sweep
	cleared []ring.Partition // whose rows in the sorted store the next checkpoint erases
	saving  countSaving
}

// checkpoints ends ticks and moves data from the log to the sorted store before the log fills up.
type checkpoints struct {
	sweeper
	hints

	ends       []segmentEnd
	checkpoint *checkpoint // in progress; nil if none
	dropsWait  bool        // delay the next checkpoint until Drop is called again
	handed     bool        // the spiller has the checkpoint
	forgetting []ring.Partition
	cap        logCap
	space      space
}

// lifecycle creates, renews and drops replicas.
type lifecycle struct {
	checkpoints
	tailLost  bool // see TailMayBeLost
	stateLost bool // see StateLost
}

// Store keeps the rows of some partitions. The package comment says which methods may be called concurrently.
type Store struct {
	lifecycle
	rows.Usage // access statistics of rows
	Prewriter
	Holes Holes

	recounter  recounter
	demand     demand
	maintained uint // calls of Maintain
}

// opening is a store during Open, while it recovers the state of the previous run.
type opening struct {
	*Store
	recovery  *wal.Recovery    // what replayLog found
	afterStop bool             // the last run stopped cleanly
	stoppedAt uint64           // the sequence at which its log then ended; 0: unknown
	lacking   map[string]error // rows that cannot be rebuilt from what was read so far, and why
	saved     *savedCounts     // until the replay reaches their record; nil: none
	counting  bool             // it has, and counts the records after it
}

// scratch holds buffers that the store's caller reuses.
type scratch struct {
	name, key  []byte
	entry      format.Entry
	entryBytes []byte
	refs       []Ref
}
