// Package gossip spreads the nodes' current addresses with hashicorp/memberlist. It has its own memberlist transport,
// so that gossip shares the node's peer address: streams use the caller's peer port, and packets use a packet
// connection that the caller opens.
//
// A node is identified by its ID, never by its name or address; everything else that it announces is in its Meta.
// memberlist forgets members that stay unreachable and never dials them again, so a network partition of a few minutes
// would never heal. This package therefore keeps rejoining the addresses that Seeds returns.
//
// Gossip decides nothing. The ring map defines membership and ownership, and routing follows the peer connections.
// Gossip does not carry the ring map, and does not order the updates of different nodes.
package gossip
