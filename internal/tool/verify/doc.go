// Package verify is the command shoal verify. It starts a temporary cluster of real processes, runs clients against it
// while it partitions the network, kills nodes and erases a disk, and then checks every operation against
// docs/guarantees.md. It can put a Redis Cluster through the same network partitions at the same time. With
// --sentinel, shoal and a Redis with three Sentinels get the same faults and the same clients (sentinel.go). With
// --sites, the nodes are in two distant sites, and the faults hit a whole site (sites.go).
//
// The clients record their replies (workloads.go). The checks are functions of that record and of what a node returns
// in the end (checks.go). A seed fixes the faults and the clients' choices but not their timing, so a run cannot be
// replayed exactly.
package verify
