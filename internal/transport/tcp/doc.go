// Package tcp is the transport between nodes. It maintains one TCP connection per pair of members, or one for each
// executor (group.go), carries opaque frames in both directions, and reports which peers are up.
//
// One listener accepts three types of connection, distinguished by their first byte: a peer (a member of the ring map,
// with which frames are exchanged), a one-shot request (from a node that need not be a member), and a gossip stream
// (which is passed on unread). The first two start with a handshake. Both ends declare their protocol versions,
// cluster, node ID and incarnation, and prove that they have the cluster secret by answering the other's fresh nonce.
//
// Frames up to FragmentSize are delivered in the order of Send. A larger frame is sent in fragments that are
// interleaved with small frames, so later frames may overtake it. Callers that need an order across sizes must encode
// it in the frames.
//
// A peer in another site gets more time, and confirms what it has received: see Peer.Far and Transport.Room.
//
// Connections may use TLS (see Security). Without TLS nothing is encrypted: the secret authenticates only the
// handshake, and the checksum of later frames detects corruption but not forgery.
//
// The package does not interpret frames or decide membership, and it never retransmits: a frame that Send accepted is
// lost if the connection ends first.
package tcp
