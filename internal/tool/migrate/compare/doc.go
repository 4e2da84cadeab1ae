// Package compare compares a Redis, Valkey or Redis Cluster with the shoal cluster into which it was imported.
//
// Keys are compared by type, deadline and content, never by the bytes of DUMP, which depend on the encoding. Each
// comparison is a coroutine that reads its key in pages (value.go, stream.go), and the reads of a few hundred
// comparisons share one pipeline (batch.go).
//
// Neither side is locked, so a key that is written meanwhile may be reported. Keys that only expire are not.
package compare
