package engine

import (
	"log/slog"
	"sync/atomic"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// The store is built in floors, each a type that stands on the one before: it uses what is below, by its name, and
// cannot name anything above. From the ground up:

// base is what every floor uses: the disk, the parts that are packages, the replicas and the counters.
type base struct {
	opt    Options
	fs     *files.FS
	log    *slog.Logger
	wal    *wal.Log
	sorted *sorted.Store
	rows   *rows.Memory
	failed atomic.Pointer[error] // set once; nothing is written afterwards

	replicas replicas
	stats    counters
	arena    causal.Arena
	scratch  scratch
}

// journal writes: it gathers a tick, puts it into the log as a record, and knows where in the log each dot is.
type journal struct {
	base
	tick    tick
	logged  loggedDots
	indexed int      // dots in the indexes of all replicas
	spiller *spiller // takes out of the log what it need not have
}

// dotLog is the log of dots: what a replica has processed, above its horizon.
type dotLog struct{ journal }

// reader reads rows, one by one, in order, and by number.
type reader struct{ dotLog }

// writer changes rows, and notes those that can be reaped some time.
type writer struct {
	reader
	dying     uint64 // see Dying
	trimmedIn uint32 // the segment that has the newest Trim, 0: none
}

// reaper shows the rows that are dead.
type reaper struct {
	writer
	deadWalk deadWalk
}

// sweeper drops what flushes dropped, at once for who reads, and row by row.
type sweeper struct {
	reaper
	sweeps []sweep
}

// checkpoints ends ticks, and moves what the log has to the sorted store in time.
type checkpoints struct {
	sweeper
	hints

	ends       []segmentEnd
	checkpoint *checkpoint // under way
	dropsWait  bool        // ... and no other is to begin before Drop was called again
	handed     bool        // the checkpoint is with the spiller
	forgetting []ring.Partition
	cap        logCap
}

// lives makes, renews and drops replicas.
type lives struct {
	checkpoints
	run  run
	born []causal.Actor // actors issued in this run, so that none is issued twice
}

// Store keeps containers in one directory. See the package comment for who may call what.
type Store struct {
	lives
	*rows.Usage // what is remembered of the use of rows
	meta        *metaFiles
}

// opening is a store that is not open yet: it finds out what the last run left.
type opening struct {
	*Store
	afterStop bool             // the last run stopped cleanly
	lacking   map[string]error // rows that cannot be made of what was read so far, and why
}

// scratch is memory that is used again and again by the single caller.
type scratch struct {
	name, key  []byte
	entry      format.Entry
	entryBytes []byte
}
