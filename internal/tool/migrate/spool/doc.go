// Package spool is a queue of bytes on disk. It holds a replication stream between its arrival and its application, so
// that a source need not wait for the target, and an importer that restarts loses nothing.
//
// A spool is a directory of segments, each named after the stream offset at which it begins. A segment is a sequence
// of frames: the length of the data and its CRC-32C, as 4 little-endian bytes each, and then the data. A segment is
// fsynced before the next one is created, so only the last can end in a torn frame, which Open removes.
package spool
