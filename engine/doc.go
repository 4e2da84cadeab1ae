// Package engine is the storage engine. It stores one row per key, a replication log of processed dots, and the clock
// of every partition replica. All three derive from one write-ahead log, so they are consistent after a crash.
//
// Writes are grouped into ticks: any number of Put, Mark, Flush, Adopt, Collect, Trim and PutHint calls, then EndTick.
// When EndTick returns, the operating system has the bytes, so kill -9 loses nothing. The Durability setting decides
// when they are fsynced. A power failure can lose only the most recent ticks, never one in the middle.
//
// # Directories and stores
//
// A Directory (directory.go) has one Store per thread. Each has its own partitions, log, memory, page cache, row files,
// counts and loader (storeid.go). They share the sorted store, the run file, the metadata and the disk (shared.go,
// runkeeper.go, disk.go), and divide the budgets by need (shares.go). No store waits for another to read or write rows
// in memory, or to append to its log. The number of stores may change at a start (threads.go, logdirs.go).
//
// # Tiers
//
//   - The write-ahead log (engine/wal) is a sequence of segments; a tick is one record and one write. It doubles as the
//     replication log: an index in memory (dots.go) finds the dots that another owner may still request.
//   - Memory (engine/rows) holds, within a budget, the recently used rows and all rows that the sorted store does not
//     have yet. While the data fits, reads and writes use nothing else.
//   - The sorted store (engine/sorted) is Pebble. When the log grows, a checkpoint writes everything that exists only
//     in its older segments to sorted tables, with the clocks as of the end of those segments. Pebble ingests the
//     tables atomically, and the segments are reused. Pebble has no log of its own and gets no other writes.
//
// Package engine/files provides the file system, engine/format defines the encodings, and engine/expiries keeps the
// times at which rows leave the counts.
//
// # Layers
//
// This package coordinates the tiers. It is built in layers (layers.go): each is a type that embeds the previous one
// and cannot refer to a later one. From the bottom:
//
//	journal      builds a tick and appends it to the log  tick.go, dots.go, durability.go
//	dotLog       the replication log and GC watermark     dotlog.go, watermark.go, durable.go
//	reader       point reads, scans and samples           read.go, scan.go, range.go, list.go, sample.go, count.go
//	writer       modifies rows                            write.go, walk.go, candidates.go
//	collector    finds rows to garbage-collect            dead.go
//	sweeper      removes flushed rows                     flush.go, clear.go
//	hints        stores hints for unreachable owners      hints.go
//	checkpoints  ends ticks and writes checkpoints        endtick.go, checkpoint.go, spiller.go, logcap.go
//	lifecycle    creates, renews and drops replicas       lifecycle.go, learner.go
//	Store        the public type; Close                   store.go, shares.go, recount.go
//	opening      crash recovery, led by startup.go        open.go, load.go, recover.go, replayrow.go, lost.go,
//	                                                      countreplay.go
//
// A Snapshot (snapshot.go) freezes one replica for a backup, and is read on another goroutine.
//
// A large collection is one row too, but is neither stored nor logged in one piece (engine/rows, replayrow.go). The
// cost of a write depends on what it changes, and the log holds only the delta. In a data directory of format 3, the
// sorted store has it as a head and pages (engine/pages), which are loaded on demand; see view.go. Its full state
// can be written ahead of its log entry, by another goroutine (Prewriter, engine/rowfiles).
//
// # Recovery
//
// Pebble changes in atomic steps. After each, it holds each store as of one tick, its mark. A row that was rewritten
// after the mark may be older in Pebble, but the log after the mark has it. A large collection may be newer, and
// replaying the log onto it changes nothing. A step is taken only after the log is fsynced up to the last write that
// the step saw, so Pebble never holds what the log could still lose, and never depends on a record that could be lost.
// OpenDirectory (Open, for short) reads Pebble, then replays the log from the mark to its end.
//
// The counts of keys are saved as of a record, and Open counts the records after it (countfile.go). Rows are then read
// and verified on demand. A small store, or one without usable counts, is scanned instead, which also warms memory.
//
// Each log record states how much of the log was durable when it was written. If a record is unreadable and no later
// one says that it was durable, a crash tore it, and the log is truncated there. That cannot happen after a clean
// shutdown, which also records where the log ends. Otherwise the disk has lost durable data (lost.go): Open recovers
// the earlier state, reports it (TailMayBeLost) and keeps the corrupt segments aside. A replica whose clock may claim
// more than its rows hold starts empty and needs a full sync.
//
// # Corruption and disk errors
//
// Every row carries a format version and a checksum of its name and value, computed when it is put and verified
// whenever it is read from the sorted store. A flipped bit, or a row under the wrong key, yields ErrUnreadable and
// never data. Log records and entries have their own checksums. A corrupt block of the sorted store is removed in the
// background, and the names that it may have held stay unreadable until they are restored (holes.go).
//
// Space reports a full disk while a reserve is still free, within which deletions free space (disk.go, reclaimer.go).
// Full reports that the log cannot grow, while the current segment still holds the writes in progress. Reads continue,
// nothing is lost, and both states clear when space is freed. Small files can be written even without free space
// (engine/files). A large write claims its room first (claims.go). A failed fsync, or any other failed write, stops all
// stores.
//
// # Concurrency
//
// Different stores may be used at the same time. One Store and the replicas that it returns are not safe for concurrent
// use. The exceptions are Sync, Stats, Prewrite and the methods that it shares with the Directory (Meta, SetMeta,
// RaiseFormat, SetDurability, Incarnation), which may run concurrently with anything but Close; Sync and Stats may also
// run during and after Close. Each store has two lasting goroutines, one that prepares the next segment and one that
// writes to Pebble. Close ends both. EndTick waits for the second only when the log is at its size limit. No method
// sleeps, and no mutex is held across a wait.
//
// Saving the counts, sorting their deadlines and a recount take goroutines that end with their task, or with Close.
//
// A Loader adds a bounded pool of goroutines that read the sorted store ahead of the caller (loader.go, prefetch.go).
//
// The engine makes no decisions about causality (package causal does), issues no dots and contacts no other node. It
// reports unreadable rows to the caller, which repairs them (Walk verifies all rows). The caller also decides what to
// collect, trim and adopt; the store applies that atomically with the GC watermark (watermark.go).
package engine
