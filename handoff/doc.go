// Package handoff delivers data to the owners that should have it. It has four pure state machines, each in the files
// that start with the name in parentheses:
//
//   - Keeper (hint) implements hinted handoff: it stores writes for unreachable owners and delivers them later.
//   - FullSyncer (fullsync) copies a partition to a replica that is empty or too far behind to use the log.
//   - Mover (move) proposes the ring maps that transfer replica positions between nodes.
//   - Leaver (leave) pushes a retired replica's rows to the owners, and deletes it once they have them all.
//
// The last three rely on incremental sync (antientropy.Syncer) for the state of their peers, and every full sync is
// followed by incremental syncs.
//
// This package coordinates no requests (package coord sends and reads hints), stores no rows, does not choose owners
// (package ring does) and does not keep owners equal (package antientropy does).
package handoff
