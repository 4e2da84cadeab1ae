// Package strong replicates the databases whose mode is strong. Each is one Raft group (go.etcd.io/raft), and is
// linearizable. docs/internals/strong.md gives the reasons for these rules:
//   - Only the leader runs commands. Log entries hold their effects, so followers need no clock and no scripts.
//   - The leader evaluates on the applied rows and an overlay of uncommitted ones. The store gets committed rows only.
//   - A result is released when an entry of the same term that covers it is committed, or after a ReadIndex round.
//   - Nothing is acknowledged, to a leader or to a client, before it is fsynced.
//   - A write that may have reached a leader is sent again only if that leader or the log rules out its effect.
//   - A replica that has lost durable state never uses its Raft ID again. It rejoins as a learner. So does one whose
//     committed entries the leader lacks (rollback.go).
//   - A generation of a group starts as one voter, which stores its state before the ring map names it.
//   - A replica is deleted only when a majority of the remaining voters knows of its removal.
//
// The Machine has one group for each database. A group (group.go) decides whether the node has a replica. The replica
// (replica.go, ready.go) drives the Raft node on the disk (disk.go, log.go, apply.go). While it leads, a leadership
// (leader.go) runs requests through the evaluator (evaluate.go), and a steward (members.go) adjusts the membership. The
// router (router.go) takes requests to the leader.
//
// The package is pure. Raft draws election timeouts from crypto/rand, but uses them only when a follower is ticked, so
// only leaders are ticked and followers have a seeded timer of their own (election.go).
package strong
