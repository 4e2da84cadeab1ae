// Package ring decides which nodes own a key. It defines hash slots, partitions, the immutable ring map and its epoch,
// the deterministic assignment of partitions to nodes, and the protocols by which members agree on a map.
//
//	key -> Slot (CRC16 of its hash tag) -> Partition (a range of Slots/Q slots) -> owners, then fallbacks
//
// The map of epoch e+1 is decided by one single-decree Paxos instance (Agreement) whose acceptors are the members of
// epoch e. Any member may propose, and there is exactly one map per epoch. Nodes with empty data directories create the
// first map together (Bootstrap). Reads and writes never wait for either protocol.
//
// Members may be in several sites, each with its own owners of every partition (Sites).
//
// The package is pure: it opens no connections, reads no clock, stores nothing and starts no goroutines. It does not
// track which nodes are alive, since failure detection affects routing but never ownership. It also does not distribute
// maps, move data, or propose a change on its own.
package ring
