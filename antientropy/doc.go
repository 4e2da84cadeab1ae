// Package antientropy makes replicas converge in the background, without client requests. It has five pure state
// machines, each in the files that start with the name in parentheses:
//
//   - Syncer (sync) fetches from every other owner the writes that the local clock lacks. Between owners that are in
//     step, reports of durable clocks replace that.
//   - Comparer (compare) finds, by comparing hashes, what clocks cannot reveal: missing or corrupt rows.
//   - Collector (gc) removes tombstones and log entries that all owners hold durably.
//   - Retirer (retire) voids dots that were lost with their actor and would block garbage collection.
//   - Sealer (seal) raises the horizon below which rows need not list their actors.
//
// One incremental sync exchange serves for catching up, for the check after a restart and for taking over as
// coordinator. Between a destination D and a source S:
//
//	D -> S  sync{id, actor ID, clock, durable clock}
//	S       answers "behind" if D's clock does not cover its GC watermark; otherwise c := current clock
//	S -> D  answer{id, actor ID, durable clock, log entries that D's clock lacks, their rows as read after c,
//	        and, if nothing was omitted for size, c and S's GC watermark}
//	D       merges the rows (Replica.Admit) and marks the listed dots. If the answer has c, and the clock
//	        in the request covers the watermark: clock := clock + c
//
// Adopting c is the critical step. S must capture c before it reads the first row, and the answer must contain
// everything that D lacked. An answer is therefore a single message, never a series whose parts could be mixed with
// those of another answer. D requests what did not fit with its new, larger clock, and only a complete answer carries
// c. Marking an individually listed dot is always safe.
//
// A replica whose clock does not cover another replica's GC watermark cannot catch up from the log. It needs a full
// sync, which package handoff provides, along with moving partitions.
//
// This package stores no rows, opens no connections and serves no client reads.
package antientropy
