// Package durable finds out which replicas have fsynced a client's acknowledged writes, for WAITAOF. It is a pure state
// machine.
//
// The client's node knows which partitions the client wrote, but not the dots. It asks their owners to fsync and to
// report their replica clocks. Once the reports must include every acknowledged write, their union is the partition's
// target, and an owner is confirmed when its durable clock covers the target. docs/internals/replication.md gives the
// reasons.
//
// Waits is the asking side, and Responder the side that fsyncs. Part connects the two to the peers and to each other.
package durable
