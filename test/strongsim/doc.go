// Package strongsim is a deterministic simulator of strong databases, and of nodes that run both modes. It runs a real
// member.Member for every node, in virtual time. A seed determines the cluster, its clients and its faults, and replays
// bit for bit on the same code.
//
//	go test ./test/strongsim                                    a few hundred seeds
//	go test ./test/strongsim -run TestSeeds -seed=N             one seed, with its trace
//	go test ./test/strongsim -run TestSeeds -seeds=N -from=M    N seeds from M; -v shows what they have reached
//	go test ./test/strongsim -run TestSeeds -assertions=false   with only the checks below
//	go test ./test/strongsim -run Replays -seeds=N              run N/10 seeds twice
//	go test ./test/strongsim -run Planted -plant -v             check that every planted bug is found
//
// # Surroundings
//
// A node (node.go) calls its member in the order of a real node, and Tick as rarely as the member allows. It reports
// only its clock, its disk space and the progress of its fsyncs, so the member judges its own health. Its store
// (disk.go, mergingstore.go) has one log for both modes, and loses a suffix of the unsynced records with the power.
// Connections (network.go) carry the member's frames in order, except that frames may be lost and large ones overtaken.
//
// Ring maps come from package ring, but the simulator decides them (operator.go), and nodes learn of them late. Each
// run draws its own mix of faults (faults.go) and of commands (workload.go). The operator recovers a database only if
// faults may have destroyed its majority, or as a fault of its own.
//
// In about a third of the runs, clients also use a merging database (merging.go): in batches of their own, in batches
// with strong operations, and in bursts that a node combines. There the members propose the moves of partitions.
//
// # Checks
//
//   - Each operation of a batch gets exactly one result, at its own index.
//   - The history of each generation of a database is linearizable (history.go), by a model that shares no code with
//     the product (model.go). A refused operation has no effect, an uncertain one has it at most once, a batch keeps
//     its order, and an expired key never returns.
//   - Replicas with the same applied index have the same rows, unless a corrupt row has stopped an entry halfway.
//   - Recovery keeps a prefix of the log, and loses nothing if the survivor has all committed entries.
//   - A node recovers by itself only as the one member of a cluster, and never from a restored copy. It proposes a
//     recovery only soon after it has started it, and not to members that have joined since.
//   - A node proposes its own removal only once it has no replica.
//   - After the faults, the voters of each database are its owners, and it answers through every node. No request,
//     snapshot, spare partition or long log is left.
//   - In a run without faults, no operation is refused or uncertain, and a merging read sees every acknowledged write.
//   - With one fault at a time, few strong operations are uncertain, and a stalled disk fails none. A node hands over
//     its databases when its disk is stalled or full, its clock is skewed, or it is about to stop (singlefaults.go).
//   - A merging operation gets the reply to its own command. After the faults, the owners of each merging key converge,
//     every node returns their value, and no hint or retired replica is left. An acknowledged write is applied once,
//     unless faults have destroyed as many copies as its quorum had. An uncertain one is applied at most once, and a
//     refused one never.
//
// The checks find each planted bug (planted_test.go) without the assertions of package invariant.
package strongsim
