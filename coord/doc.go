// Package coord is the quorum protocol of reads and writes as a pure machine: operations, peers' items and the time
// go in; items for peers and results come out. Batches go in and out; nothing is per operation but the state that
// waits for a quorum.
//
// The rules (DESIGN.md says why each is needed):
//   - Only owners coordinate. The coordinator is the first live owner; an owner that is asked while an earlier one is
//     up hands the operation over to it. A non-owner forwards once.
//   - A write needs W places, each met by its owner or, unless Strict, by a hinted copy at the next live fallback,
//     which is asked when no owner is left to ask. One owner, the coordinator, is always among them.
//   - A plain write's context is everything the coordinator holds. The whole container is sent, never a lone version.
//   - A coordinator that is not the first owner, or whose replica is not whole since its boot, reads a quorum before
//     it writes. So does every write that looks at the row.
//   - A write that only replaces, was written without, and met a value that it had not seen, reads a quorum and is
//     written once more.
//   - A claim, whose "yes" only one client may hear, is taken by a majority of owners, exactly as it was evaluated, or
//     not at all.
//   - A replica that is being filled answers nothing, coordinates nothing and is no place; one that is not whole leaves
//     coordinating to another owner while there is one. Who is asked and cannot says so, and the next owner is asked.
//   - An owner whose disk is full answers reads and writes nothing: it is no place, and hands writes over.
//   - A read merges what others hold by the late-message rule into the local row, writes what is missing to R owners,
//     and only then answers from the local row. A write that changes nothing is answered like a read.
//   - What was written together is taken together: one row of a transaction that is told in a read waits for the
//     others.
//   - Owners that were just lost are waited for where a quorum needs them; only then are they taken for gone.
//   - Where fewer than R owners answer, and unless Strict, what fallbacks keep is merged in too; it agrees with nobody.
//   - Clients that wait for a key (Waiters) stand in line at its coordinator, and are told when it is their turn to try
//     again.
//   - A list of keys (Lister) is what any of R owners has; below R there is none.
//   - NoReplicas, ClusterDown and TryAgain mean that nothing was written anywhere; after the first copy is written
//     the only failure is Uncertain.
//
// The Machine takes operations through their steps. Who can be asked it learns from its View (view*.go), commands it
// has run by its Evaluator (eval*.go), and what other coordinators ask of this node its responder answers
// (responder*.go).
//
// It knows no command: package types runs them. It holds no rows (Store does, synchronously and deterministically),
// knows no sockets and no clock, does not decide who is alive or who owns what, keeps no hints (handoff does), and does
// not bring replicas together outside of reads (antientropy does).
package coord
