// Package evict decides how a node keeps its data within maxmemory: how much to evict, which keys, and which writes
// must wait.
//
// A key is never dropped locally, because repair would bring it back. It is deleted on all its owners, normally by its
// coordinator, which has seen every use of the key.
//
//   - A Budget compares a node's data with its limit (budget.go). Above the limit, it asks the coordinators of the
//     node's partitions for surveys of their keys, and gives quotas to those whose keys are needed least (rounds.go,
//     shares.go).
//   - An Evictor meets the quotas that its node was given, and answers with the surveys (evictor.go, survey.go). It
//     samples each database, as Redis does (strata.go, pool.go), and allows for the reads that it has missed
//     (takeovers.go).
//   - A Gate holds back writes that may add data, while too many are in progress or an owner is overfull (gate.go).
//
// The package is pure. Time is passed in as now, in milliseconds.
package evict
