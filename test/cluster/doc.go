// Package cluster tests whole clusters in one process. It runs real nodes (package node, with its store, transport,
// gossip and RESP server) in virtual time inside a testing/synctest bubble, and drives them with a standard Redis
// client. The simulated disks can lose unsynced data, and the simulated network can be partitioned. Each test checks
// one guarantee to users.
//
// Runs cannot be replayed, because goroutine scheduling is not recorded; test/sim is deterministic. The tests use no
// real disks, sockets or signals; test/compat and test/load do. No other package imports this one.
package cluster
