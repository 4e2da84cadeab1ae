// Package pubsub says where messages go: who listens to which channels and patterns, on this node and on the others.
//
// An Index knows who listens to what. The front door has one of its clients. A Relay has one of nodes: each node tells
// the others what its clients listen to, so that a message goes to those nodes only that have somebody for it, once to
// each.
//
// What is promised of a message, as in Redis: it comes at most once, and messages of one publisher come in their order.
// Whoever has been told that he subscribed gets what is published afterwards, on any node: the others have confirmed by
// then that they know of it (Relay.Tell). Both hold while the connections between the nodes do. A node that does not
// take messages as fast as they come loses some; nobody waits for it.
//
// To publish from elsewhere than the PUBLISH command, for instance what a script published once its patch is written,
// call the front door's Server.Publish, in order and after the write was answered.
//
// It knows no sockets and no clock, and does not look into messages.
package pubsub
