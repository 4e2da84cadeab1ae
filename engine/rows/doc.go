// Package rows is the store's memory tier. Within a budget, it holds the recently used rows and all rows that the
// sorted store does not have yet. Other rows are read from the sorted store on demand.
//
//   - Memory (memory.go) finds, inserts and evicts rows. Rows are records in slabs (slab.go), indexed by one table per
//     partition (table.go). A large collection lives outside the slabs, and a record refers to it (large.go).
//   - Garbage is reclaimed, and unused rows are evicted, in proportion to the write rate (reclaim.go, uses.go).
//   - Scans merge memory with the sorted store in order (scan.go), resume range by range (order.go), or read a snapshot
//     (snapshot.go). A reader that needs no order takes a table in slices (slice.go), or visits each row once
//     (pass.go, nameset.go).
//   - Checkpoints collect, per log segment, the rows that the sorted store lacks (spill.go).
//
// Memory is not safe for concurrent use, except for Evicted and the rows collected for a checkpoint. It writes nothing
// to disk: the caller logs each row, and interprets its causal metadata.
package rows
