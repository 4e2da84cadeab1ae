// Package gossip provides peer discovery and failure detection with hashicorp/memberlist. It has its own memberlist
// transport, so that gossip shares the node's peer address: streams use the caller's peer port, and packets use a
// packet connection that the caller opens.
//
// A node is identified by its ID, never by its name or address; everything else that it announces is in its Meta.
// memberlist forgets members that stay unreachable and never dials them again, so a network partition of a few minutes
// would never heal. This package therefore keeps rejoining the addresses that Seeds returns.
//
// Gossip decides nothing. The ring map defines membership and ownership, and liveness is only a hint for routing.
// Gossip does not carry the ring map, and does not order the updates of different nodes.
package gossip
