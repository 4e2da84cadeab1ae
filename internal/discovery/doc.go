// Package discovery decides what a node does about the other nodes that it finds at its members' addresses. These
// decisions can stop a node or erase its data directory, so they are pure and run in a seeded simulation. Package node
// sends the probes and carries out the results.
//
// A member probes each other member once after it starts, and then for as long as the two are not connected. A probe
// announces the sender's address, collects the addresses of the others, and shows whether the sender is still a member.
// If another node answers at a member's address, one of the two is in the wrong cluster:
//
//	who answers                            result
//	a node without a ring map              it joins the sender's cluster instead of bootstrapping its own
//	a one-node cluster of the same name    it refuses operations or, if it holds no data, is erased and joins
//	a member with a newer map              the sender was removed or replaced, and stops
//	a later map of the sender's one-node   the sender was restored: it restarts with that map or, if it has changed
//	cluster                                its own since, refuses operations
//	a member connected to the sender's ID  the sender is a copy of a data directory, and stops
//	non-members, for half of the members   the sender's ring map can never change; if it holds no data, it is erased
//
// Two invariants hold. A data directory that holds a key, a tombstone or a hint is never erased. And silence decides
// nothing: an address that does not answer may be behind a network partition.
//
// Times are milliseconds on a monotonic clock. No type is safe for concurrent use.
package discovery
