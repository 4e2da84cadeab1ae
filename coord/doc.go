// Package coord is the quorum protocol for reads and writes, as a pure state machine. Requests, peers' messages and the
// time go in; messages and results come out, in batches.
//
// The rules, for which docs/internals/replication.md gives the reasons:
//   - Only owners coordinate. Writes and locks go to the one that the Election has chosen, or where that has no result
//     to the preferred coordinator, which is the first live owner. Any owner coordinates the reads that it receives.
//   - A write needs W replica positions. Each is met by its owner or, unless Strict, by a hint on the next live
//     fallback, which is asked only when no owner is left. The coordinator is always among the W.
//   - A blind write's causal context is everything the coordinator holds. Owners are sent the full row, or for a large
//     collection a delta, which they apply only after its predecessors.
//   - A coordinator reads a quorum before a write if its replica may be stale, and before every read-modify-write.
//   - A blind write that meets a value it had not seen reads a quorum and is written once more.
//   - A conditional write is accepted by a majority of owners exactly as it was evaluated, or not at all.
//   - A replica in a full sync answers nothing, coordinates nothing and counts toward no quorum. One that is not in
//     sync leaves coordinating to another owner if there is one.
//   - An owner with a full disk serves reads, stores nothing and hands writes over.
//   - A read merges the answers into the local row, writes what is missing back to R owners, and only then replies. A
//     write that changes nothing replies like a read.
//   - A row of a transaction that arrives alone is buffered until the transaction's other rows are here, and a delta
//     until its predecessors are; see CausalBuffer.
//   - An owner that has just disconnected gets a grace period if a quorum needs it.
//   - If fewer than R owners answer, and unless Strict, fallbacks' hints are merged too. They count toward no quorum.
//   - NoReplicas, ClusterDown and TryAgain mean that nothing was written anywhere. Once a copy is stored, the only
//     failure is Uncertain.
//
// Start with advance.go: it has the phases of an operation and the one loop that changes them. operation.go and
// round.go have the state. Each phase has a handler (forwarder, reader, flusher, writer), and the decider evaluates the
// command between rounds. They use the View to choose nodes and the Evaluator to run commands. The responder is the
// other side: it answers the requests of other coordinators. Leases and Grants are the two sides of read leases.
//
// Three shortcuts serve the usual case, and end in the phases above whenever anything else happens. A brief stands for
// a write that waits for one answer, a shipped log entry (ship.go) for a copy, and a check for many quorum reads.
//
// Locks isolate transactions over several slots and long scripts. The lockTable queues them, the lockGate makes
// operations wait, and lockAcquirer and lockKeeper are the two sides of the protocol.
//
// In a cluster with sites, all of this happens within each site; sites.go says what crosses.
//
// Three parts are independent of the Machine: Waiters (blocking commands), Lister (SCAN) and Combiner (batching of
// writes to a hot key).
//
// The package knows no command (types runs them), holds no rows (the Store does), has no sockets and no clock, does not
// decide who is alive or who owns what, stores no hints (handoff does), and repairs replicas only during reads
// (antientropy does the rest).
package coord
