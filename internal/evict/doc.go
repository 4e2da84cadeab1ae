// Package evict decides how a node keeps its data within maxmemory: how much to evict, which keys, and which writes
// must wait.
//
// A key is never dropped locally, because repair would bring it back. It is deleted on all its owners, normally by its
// coordinator, which has seen every use of the key.
//
//   - A Budget divides a node's limit into one quota for each coordinator of its partitions (budget.go).
//   - An Evictor keeps the quotas that its node was given. It chooses victims in the tick that stores the writes, so
//     both reach the replicas together (evictor.go, pool.go).
//   - A Gate holds back writes that may add data, while too many are in progress or a node is overfull (gate.go).
//
// The package is pure. Time is passed in as now, in milliseconds.
package evict
