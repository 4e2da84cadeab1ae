// Package threadsim simulates nodes that have several executors. Package sim has one member for each node, and covers
// what happens within a partition. This one covers what lies between the members of a node: they stand still
// independently, learn of ring maps at different times, and have different numbers of connections to their peers.
//
//	go test ./test/threadsim -seeds 1000 -from 5000
//
// One goroutine drives real members on real stores in virtual time, while nodes join and leave and connections break.
package threadsim
