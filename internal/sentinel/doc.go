// Package sentinel decides which node clients should use, and when a node should send its clients away.
//
// Clients that are configured for Redis Sentinel ask for one master. Every node can serve them, so the answer is only
// advice, and no guarantee depends on it. But they drop their connections whenever it changes, so all nodes derive it
// by the same rule from what they see (choice.go), without exchanging a message. A Watch turns successive observations
// into the events that clients need (watch.go).
//
// The package is pure. Package resp speaks Sentinel's protocol.
package sentinel
