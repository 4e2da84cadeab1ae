// Package pubsub routes pub/sub messages to the subscribers of channels and patterns, on this node and on others.
//
// An Index maps channels and patterns to subscribers. The RESP server has one for its clients. A Relay has one for
// nodes: each node announces its clients' subscriptions, so a message is sent once to each node that has a subscriber
// for it, and to no other.
//
// As in Redis, delivery is at most once, and the messages of one publisher arrive in order. A client whose subscription
// was confirmed receives everything published afterwards on any node, because the other nodes have acknowledged the
// subscription by then (Relay.Confirm). This holds while there is a route between the nodes: their own connection, or a
// third node that is connected to both (see router.go). A change of route loses nothing (see session.go). A node that
// cannot keep up loses messages, and publishers never wait for it. A node that starts has no routes yet (see start.go).
//
// To publish from elsewhere than the PUBLISH command, such as from a script, call resp.Server.Publish in order and
// after the write is acknowledged.
//
// The package uses no socket or clock, and does not interpret messages.
package pubsub
