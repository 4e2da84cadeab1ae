// Package psync is the replica's side of Redis replication: it asks a Redis or Valkey server for a snapshot and for
// the stream of commands that follows it, or for the rest of a stream that was interrupted.
package psync
