// Package strongsim is a deterministic simulator of strong databases. It runs a real strong.Machine for every node, in
// virtual time. A seed determines the cluster, its clients and its faults, and replays bit for bit on the same code.
//
//	go test ./test/strongsim                                    a few hundred seeds
//	go test ./test/strongsim -run TestSeeds -seed=N             one seed, with its trace
//	go test ./test/strongsim -run TestSeeds -seeds=N -from=M    N seeds from M; -v shows what they have reached
//	go test ./test/strongsim -run Replays -seeds=N              run N/10 seeds twice
//	go test ./test/strongsim -run Planted -plant -v             check that every planted bug is found
//
// # Surroundings
//
// A node's store (disk.go) loses a suffix of its unsynced records with the power. Connections (network.go) are ordered,
// except that messages may be lost and large ones overtaken. Ring maps come from package ring, but the simulator
// decides them (operator.go), and nodes learn of them late. Each run draws its own mix of faults (faults.go) and of
// commands (workload.go). The operator recovers a database only if faults may have destroyed its majority, or as a
// fault of its own.
//
// # Checks
//
//   - The history of each generation of a database is linearizable (history.go), by a model that shares no code with
//     the product (model.go). A refused operation has no effect, an uncertain one has it at most once, a batch keeps
//     its order, and an expired key never returns.
//   - Replicas with the same applied index have the same rows.
//   - Recovery keeps a prefix of the log, and loses nothing if the survivor has all committed entries.
//   - A node recovers by itself only as the one member of a cluster, and never from a restored copy. It proposes a
//     recovery only soon after it has started it, and not to members that have joined since.
//   - After the faults, the voters of each database are its owners, and it answers through every node. No request,
//     snapshot, spare partition or long log is left.
//   - In a run without faults, no operation is refused or uncertain. With one fault at a time, few are uncertain,
//     and a stalled disk fails none and costs its node the leadership (singlefaults.go).
package strongsim
