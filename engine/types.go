package engine

import (
	"log/slog"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Durability says when acknowledged writes reach the disk. In every mode the operating system has them when EndTick
// returns, so a killed process loses nothing. A power failure may lose what was not fsynced.
type Durability uint8

// The durabilities, with the meaning of Redis's appendfsync.
const (
	EverySec Durability = iota // fsync when Sync is called, by the node each second
	Always                     // fsync before EndTick returns
	No                         // as EverySec, but the node calls Sync less often
	One                        // fsync before EndTick returns when the tick holds a dot issued here, else as EverySec
)

// ErrUnreadable is wrapped by every error about stored bytes that fail their checksum or cannot be decoded.
var ErrUnreadable = format.ErrUnreadable

// ErrFull is wrapped by errors that mean there is no space for more writes. Nothing is lost, and the condition may
// clear.
var ErrFull = files.ErrFull

// Options configure OpenDirectory and Open. Dir is required; the rest has defaults. All sizes are totals for the
// directory, and the functions must be safe for concurrent use.
type Options struct {
	Dir         string        // the data directory
	FS          vfs.FS        // nil: the operating system's
	Durability  Durability    // zero value: EverySec
	Now         func() int64  // unix ms; nil: time.Now
	Random      func() uint32 // nil: crypto/rand
	Restored    bool          // the directory was restored from a backup and may lack acknowledged writes
	OnlyCopy    bool          // no other node has the data, so Open fails rather than start without some of it
	Behind      bool          // it may lack acknowledged writes although it has lost none of its own
	MachineBoot string        // changes with every boot of the machine, as the kernel's boot id; "": unknown
	MemoryBytes int64         // memory for rows, bytes; 0: 256 MiB
	// disk for the log's files, bytes; 0: three quarters of MemoryBytes, at least 13, at most 384 MiB
	LogBytes     int64
	CacheBytes   int64 // block cache of the sorted store, bytes; 0: a tenth of MemoryBytes, from 8 to 64 MiB
	OpenTables   int   // files of the sorted store that are open at once; 0: 1000
	ReserveBytes int64 // left free on the disk, bytes; 0: 64 MiB
	// disk for replication log entries in the sorted store, bytes; 0: a tenth of the disk, at least 64 MiB
	LogKeepBytes int64
	Log          *slog.Logger // nil: discarded

	// Threads is the number of stores: 1, 2, 4, 8 or 16; 0: 1. It may differ from that of the previous run.
	Threads int
	// ThreadOf returns which of that many stores has a partition. It is called only while the directory is opened, also
	// with the previous number, and must answer as it did when the partition was written. It may be nil if the
	// directory has, and keeps, one store.
	ThreadOf func(p ring.Partition, threads int) int

	scanAtMost int64 // 0: the constant; below 0: none
	largeLeast int   // 0: the constant
	pagedLeast int   // 0: the constant
	filedLeast int   // 0: the constant

	heapChanges int // see expiries.Config

	OnFatal func(error) // a failed fsync or log write: the process must stop; nil: log, then panic
}

// AccessStat selects the access statistic that is kept for each row; see rows.Usage.
type AccessStat = rows.AccessStat

// The available access statistics.
const (
	NoAccessStat = rows.NoAccessStat
	LastUse      = rows.LastUse
	UseRate      = rows.UseRate
)

// Ref names a row.
type Ref = wire.Ref

// Row is a row without its flushed data (causal.Replica.View). If its bytes fail their checksum, Err wraps
// ErrUnreadable and State is zero. Its memory is immutable; Recycle reclaims that of rows returned by Get.
type Row struct {
	Slot  ring.Slot
	Key   []byte
	State causal.Row
	Err   error
}

// LogEntry says that a replica processed a dot.
type LogEntry = wire.LogEntry

// Stats are the counters of a store, or of a directory. Those of a store include what all stores share: the sorted
// store's files in DiskBytes, corrupt blocks and metadata in Unreadable, and LogKeepBytes.
type Stats struct {
	Rows          int64 // rows kept, also those that hold only tombstones or only a vector
	Tombstones    int64 // rows whose versions are all tombstones
	SiblingsKeys  int64 // rows with two or more values, expired ones included until they are replaced
	SiblingsMax   int64 // most values of one row; more than 128 show as 128
	Bytes         int64 // keys and encoded rows
	Unreadable    int64 // rows and blocks found unreadable since Open
	Ticks         int64 // ticks that wrote something since Open
	TickRows      int64 // rows written since Open
	TickDots      int64 // log entries written since Open
	Syncs         int64 // deferred fsyncs performed since Open
	DiskBytes     int64 // files of the store
	LogBytes      int64 // of the log in use
	MemoryBytes   int64 // rows in memory, garbage included
	Spills        int64 // checkpoints since Open
	SpilledRows   int64 // rows written to the sorted store since Open
	Evicted       int64 // rows evicted from memory since Open
	Stalls        int64 // ticks that waited because the log was at its limit
	BlockingReads int64 // lookups and uncached scans of the sorted store that the store's caller waited for
	PageReads     int64 // pages of large rows read from the sorted store since Open
	LogEntries    int64 // dots that the log has entries of, all partitions
	LogTrimmed    int64 // log entries trimmed since Open because they took too much of the disk
	LogKeptBytes  int64 // estimated size of the entries that count toward LogKeepBytes, as of the last checkpoint
	LogKeepBytes  int64 // the limit in effect; see Options
	Collected     int64 // rows garbage-collected since Open
	Hints         int64 // hints kept, all partitions
	HintBytes     int64 // of their names and values
}
