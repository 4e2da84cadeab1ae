// Package follow imports a running Redis, Valkey or Redis Cluster into a cluster, keeps up with it, and performs the
// cut-over. docs/internals/import.md explains the design.
//
// One goroutine for each shard of the source stores its snapshot and its stream in the state directory (receiver.go).
// A single goroutine applies them all (stream.go). The state file says where both continue after a restart (state.go).
// The cut-over runs beside them (cutover.go), and another process may ask for it (request.go).
package follow
