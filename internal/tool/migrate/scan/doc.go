// Package scan follows a Redis or Valkey server that forbids PSYNC. docs/internals/import.md explains the design.
//
// The Follower subscribes to the names of changed keys (watch.go), then copies all keys, and then each key that the
// server reports as changed (copy.go). A copy overwrites the whole key, so repeating it does no harm, and no position
// has to be stored. Whenever names may have been missed, it subscribes anew and scans both sides again (follower.go).
package scan
