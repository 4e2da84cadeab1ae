// Package cluster runs whole clusters in one process, for the tests in its subdirectories. It runs real nodes (package
// node, with its store, transport, gossip and RESP server) in virtual time inside a testing/synctest bubble, and drives
// them with a standard Redis client. The simulated disks can lose unsynced data, and the simulated network can be
// partitioned. Each test checks one guarantee to users.
//
// A process runs one bubble at a time, so the tests are in several packages, which go test runs side by side. They
// import this one with a dot. It has what more than one of them needs.
//
// Runs cannot be replayed, because goroutine scheduling is not recorded; test/sim is deterministic. The tests use no
// real disks, sockets or signals; test/compat and test/load do.
package cluster
